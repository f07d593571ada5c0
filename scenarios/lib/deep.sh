# For the scenarios of `muster doctor --deep`. Sourced after scenario.sh.
# shellcheck shell=bash

# deep CODE [ARGUMENT]...: runs the doctor, which has to exit with CODE, and to leave no job and no drained node.
deep() {
  run muster doctor --deep "${@:2}"
  FOUND=$(tr -s ' ' <<<"$OUT")
  echo "$OUT" >>"$DIR/log/doctor.out"
  expect "$1" "$RC" "the exit code after $(grep -v '^ok ' <<<"$FOUND") $ERR"
  await 20 '' test_jobs
  expect '' "$(sinfo -hR)" "nodes out of service"
}

test_jobs() { squeue -ho '%j %T' | grep muster-doctor; }

# found TEXT: the last run has printed it.
found() { expect_part "$1" "$FOUND"; }

# plant NODE <SCRIPT: the tasks on this node run the script before `muster`. It needs PLANTING in the configuration.
# shellcheck disable=SC2034 # scenarios read it
PLANTING=TaskProlog=/run/scenario/etc/planting
plant() {
  mkdir -p "$DIR/planted/$1"
  printf '#!/bin/bash\n%s\nexec %s "$@"\n' "$(cat)" "$BIN/muster" >"$DIR/planted/$1/muster"
  chmod 755 "$DIR/planted/$1/muster"
}

write_site_files() {
  printf '%s\n' '#!/bin/sh' "echo export PATH=$DIR/planted/\$SLURMD_NODENAME:$BIN:/usr/bin:/bin" >"$DIR/etc/planting"
  chmod 755 "$DIR/etc/planting"
}
