#!/bin/bash
# srun that is ended by SIGTERM takes its tasks with it, and the next srun in the same job works
# Source: github materialsproject/custodian#31, radical-cybertools/radical.pilot#3267
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cat >job <<S
#!/bin/bash
#SBATCH -n 2 -o out
srun -n2 sh -c 'echo \$\$ >>$WORK/pids; exec sleep 300' &
while [ "\$(cat $WORK/pids 2>/dev/null | wc -l)" -lt 2 ]; do sleep 0.1; done
kill -TERM \$!
wait \$!; echo "first \$?"
srun -n2 echo second
S
id=$(new_job root job)
eventually 50 is_over "$id" || wrong "did not end: $(cat out)"
[ "$(grep -c '^second$' out)" = 2 ] || wrong "the second srun: $(cat out)"
for p in $(cat pids); do kill -0 "$p" 2>/dev/null && grep -q sleep "/proc/$p/comm" && wrong "task $p still runs"; done
exit 0
