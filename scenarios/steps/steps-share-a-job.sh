#!/bin/bash
# Steps with --exact take only what they ask for and run beside each other; one more waits for room, and says so with -v.
# Without --exact a step takes all.
# srun(1) --exact, --exclusive, --overlap. An overlapping step shares processors and GPUs, and memory only with --mem=0.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
w='touch $0.up; until [ -e stop ]; do sleep 0.1; done'
srun -Q -n1 --exact bash -c "$w" a & srun -Q -n1 --exact bash -c "$w" b &
until [ -e a.up ] && [ -e b.up ]; do sleep 0.1; done
squeue -h -s -j $SLURM_JOB_ID -o '%i' | sort >steps
srun -v -n1 --exact touch c.up 2>err & sleep 3
until grep -q 'temporarily disabled' err || [ -e c.up ]; do sleep 0.1; done; ls ./*.up | wc -l >n
srun -Q -n1 --overlap --mem=0 touch d.up; ls ./*.up | wc -l >>n
touch stop; wait; [ -e c.up ] && echo ran >>n
X
j=$(new_job alice -w n1 -n2 -o out x)
await_end "$j" 35
expect "$j.0 $j.1 $j.batch" "$(xargs <steps)" "squeue -s"
expect "2 3 ran" "$(xargs <n)" "the third waits, --overlap does not"
expect_match ".*srun: Job $j step creation temporarily disabled, retrying \(Requested nodes are busy\).*srun: Step created for .*" "$(tr '\n' '~' <err)" "what it says"
