#!/bin/bash
# muster inside works with a noexec /tmp and a profile that sets PATH, keeps back memory, and says why a start takes long.
# Muster's own: docs/using/inside.md
# shellcheck disable=SC2016
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/inside.sh"
start_site outer

mount -t tmpfs -o noexec,mode=1777 private "$PRIVATE"
echo 'PATH=/usr/bin:/bin; export SLURM_CONF=/none; from() { echo profile; }' >profile
mount --bind profile /etc/profile
printf '%s\n' '#!/bin/bash -l' '(return 0 2>/dev/null) || srun -Q echo "$(from)" "$1"' | install /dev/stdin login
INSIDE="$INSIDE --own-mem=300M" submit_inside scripts -w n1 --mem=1000 <<'SCRIPT'
sinfo -h -o %m
sbatch -Q -W -o plain --wrap 'echo plain'
sbatch -Q -W -o profiled login 'one word'
cat plain profiled
SCRIPT
await_end scripts
expect '632 plain profile one word exit 0' "$OUT"
must as alice muster inside --tmp "$PRIVATE" --sacct /dev/null ./login command
expect 'profile command' "$OUT" "a COMMAND with a login shell"
expect_part '--own-mem leaves no memory for jobs' "$(words as alice muster inside --own-mem=9999T true)"

# The daemons beside the program: a node that fails, and a controller that begins late.
programs() {
  mkdir "$1"
  cp "$BIN/muster" "$1"
  ln -s "$BIN"/muster-{controller,noded} "$1"
  rm "$1/muster-$2"
  printf '%s\n' '#!/bin/sh' "$3" | install /dev/stdin "$1/muster-$2"
}
programs failing noded 'echo "2027-01-01T00:00:00Z  WARN Unable to register: no route"; exec sleep 600'
programs slow controller "sleep 12; exec $BIN/muster-controller \"\$@\""
as alice failing/muster inside --tmp "$PRIVATE" true >failing.out 2>&1 &
must as alice slow/muster inside --tmp "$PRIVATE" echo ran
expect_part 'ran muster: the start is slow, and goes on: it waits for the controller' "$OUT $ERR"
await 30 '*it waits for localhost to register*localhost: Unable to register: no route*' cat failing.out
pkill -u alice -f '^failing/muster inside'
expect_nothing_left
