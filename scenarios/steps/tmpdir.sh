#!/bin/bash
# The folder that TMPDIR names is made on each node, also if a task prolog names it. /tmp takes its place if that fails.
# Slurm 26.05 prints the same lines.
# shellcheck disable=SC2016,SC2001
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

show='echo $TMPDIR $(stat -c "%a %U" $TMPDIR)'
expect "$WORK/one 700 alice $WORK/one 700 alice" "$(TMPDIR=$WORK/one words as alice srun -Q -N2 sh -c "$show")"
TMPDIR=$WORK/two must as alice sbatch -Q -W -o out --wrap "$show"
expect "$WORK/two 700 alice" "$(cat out)" "a batch script"
printf '%s\n' '#!/bin/sh' "echo export TMPDIR=$WORK/three" | install /dev/stdin prolog
expect "$WORK/three 700 alice" "$(words as alice srun -Q --task-prolog="$WORK/prolog" sh -c "$show")" "after a task prolog"

refused() {
  run as alice env TMPDIR="$1" srun -Q -n2 -N1 printenv TMPDIR
  expect '/tmp /tmp' "$(xargs <<<"$OUT")" "$1"
  expect "$2 / Setting TMPDIR to /tmp" "$(sed 's/.*error: //' <<<"$ERR" | one_line)"
}
refused "$WORK/a/b" "Unable to create TMPDIR [$WORK/a/b]: No such file or directory"
refused "$WORK/prolog" "TMPDIR [$WORK/prolog] is not a directory"
refused /usr 'TMPDIR [/usr] is not writeable'
