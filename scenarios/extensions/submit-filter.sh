#!/bin/bash
# job_submit.lua sees each job before any default, by every way in, and may change or refuse it. So do the built-in plug-ins.
# Slurm's guide to job submit plug-ins
# shellcheck disable=SC2016 # jobs expand these
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/extensions.sh"
start_site policy JobSubmitPlugins=lua AuthAltTypes=auth/jwt "AuthAltParameters=jwt_key=$KEY" SlurmctldParameters=muster_rest_port=6830 \
  SchedulerParameters=jobs_per_user_per_hour=1 "PartitionName=staff Nodes=n1 AllowGroups=bob PriorityTier=5 MaxMemPerNode=500"
add_account physics
add_user alice physics

submit_filter <<'END'
function slurm_job_submit(j, parts, uid)
  note(uid, j.default_account, j.partition, j.time_limit, j.num_tasks, j.gres, j.min_mem_per_node, j.het_job_offset, j.script ~= nil, j.cron_job)
  slurm.log_user('hello %s\n', j.user_name)
  if j.name == 'change' then
    j.partition, j.gres, j.time_limit, j.min_mem_per_cpu, j.nice = 'high', 'gpu:2', '7', 50.9, slurm.NICE_OFFSET - 10
    j.comment = table.concat({ j.tres_per_node, tostring(j.min_mem_per_node), parts.main.nodes, tostring(parts.staff), slurm.jobs['1'].name }, ';')
    j.environment.MINE, j.script = j.environment.MINE .. '!', j.script .. 'echo appended\n'
  end
  if j.dependency and not slurm.jobs[j.dependency:match('%d+')] then return slurm.ERROR end
  return tonumber(j.name)
end
function slurm_job_modify(change, job, parts, uid)
  note(uid, change.time_limit, change.priority, change.comment, job.time_limit, job.array_task_cnt)
  if change.partition then slurm.log_user('no moving') return slurm.ESLURM_ACCESS_DENIED end
  change.admin_comment = 'seen'
end
END
NO=4294967294
submit alice -H -J first -a 1-3 -p main -t 1:30:10 -n2 --gres=gpu --mem=1G
expect "sbatch: hello alice; 1001 physics main 91 2 gres/gpu 1024 $NO true false" "$ERR; $(noted)"
must as alice scontrol update job="$JOB" timelimit=10
expect "00:10:00 seen; 1001 10 $NO nil 91 3" "$(job_values TimeLimit AdminComment); $(noted)"
run as bob scontrol update job="$JOB" comment=x
expect "Invalid user id for job 1; " "$ERR; $(noted)"
run as alice scontrol update job="$JOB" partition=high
expect "scontrol: error: no moving / Access/permission denied for job 1" "$(one_line <<<"$ERR")"
run as alice scontrol update job="$JOB" sitefactor=9
expect "Access/permission denied for job 1" "$ERR" "what only a filter may set"

MINE=given submit alice -J change --mem=1G -o "$WORK/out" --wrap 'echo $MINE'
await_state "$JOB" COMPLETED
expect "given! appended" "$(xargs <out)"
expect "high 00:07:00 50M -10 gres/gpu:2;nil;n[1-4];nil;first" "$(job_values Partition TimeLimit MinMemoryCPU Nice Comment)"
expect_part 'filter="nice=2147483638 min_mem_per_cpu=50 time_limit=7 gres=gres/gpu:2 partition=high comment script environment"' "$(muster audit)"
expect_refusal alice "Invalid --nice value" --nice=-5
expect_refusal alice "Invalid qos specification" -J 2066
expect_refusal alice "Operation not permitted" -J 1
expect_refusal alice "Invalid partition name specified" -p nowhere
expect "sbatch: error: hello alice" "$(head -1 <<<"$ERR")"

# slurm.jobs has the newest job at once.
submit alice -H -d "afterany:$(new_job alice -H --wrap true)"
noted >/dev/null
must as alice srun -Q true
must as alice sbatch -H -n1 : -n2 --wrap true
expect "sbatch: 0: hello alice / sbatch: 1: hello alice" "$(one_line <<<"$ERR")"
must as alice sbatch --test-only --wrap true
echo '@yearly true' >yearly
must as alice scrontab yearly
must_api alice POST job/submit "$(job true 'hold: true')"
expect "hello alice []" "$(got .job_submit_user_msg) $(got .warnings)"
expect "$NO false false,0 true false,1 true false,$NO true false,$NO true true,$NO true false" "$(cut -d' ' -f8- "$RECORDS/notes" | paste -sd,)"

# Another leader gives the first answer, although the filter now refuses all.
must_api alice POST job/submit "$(job true 'hold: true')" -H 'Idempotency-Key: once'
FIRST=$(got '[.job_id, .job_submit_user_msg]')
submit_filter <<<'function slurm_job_submit() slurm.log_user("\27[31mclosed") return slurm.ESLURM_ACCESS_DENIED end'
kill_leader
must_api alice POST job/submit "$(job true 'hold: true')" -H 'Idempotency-Key: once'
expect "$FIRST" "$(got '[.job_id, .job_submit_user_msg]')"
api alice POST job/submit "$(job true)"
expect_error 422 2002
expect_part closed "$(got '.errors[0].source')"
expect_part $'\e[31mclosed' "$(batch alice 2>&1)" "a filter's message keeps its colour"

# Flags and resources have Slurm's numbers, and a frequency of the filter reaches the job's steps.
must scontrol create reservation ReservationName=r Start=now+1day Duration=1 Nodes=n1 Users=root Flags=MAINT,WEEKLY
submit_filter <<'END'
function slurm_job_submit(j, parts) j.cpu_freq_max, j.comment = 2000000, parts.main.flags .. ',' .. slurm.reservations.r.flags end
function slurm_job_modify(change, job) change.admin_comment = job.tres_req_str:match('^1=%d+,2=%d+,4=%d+') end
END
submit alice -H -n2 --mem=1G -o "$WORK/frequency" --wrap 'echo $SLURM_CPU_FREQ_REQ'
must as alice scontrol release "$JOB"
expect "1,32785 1=2,2=1024,4=1" "$(job_values Comment AdminComment)"
await 20 2000000 cat frequency
must scontrol delete ReservationName=r

# Only the leader counts for `throttle`.
unset SCENARIO_KILL_LEADER
use_plugins() { sed -i "s/^JobSubmitPlugins=.*/JobSubmitPlugins=$1/" "$SLURM_CONF" && must scontrol reconfigure; }
use_plugins require_timelimit,all_partitions
expect_refusal alice "Time limit specification required, but not provided"
expect_refusal root "Requested time limit is invalid (missing or exceeds some limit)" -t UNLIMITED
submit alice -H -t1
expect high,main,staff "$(job_values Partition | tr , '\n' | sort | paste -sd,)"
must scontrol release "$JOB"
await_state "$JOB" RUNNING
expect_match 'main|high' "$(job_values Partition)"
use_plugins partition,throttle
submit bob -H
expect staff "$(job_values Partition)"
submit root -H --mem=600
expect main "$(job_values Partition)"
run batch bob -H
expect "1 sbatch: error: Reached jobs per hour limit" "$RC $(head -1 <<<"$ERR")"

# The script of another job, and the associations of a reservation.
submit_filter <<'END'
function slurm_job_submit(j)
  if j.comment then slurm.log_user('%s %s', slurm.jobs[j.comment].script:match('echo %a+'), slurm.reservations.hers.assoc_list) end
end
function slurm_job_modify(_, job) note(job.script:sub(1, 2)) end
END
use_plugins lua
add_reservation hers StartTime=now+9days Duration=5 Nodes=n1 Users=alice Accounts=physics
submit alice -H --comment="$(new_job alice -H --wrap 'echo other')"
expect "sbatch: echo other ,$(sacctmgr -nP show assoc user=alice account=physics format=id)," "$ERR"
must as alice scontrol update job="$JOB" comment=x
expect_part '#!' "$(noted)" "the script of a job that is changed"

# A filter's message lends the user no rights.
submit_filter <<<"function slurm_job_modify() slurm.log_user('seen') end"
submit alice -t5
await_state "$JOB" RUNNING
run as alice scontrol update job="$JOB" timelimit+=5
expect "1 5:00" "$RC $(queued "$JOB" %l)" "more time for a running job"

# Without enable_expedited_requeue, only a user who asks for it is refused.
submit_filter <<<"function slurm_job_submit(j) j.bitflags = j.bitflags | slurm.EXPEDITED_REQUEUE end"
submit alice -H
expect_refusal alice "Requested operation not supported on this system" --requeue=expedite
