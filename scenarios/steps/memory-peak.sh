#!/bin/bash
# seff has the kernel's peak of memory, and `muster why` the limit that has acted. docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined JobAcctGatherFrequency=0
confine ConstrainRAMSpace=yes ConstrainSwapSpace=yes

# hold COUNT: keeps 80 MiB until so many processes of the job do.
cat >hold <<'HOLD'
#!/bin/sh
dd if=/dev/zero bs=80M count=1 | {
  head -c 1 >>"held-$SLURM_JOB_ID"
  until [ "$(wc -c <"held-$SLURM_JOB_ID")" -ge "$1" ]; do sleep 0.1; done
}
HOLD
chmod +x hold
run_unsampled() { submit root -D "$WORK" "$@" && await_end "$JOB" 60; }
used() { seff "$JOB" | sed -n 's/^Memory Utilized: //p'; }

run_unsampled --mem=500 --wrap './hold 3 & ./hold 3 & ./hold 3; wait'
expect_match '2[3-9][0-9]\.[0-9]+ MB.*' "$(used)" "a short peak of three processes"
expect_match '2[0-9]{8}' "$(sacct -nP -j "$JOB.batch" -o maxrss --noconvert)" "MaxRSS"

run_unsampled --mem=500 --wrap 'srun --overlap ./hold 2 & srun --overlap ./hold 2; wait'
expect_match '(1[5-9]|2[0-9])[0-9]\.[0-9]+ MB.*' "$(used)" "two steps at the same time"

run_unsampled --mem=500 --wrap 'srun --mem=50 ./hold 0'
expect_part "the step had 50M of the job's 500M on the node. Give srun more" "$(muster why "$JOB")" "the step's limit"
run_unsampled --mem=50 --wrap './hold 0'
expect_part 'the job had 50M on the node, and needed more.' "$(muster why "$JOB")" "the job's limit"
expect_part '(lower bound)' "$(used)" "a job that was stopped"
