#!/bin/bash
# The programs of a pattern run in reverse alphabetical order. With PrologFlags=Serial, those of two jobs do not overlap.
# The epilog also runs after a prolog that has failed.
# slurm.conf(5): Prolog, Epilog, PrologFlags
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() {
  local name
  mkdir "$DIR"/etc/{prolog,epilog}.d
  for name in {prolog,epilog}.d/{10,B,a}; do
    printf '#!/bin/sh\necho %s >>%s/$SLURMD_NODENAME\nsleep 0.2\n[ $SLURMD_NODENAME$SLURM_SCRIPT_CONTEXT != n2prolog_slurmd ]\n' \
      "${name/log.d\//-}" "$RECORDS" | install /dev/stdin "$DIR/etc/$name"
  done
}
start_site plain 'Prolog=/run/scenario/etc/prolog.d/*' 'Epilog=/run/scenario/etc/epilog.d/*' PrologFlags=Alloc,Serial
calls() { xargs <"$RECORDS/$1"; }

submit alice -w n1 --array=1-2
await 15 'pro-a pro-B pro-10 pro-a pro-B pro-10' calls n1
cancel_all
await 15 '* pro-10 epi-a epi-B epi-10 epi-a epi-B epi-10' calls n1

submit alice -w n2
await 15 'pro-a epi-a epi-B epi-10' calls n2
await 15 'drained Prolog error' sinfo -h -n n2 -o '%T %E'
