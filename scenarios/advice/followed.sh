#!/bin/bash
# Real programs run under the kernel's limits. Their advice is followed on the command line and by the request of the
# page's button, and then they complete. docs/using/ended.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/gpus.sh"
need_controllers memory
start_site confined TaskPlugin=task/cgroup "${GPU_SITE[@]}" MinJobAge=2 \
  AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830 \
  'NodeName=big NodeAddr=127.0.0.1 Port=7002 CPUs=64 RealMemory=64000' \
  'NodeName=small NodeAddr=127.0.0.1 Port=7003 CPUs=2 RealMemory=150' 'PartitionName=small Nodes=small' \
  'PartitionName=wide Nodes=big' 'PartitionName=tight Nodes=big MaxMemPerCPU=50 MaxTime=1'
confine ConstrainRAMSpace=yes ConstrainSwapSpace=yes
add_gpus
set_load 1 80 3072
set_load 2 0 0
API=/muster/v1
IDS=() EXPECTED=() AGAIN=()
# The job of the button has the PATH of a login.
echo "PATH=$BIN:\$PATH" >.profile

eat() { echo "dd if=/dev/zero of=/dev/null bs=$1M count=1 status=none"; }
states() { sacct -nXP -j "$1" -o state | sort -u | one_line; }
has_left() { [ -z "$(squeue -h -t all -j "$1" 2>/dev/null)" ] && [[ ! $(states "$1") =~ PENDING|RUNNING ]]; }

# add_case OPTIONS COMMANDS EXPECTED: a first run is long enough for advice. EXPECTED is a pattern of its options.
add_case() {
  local file=case-${#IDS[@]}.sh
  printf '#!/bin/sh\n#SBATCH -o /dev/null %s\n%s || exit\n[ -e %s.again ] || sleep 5\n' "$1" "$2" "$file" >"$file"
  must as alice sbatch --parsable "$file"
  IDS+=("$OUT")
  EXPECTED+=("$3")
}

# press_button JOB: sets JOB to the new job.
press_button() {
  local changes
  must_api alice GET "job/$1/efficiency"
  changes=$(got '[.advice[] | {key: .option[2:], value}] | from_entries')
  must_api alice GET "job/$1/draft"
  must_api alice POST draft/submit \
    "$(got "{from: \"$1\", before: .draft, draft: (.draft | .options += $changes), copies_environment: false}")"
  JOB=$(got .job_id)
}

submit alice -p tight -t1 --mem=20
longest=$JOB
add_case '-p wide -c4 --mem-per-cpu=1000' "$(eat 110)" '--cpus-per-task=1 --mem-per-cpu=200M'
add_case '-p wide -c4 -t60' "$(eat 110)" '--cpus-per-task=1 --mem-per-cpu=200M --time=00:05:00'
add_case '-p wide -n4 --mem-per-cpu=1000' "srun -n1 --exact $(eat 110)" '--mem-per-cpu=[23]00M'
add_case '-p wide -c4 --mem=1000' "srun -c4 $(eat 10)" '--mem=[12]00M'
add_case '-p wide -c4 --mem=1000' "srun --mem=900 $(eat 10)" '--cpus-per-task=1'
add_case '-p wide --mem=1000' "srun --mem=50 $(eat 80)" ''
add_case '-p wide --mem=1000 -a 10,110' "$(eat "\${SLURM_ARRAY_TASK_ID}")" '--mem=200M'
add_case '-p wide --mem=70 -a 10,110' "$(eat "\${SLURM_ARRAY_TASK_ID}")" '--mem=140M'
add_case '-p tight --mem-per-cpu=70' "$(eat 110)" '--mem-per-cpu=140M'
add_case '-p small --mem=100' "$(eat 110)" '--mem=150M'
add_case '-p gpu --gres=gpu:a100:2 --mem-per-gpu=100' "$(eat 110)" '--gres=gpu:a100:1 --mem-per-gpu=200M'
add_case '-p gpu --gpus-per-node=2' true '--gpus-per-node=1'
add_case '-p gpu -n2 --gpus-per-task=1' true ''

for at in "${!IDS[@]}"; do
  until_true 120 "the end of case $at" has_left "${IDS[at]}"
  mapfile -t options < <(as alice seff "${IDS[at]}" | sed -n 's/^Next time: \([^ ]*\)\. .*/\1/p')
  expect_match "advice: ${EXPECTED[at]}" "advice: ${options[*]}" "case $at"
  [ ${#options[@]} -gt 0 ] || continue
  touch "case-$at.sh.again"
  must as alice sbatch --parsable "${options[@]}" "case-$at.sh"
  AGAIN+=("$OUT")
  press_button "${IDS[at]}"
  AGAIN+=("$JOB")
  expect 1 "$(sacct -nXP -j "${AGAIN[-2]},$JOB" -o reqtres,timelimit | sort -u | wc -l)" "equal requests in case $at"
done
for id in "${AGAIN[@]}"; do
  until_true 120 "the end of job $id" has_left "$id"
  expect COMPLETED "$(states "$id")" "job $id"
done

await 150 TIMEOUT states "$longest"
expect_part 'It needs a longer time limit, but no larger request is possible' "$(as alice muster why "$longest")"
echo "$((${#IDS[@]} + 1)) cases, and ${#AGAIN[@]} jobs that followed advice"
