#!/bin/bash
# srun --async returns while its step runs, and swait waits for the step. Steps get ports, and a task can wait for its
# children.
# srun(1) --async, --resv-ports, --wait-for-children; swait(1)
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps MpiParams=ports=12000-12001

cat >x <<'X'
#!/bin/bash
srun --async -n2 --resv-ports=2 bash -c 'echo $SLURM_STEP_RESV_PORTS; until [ -e stop ]; do sleep 0.1; done; echo end'
swait --timeout=1; echo "timeout $?"
touch stop; swait; echo "done $?"; sort slurm-$SLURM_JOB_ID.0.out
echo old >fixed; srun --async --parsable -n2 -l -o fixed echo new; swait $SLURM_JOB_ID; sort fixed
X
j=$(new_job alice -w n1 -n2 -o out x)
await_end "$j" 60
expect "Submitted step $j.0 timeout 1 done 0 12000-12001 12000-12001 end end $j.1 0: new 1: new" "$(xargs <out)"
run swait 999999
expect "2 swait: error: cannot load JobId=999999: Invalid job id specified" "$RC $ERR"
run as alice srun --async true
expect "1 srun: error: --async is only valid for steps submitted within an existing job allocation." "$RC $ERR"

run as alice srun --wait-for-children true
expect "1 srun: fatal: --wait-for-children only compatible with proctrack/cgroup plugin" "$RC $ERR"
# Only srun asks for the plug-in.
cat "$SLURM_CONF" - >"$DIR/etc/other.conf" <<<ProctrackType=proctrack/cgroup
waiting() { run as alice env SLURM_CONF="$DIR/etc/other.conf" srun -Q --wait-for-children "$@"; }
waiting bash -c '(setsid bash -c "sleep 1; echo late" &); exit 3'
expect "3 late" "$RC $OUT"
waiting -K bash -c 'sleep 1000 & kill $$'
expect 143 "$RC"
