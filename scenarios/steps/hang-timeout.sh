#!/bin/bash
# --hang-timeout sees progress wherever a program sends its output, and a monitor does not hide a hang. Jobs that stall
# together are left alone, and so are all jobs while the rule is paused or only reports.
# docs/using/training.md, docs/operating/automation.md
# It takes a minute.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/guides.sh"
need python3
unset PYTHONUNBUFFERED
start_site plain SlurmdTimeout=30
printf '#!/bin/sh\n%s\n' 'until [ -e enough ]; do echo step; sleep 1; done' | install /dev/stdin talk
printf '%s\n' 'import os, time' 'while not os.path.exists("enough"): print("step"); time.sleep(1)' >talk.py
watched() { as alice sbatch --parsable --hang-timeout=0:08 "$@"; }

scripts=('srun --label -o rank-%t.out ./talk' './talk | tee log >/dev/null' './talk | grep Warning; true' './talk | gzip >log.gz'
  'exec ./talk >/dev/null' 'srun /usr/bin/python3 talk.py' 'srun sleep 1000 & ./talk >driver.log & wait $!'
  'touch $MUSTER_PROGRESS_FILE; ./talk >once.log & wait' '(srun sleep 1000 & ./talk) >nested.log & wait')
healthy=()
for script in "${scripts[@]}"; do healthy+=("$(watched --wrap "$script")"); done
printf '%s\n' '#!/bin/sh' '#SBATCH --hang-timeout=0:08' '#SBATCH hetjob' '#SBATCH -N1' 'srun --het-group=1 -o second.out ./talk' >het.sh
healthy+=("$(as alice sbatch --parsable het.sh)")
healthy+=("$(watched --hang-timeout=60 --wrap 'srun --hang-timeout=0:08 true; until [ -e enough ]; do sleep 1; done')")
healthy+=("$(watched -o copy.out --wrap 'for i in $(seq 12); do touch $MUSTER_PROGRESS_FILE; sleep 1; done
  until [ -e enough ]; do dd if=talk of=result status=none; sleep 1; done')")
stopped=$(watched -o stopped.out --wrap 'srun ./talk')
await 20 'step*' cat stopped.out
must scancel --signal=STOP "$stopped"
unclear=$(watched -o unclear.out --wrap './talk >own.log & wait')
hung=$(watched -o hung.out --wrap './talk >gpus.log & srun sleep 1000')

await_state "$hung" FAILED 40
expect_part "job $hung was ended (no progress for" "$(muster status)"
await 30 '*It is not ended, because one of its processes still writes somewhere.*' cat unclear.out
await 30 '*It is not ended*' cat copy.out
must scancel --signal=CONT "$stopped"
touch enough
for job in "${healthy[@]}" "$stopped" "$unclear"; do await 15 COMPLETED eval "sacct -nXP -j $job -o State | sort -u"; done

stalled=$(watched --array=1-4 -o stalled.out --open-mode=append --wrap 'sleep 1000')
await 40 4 grep -c 'other jobs have stalled at the same time' stalled.out
expect 4 "$(squeue -h -t R | wc -l)" "jobs that have stalled together"

read_guides operating root
transcript automation "Pause the rules for work on the network"
transcript automation "Try a rule before it acts"
must scancel "${stalled}_[2-4]"
await 40 '*was not ended (no progress for * s), because the rule hang only reports*' muster automation status
expect 1 "$(squeue -h -t R | wc -l)" "jobs while the rule only reports"
must muster automation enforce hang
await 40 '' squeue -h
