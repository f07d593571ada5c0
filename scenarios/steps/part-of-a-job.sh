#!/bin/bash
# A step on a part of its job has the tasks of that part. From outside it has one task on each node that its options leave.
# Answers of Slurm 26.05, from deploy/sweep.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >job <<'END'
#!/bin/bash
for options in '-N1 -w n3' '-N2 -w n[2-3]' '-N1 -r2' '-N4 --ntasks-per-node=1' --ntasks-per-node=1; do
  echo "$(srun $options printenv SLURMD_NODENAME 2>>warnings | sort | xargs)"
done >inside.new
mv inside.new inside
exec sleep 1000
END
job=$(new_job alice -N4 --ntasks-per-node=2 job)
eventually 30 test -e inside || wrong "the steps of the script have not ended"
expect "n3 n3 / n2 n2 n3 n3 / n3 n3 / n1 n2 n3 n4 / n1 n1 n2 n2 n3 n3 n4 n4" "$(one_line <inside)" "in the script"
expect "srun: warning: can't honor --ntasks-per-node set to 1 which doesn't match the requested tasks 8 with the maximum number of requested nodes 4. Ignoring --ntasks-per-node." \
  "$(without_step_waits warnings)"

outside() { as alice srun --jobid "$job" --overlap "$@" printenv SLURMD_NODENAME | sort | xargs; }
expect "n1 n2 n3 n4" "$(outside)"
expect "n3" "$(outside -w n3)"
expect "n2 n2 n3 n3" "$(outside -w 'n[2-3]' --ntasks-per-node=2)"
expect "n2 n3 n4" "$(outside -x n1)"
expect "n1" "$(outside --ntasks-per-node=1)"
