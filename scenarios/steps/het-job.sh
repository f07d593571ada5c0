#!/bin/bash
# A heterogeneous job is one submission with several components: ids N+0, N+1 and jobs N, N+1; the script runs on the
# first node of the first.
# heterogeneous_jobs.html; sbatch(1) ":" and "#SBATCH hetjob".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
#SBATCH -n2 -J hh
#SBATCH hetjob
#SBATCH -n1 -w n2
squeue -h -u alice -o '%i %A %N %t' | sort >q
env | grep -E '^SLURM_(.*_)?(HET|PACK)_' | grep -v QOS | sort >e
echo "$SLURM_JOB_ID $SLURMD_NODENAME $SLURM_NTASKS"
X
j=$(new_job alice -o out x)
await_end "$j"
expect "$j+0 $j n1 R~$j+1 $((j + 1)) n2 R~" "$(tr '\n' '~' <q)" "squeue"
expect "$j n1 2" "$(cat out)" "the script"
for v in SLURM_HET_SIZE=2 SLURM_JOB_ID_HET_GROUP_0=$j SLURM_JOB_ID_HET_GROUP_1=$((j + 1)) SLURM_JOB_NODELIST_HET_GROUP_0=n1 SLURM_JOB_NODELIST_HET_GROUP_1=n2 SLURM_NTASKS_HET_GROUP_0=2 SLURM_NTASKS_HET_GROUP_1=1 \
  SLURM_PACK_SIZE=2 SLURM_JOB_NODELIST_PACK_GROUP_1=n2 \
  SLURM_TASKS_PER_NODE_HET_GROUP_0=2 SLURM_JOB_CPUS_PER_NODE_HET_GROUP_1=1 SLURM_JOB_NUM_NODES_HET_GROUP_1=1 SLURM_JOB_PARTITION_HET_GROUP_0=debug; do expect "$v" "$(grep -x "$v" e)" "variable"; done
expect "HetJobId=$j HetJobOffset=1 HetJobIdSet=$j-$((j + 1))" "$(scontrol show job "$((j + 1))" -o | tr ' ' '\n' | grep ^Het | xargs)" "scontrol"
