#!/bin/bash
# An option on the command line wins over the environment, which wins over the #SBATCH line; options after the first
# command are not read.
# sbatch(1) "options in the script", INPUT ENVIRONMENT VARIABLES.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
#!/bin/bash
#SBATCH -J fromscript -t 7
#SBATCH --comment="two words"
echo $SLURM_JOB_NAME
#SBATCH -J late
X
n() { scontrol show job -o "$1" | sed 's/.*JobName=\([^ ]*\).*TimeLimit=\([^ ]*\).*/\1 \2/'; }
expect "fromscript 00:07:00" "$(n "$(new_job alice --hold x)")" "script"
expect "fromenv 00:08:00" "$(
  export SBATCH_JOB_NAME=fromenv SBATCH_TIMELIMIT=8
  n "$(new_job alice --hold x)"
)" "environment"
expect "fromline 00:09:00" "$(
  export SBATCH_JOB_NAME=fromenv SBATCH_TIMELIMIT=8
  n "$(new_job alice --hold -J fromline -t 9 x)"
)" "command line"
j=$(new_job alice --hold x)
expect "   Comment=two words" "$(scontrol show job "$j" | grep Comment | sed "s, *$,,")" "quotes"
