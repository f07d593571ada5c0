#!/bin/bash
# --auto-resume starts the script again after a bad exit or a hang, a bounded number of times. Output and a touch of the
# progress file count as progress. State=FAIL moves the job after its --signal. Mail and the metric name the cause.
# docs/using/training.md
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() { printf '#!/bin/sh\necho "$*" >>%s/mail\n' "$RECORDS" | install /dev/stdin "$DIR/etc/mail"; }
start_site plain MailProg=/run/scenario/etc/mail MaxBatchRequeue=3

for option in --auto-resume=2 --hang-timeout=0:01 --hang-timeout=soon --max-restarts=-1; do
  run batch alice "$option"
  expect_match "255 sbatch: error: Invalid ${option%=*} specification: .*" "$RC $ERR"
done
run batch alice --auto-resume
expect_part "--auto-resume needs SlurmctldParameters=enable_expedited_requeue" "$ERR"
echo SlurmctldParameters=enable_expedited_requeue >>"$SLURM_CONF"
must scontrol reconfigure

resuming() { new_job alice --auto-resume "$@"; }
hung=$(resuming -o hung.out --hang-timeout=0:05 \
  --wrap '[ -n "$SLURM_RESTART_COUNT" ] || srun sleep 1000; until grep -q "Run 1" hung.out; do touch $MUSTER_PROGRESS_FILE; sleep 0.2; done')
watched=(--hang-timeout=0:08 -o 'lively-%j.out')
prints=$(new_job alice "${watched[@]}" --wrap 'for i in $(seq 30); do echo $i; sleep 0.5; done')
step_prints=$(new_job alice "${watched[@]}" -N2 --wrap 'srun sh -c "for i in \$(seq 30); do [ \$SLURM_PROCID = 0 ] || echo; sleep 0.5; done"')
touches=$(new_job alice "${watched[@]}" --wrap 'for i in $(seq 30); do touch $MUSTER_PROGRESS_FILE; sleep 0.5; done')
only_hung=$(new_job alice --hang-timeout=0:05 -o /dev/null --wrap 'sleep 1000')
bounded=$(resuming -o bounded.out --max-restarts=2 --wrap 'echo run; exit 3')
by_srun=$(new_job alice -o by-srun.out --wrap 'srun --auto-resume=1 sh -c "echo run; [ -n \"\$SLURM_RESTART_COUNT\" ]"; echo END')
looping=$(resuming -o /dev/null --wrap 'exit 1')

await_state "$bounded" FAILED
expect "3 3:0" "$(grep -cx run bounded.out) $(shown job "$bounded" ExitCode)"
await_state "$by_srun" COMPLETED
expect 2 "$(grep -cx run by-srun.out)"
await_reason "$looping" JobHoldMaxRequeue
expect_part "It has restarted too often" "$(muster why "$looping")"
cancel "$looping"
await_state "$hung" COMPLETED 30
expect_part "Run 1 ended because it made no progress within its --hang-timeout." "$(cat hung.out)"
await_state "$only_hung" FAILED
expect_part "no progress" "$(muster why "$only_hung" --json | jq -r '.causes[0]')" "the first sentence has the cause"
expect "HangTimeout=00:00:05" "$(scontrol show job "$only_hung" | grep -oE '(AutoResume|HangTimeout)=.*')"
expect "AutoResume=1" "$(scontrol show job "$bounded" | grep -oE '(AutoResume|HangTimeout)=.*')"
for job in "$prints" "$step_prints" "$touches"; do await_state "$job" COMPLETED 30; done

moved=$(resuming -N2 --exclusive -t 60 --signal=B:USR1@30 --mail-type=REQUEUE -o moved.out \
  --wrap 'trap "echo checkpoint; exit 0" USR1; echo "on $SLURM_JOB_NODELIST"; sleep 1000 & wait')
await 15 'on n\[1-2\]' cat moved.out
submit bob -N2 --exclusive
await_state "$JOB" RUNNING
must scontrol update NodeName=n2 State=FAIL Reason=fan
await 15 '*It moves as soon as another node is free, because node n2 was set to FAIL (fan).*' muster why "$moved"
cancel "$JOB"
await 15 'on n\[1-2\] / checkpoint / on n\[1,3\]' eval 'grep -E "^(on|checkpoint)" moved.out | one_line'
story='Run 1 ended because node n2 was set to FAIL (fan).'
await 15 "*$story*" cat "$RECORDS/mail"
await 15 "*$story*" cat moved.out
expect_part "NODE_FAIL|n2|$story" "$(sacct -nXDP -j "$moved" -o State,FailedNode,SystemComment)"
expect_match 'NODE +TIME +FAULT.n2 +[-0-9T:]+ +was set to FAIL \(fan\)' "$(muster node faults)"
expect failing "$(muster node faults n2 --json | jq -r '.faults[].cause')"
