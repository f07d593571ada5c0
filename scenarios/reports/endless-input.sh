#!/bin/bash
# A command refuses endless input with its cause, and does not fill the memory first.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain AccountingStorageType=accounting_storage/slurmdbd

# refuses TEXT COMMAND...
refuses() {
  run timeout 20 prlimit --data=$((600 << 20)) "${@:2}"
  expect 1 "$RC" "the exit code of $2"
  expect_part "$1" "$ERR"
}

for command in scontrol sacctmgr sreport; do
  refuses "line too long" sh -c "exec $command </dev/zero"
done
refuses "larger than 2097152 bytes" sbatch --export-file=/dev/zero --wrap true
ids=$(seq -s, -f '%g_[1-4000000]' 900)
refuses "more than 4000001 array tasks" squeue -j "$ids"
# shellcheck disable=SC2086 # one word for each id
(set -f && refuses "more than 4000001 array tasks" scancel ${ids//,/ }) || exit
