#!/bin/bash
# SPANK plug-ins are called in Slurm's order and as Slurm's user. They add options and variables. A failure names the
# plug-in and its callback.
# spank(8)
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/spank.sh"
start_site plain 'Prolog=/run/scenario/etc/prolog*'
printf '#!/bin/sh\necho "$SPANK_PATH $PATH" >%s\n' "$RECORDS/prolog" | install /dev/stdin "$DIR/etc/prolog"

TELL_OWNER=1 run as alice srun -Q -w n1 --colour=red sh -c 'echo $OF_SRUN $OF_STEP $WRAPPED; exit 3'
expect "3 red red yes" "$RC $OUT"
expect_part "the job is of $(id -u alice):$(id -g alice)" "$ERR"
expect_part "task 0 has status 0x300" "$ERR"
expect "init(user) init_post_opt(user) local_user_init(user) exit(user)" "$(traced local)"
expect "init init_post_opt user_init(effective) task_init_privileged task_init(user) task_exit exit" "$(traced remote)"
await 15 "job_prolog job_epilog" traced job_script
await 15 "*the job was red*" cat "$DIR/log/n1.out"
expect_match "/nowhere /usr/.*" "$(<"$RECORDS/prolog")"

printf '#!/bin/sh\n#SBATCH --colour=blue -o out\necho $OF_STEP\nsrun printenv OF_SRUN\n' >job
await_state "$(new_job alice job)" COMPLETED
expect "blue / blue" "$(without_step_waits out | one_line)"
expect "init(user) init_post_opt(user) exit(user)" "$(traced allocator)"
must salloc -Q --colour=red sbatch --wait -o inner.out --wrap 'printenv OF_STEP'
expect red "$(<inner.out)" "a job that is submitted in a job has its options"
expect "red green" "$(srun -Ql --colour=red printenv OF_STEP : --colour=green printenv OF_STEP | sort | cut -c4- | xargs)"
expect_part $'by plugins:\n      --colour=NAME           paint the job\n' "$(salloc --help)"
must salloc -Q sh -c 'srun --async --colour=red -o async.out printenv OF_STEP && swait'
expect red "$(<async.out)" "a step in the background"
run srun --colour=none true
expect "255 srun: error: Invalid --colour argument: none" "$RC $ERR"

printf '#SCRON %s\n0 0 29 2 * printenv OF_STEP\n' "--colour=green -J cron -o $WORK/cron.out" >entries
must scrontab entries
must scontrol update JobName=cron StartTime=now
await 20 green cat cron.out
must scrontab -r
run scrontab <(sed s/green/none/ entries)
expect_match "1 scrontab: error: Invalid --colour argument: none.*" "$RC $ERR" "a crontab with a wrong value"

echo 'function slurm_cli_setup_defaults() end function slurm_cli_post_submit() end
function slurm_cli_pre_submit(options) print(options.spank.trace.colour) return 1 end' >"$DIR/etc/cli_filter.lua"
cat "$SLURM_CONF" - <<<CliFilterPlugins=lua >"$DIR/etc/filtered.conf"
expect red "$(SLURM_CONF=$DIR/etc/filtered.conf srun --colour=red true 2>/dev/null)" "what cli_filter.lua sees"

for place in local:{init,local_user_init} remote:{init,user_init,task_init_privileged,task_post_fork,task_init}; do
  plug required "$place" fail
  run as alice srun -Q echo ran
  expect "1 " "$RC $OUT" "$place"
  expect_part "error: spank: required plugin trace.so: ${place#*:}() failed with rc=-1" "$ERR"
done
plug required remote:user_init fail
await_state "$(new_job alice -o refused --wrap 'echo ran')" FAILED
expect_match '[^/]*error: spank: required plugin trace.so: user_init.. failed with rc=-1' "$(one_line <refused)"
plug optional remote:task_init fail
expect ran "$(srun -Q echo ran 2>&1)"
await 15 idle sinfo -h -o %T

plug required remote:init fail
submit alice -w n1
await 15 "drained batch job complete failure" sinfo -hn n1 -o '%T %E'
await 15 "PENDING [1-9]*" queued "$JOB" '%T %Q'
plug required job_script:job_prolog crash
submit alice -w n2
await 15 "drained Prolog error" sinfo -hn n2 -o '%T %E'
await 15 "init*slurmd_exit*init*" traced slurmd

build_plugin linked -Dspank_setenv=slurm_load_job
plugstack "optional missing.so" "required $BIN/linked.so"
run batch alice
expect "1 sbatch: error: spank: $BIN/linked.so: it needs slurm_load_job of libslurm
sbatch: error: spank: $DIR/etc/plugstack.conf:2: Failed to load plugin $BIN/linked.so. Aborting.
sbatch: error: Failed to initialize plugin stack" "$RC $ERR"

# So it is if a libslurm is installed. A plug-in that takes only SPANK's functions from there gets Muster's.
cc -shared -fPIC -xc -o "$BIN/libslurm.so" - <<<'void slurm_load_job(void) {} void spank_option_register(void) {}'
LINKED=(-L"$BIN" "-Wl,--no-as-needed,-rpath,$BIN" -lslurm)
build_plugin linked -Dspank_setenv=slurm_load_job "${LINKED[@]}"
expect_part "linked.so: it needs slurm_load_job of libslurm" "$(sbatch --help 2>&1)"
build_plugin harmless "${LINKED[@]}"
plugstack "required $BIN/harmless.so /dev/null"
expect_part --colour "$(sbatch --help)"
