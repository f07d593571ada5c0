#!/bin/bash
# #SBATCH lines: text after a # is a comment, variables are not expanded, lines after the first command do not count,
# ##SBATCH is none
# Source: github martius-lab/cluster_utils#64, Lightning-AI/pytorch-lightning#3351; Stack Overflow: variables in #SBATCH
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cat >job <<'S'
#!/bin/bash
#SBATCH --time=00:03:00  # job will be cancelled after 3 minutes
##SBATCH --time=99
# a remark
#SBATCH --comment="two words"   # quoted

#SBATCH -J $USER-x
echo begins
#SBATCH --time=77
S
id=$(new_job root --hold -o /dev/null job) || wrong "refused"
[ "$(squeue -h -j "$id" -o '%l|%k|%j')" = '3:00|two words|$USER-x' ] || wrong "$(squeue -h -j "$id" -o '%l|%k|%j')"
id=$(SBATCH_TIMELIMIT=5 new_job root --hold -o /dev/null job)
[ "$(squeue -h -j "$id" -o %l)" = 5:00 ] || wrong "the environment does not win over the script: $(squeue -h -j "$id" -o %l)"
id=$(SBATCH_TIMELIMIT=5 new_job root --hold -t 6 -o /dev/null job)
[ "$(squeue -h -j "$id" -o %l)" = 6:00 ] || wrong "the option does not win"
