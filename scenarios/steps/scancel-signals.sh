#!/bin/bash
# scancel -s SIG: the steps; with -b the batch shell alone; with -f all of it. The job goes on.
# scancel(1) --signal, --batch, --full.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
trap 'echo batch >>got' USR2
srun -Q bash -c 'trap "echo step >>got" USR2; touch up; while :; do sleep 0.1; done' 2>/dev/null &
while :; do wait; sleep 0.1; done
X
j=$(new_job alice -o out x)
await_state "$j" RUNNING
eventually 10 [ -e up ]
as alice scancel -s USR2 "$j"
eventually 10 has_lines got 1
sleep 0.5
expect "step" "$(xargs <got)" "no option"
rm got
as alice scancel -b -s USR2 "$j"
eventually 10 has_lines got 1
sleep 0.5
expect "batch" "$(xargs <got)" "-b"
rm got
as alice scancel -f -s USR2 "$j"
eventually 10 has_lines got 2
expect "batch step" "$(sort got | uniq | xargs)" "-f"
expect RUNNING "$(job_state "$j")"
expect "scancel: error: Kill job error on job id $j: Access/permission denied" "$(as bob scancel -s USR2 "$j" 2>&1)" "another's"
