#!/bin/bash
# Users who may cancel a running job see its idle GPUs and its use, without a rule for idle GPUs. A GPU that is not
# measured is unknown. docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_site plain "${GPU_SITE[@]}" AccountingStorageType=accounting_storage/slurmdbd
add_gpus
add_account physics
add_account lattice parent=physics
add_user alice,bob,carol lattice
manage add coordinator account=physics names=carol
idle_for() { as "$1" muster waste --now "${@:2}" | grep . | tr -s ' ' | one_line; }

# One GPU works and one does not.
set_load 1 80 3072
set_load 2 0 0
submit alice -p gpu --gpus=2
LIST="1 idle, 1 busy. / NODE GPU JOB USER ACCOUNT IDLE FOR / g1 1 $JOB alice lattice 00:??:??"
await 60 "Allocated GPUs: $LIST" idle_for root --account physics
expect 'Allocated GPUs: none.' "$(idle_for root --account arts)" "another account"
for user in alice carol; do
  await 60 "*that you may cancel: $LIST" idle_for $user
  await 60 '*CPU Utilized: *00:00:0*GPU Efficiency: 40.*RUNNING jobs.' as $user seff "$JOB"
done

# Another user gets neither, and is told why.
expect 'Allocated GPUs of the jobs that you may cancel: none.' "$(idle_for bob)" "the list of another user"
expect_part 'you are not allowed to see them' "$(as bob seff "$JOB")" "seff of another user"

# The idle GPU loses its counter.
rm "$DIR/load-2"
await 60 'Allocated GPUs: 1 busy, 1 unknown. / Unknown: 1 on g1. There is no recent sample.*' idle_for root
