#!/bin/bash
# Nodes measure the load and memory of GPUs, for sstat, sacct, seff and `muster waste`. A job whose GPUs are idle is warned
# and then ended. Use that is not known is never 0, and nothing acts on it. docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
write_site_files() { printf '#!/bin/sh\necho "$*" >>%s/mail\n' "$RECORDS" | install /dev/stdin "$DIR/etc/mail"; }
start_site plain "${GPU_SITE[@]}" MailProg=/run/scenario/etc/mail SlurmdTimeout=12 \
  SlurmctldParameters=muster_idle_gpu_warn=2,muster_idle_gpu_end=2
add_gpus
of_gpus() { grep -o 'gres/gpumem=[^,]*,gres/gpuutil=[^,]*'; }
running() { sstat -nP -j "$JOB.batch" -o TRESUsageInTot | of_gpus; }
start_job() {
  rm -f go
  submit alice -p gpu --gpus=2 -o "$WORK/%j.out" --wrap "until [ -e $WORK/go ]; do sleep 0.2; done"
  await_state "$JOB" RUNNING
}
end_job() { touch go && await_end "$JOB"; }

# One GPU works and one does not. The daemon of the node restarts meanwhile.
set_load 1 80 3072
set_load 2 0 0
start_job
await 20 'gres/gpumem=3*,gres/gpuutil=80' running
restart_gpu_node
set_load 1 80 1024
sleep 5
end_job
expect_match 'gres/gpumem=3(G|072M),gres/gpuutil=80' "$(sacct -nP -j "$JOB.batch" -o TRESUsageInTot | of_gpus)" \
  "the peak from before the restart"
expect_match 'GPUs: 2 / GPU Efficiency: 40.0.% / GPU Memory Utilized: 3.00 GB of 40.00 GB .the fullest GPU.' \
  "$(seff "$JOB" | grep ^GPU | one_line)"
expect_part 'Next time: --gpus=1. 1 of its 2 GPUs had no load in any sample.' "$(seff "$JOB")"
expect_part 'Idle GPUs: index 1 on g1' "$(seff "$JOB")"
expect "alice $JOB true" "$(muster waste --json | jq -r '.users[0] | "\(.name) \(.worst_job) \(.idle_gpu_hours > 0)"')"

# One GPU is idle and the other has no counter. Then the library hangs.
rm "$DIR/load-1"
start_job
sleep 4
touch "$DIR/driver-hangs"
must srun -p gpu true
sleep 2
end_job
rm "$DIR/driver-hangs"
expect 'COMPLETED ' "$(job_state "$JOB") $(cat "$JOB.out")" "a job whose use is not known"
expect '' "$(seff "$JOB" | grep -e --gpus)" "advice from unknown use"

# Both are idle. A job that has them only because it has the whole node is left alone.
set_load 1 0 500
submit alice -p gpu --exclusive --wrap 'sleep 14'
await_end "$JOB" 60
expect COMPLETED "$(job_state "$JOB")" "a job that has asked for no GPU"
start_job
await_end "$JOB" 60
expect CANCELLED "$(job_state "$JOB")"
expect_part 'The GPUs of this job have had no load for' "$(cat "$JOB.out")"
await 15 "*Job_id=$JOB *Idle GPUs*It is cancelled if they stay idle for another 00:00:02. alice" cat "$RECORDS/mail"
expect_part cancel-for-idle-gpus "$(muster audit --job "$JOB")"
expect_part 'It was cancelled by a rule of this site, because its GPUs had no load' "$(muster why "$JOB")"
