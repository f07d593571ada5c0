//! Burst buffers in `scontrol show burst` and `muster why`.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::burst_buffer::print_size;
use muster_dialect::conf::BufferConf;
use muster_dialect::date;
use muster_model::cluster::{Cluster, Job, STAGED_AHEAD_MAX};

use crate::context::ReplicaContext;
use crate::services::buffers::{BufferScript, Pool};

/// `only_uid`: the buffers of other users are private.
pub(crate) fn buffers(member: &ReplicaContext, conf: &BufferConf, pools: &[Pool], only_uid: Option<u32>) -> String {
    let (used, mut jobs) =
        member.local.read(|it| (it.jobs.used_space(), Vec::from_iter(it.jobs.buffers().map(|(job, _)| job.clone()))));
    jobs.retain(|job| only_uid.is_none_or(|uid| uid == job.spec().identity.uid));
    jobs.sort_by_key(|job| job.sluid());
    let mut text = "Name=lua DefaultPool=(null) Granularity=1 TotalSpace=0 FreeSpace=0 UsedSpace=0\n".to_owned();
    for (at, pool) in pools.iter().enumerate() {
        let (name, used) = (&pool.id, used.get(&pool.id).copied().unwrap_or(0));
        let [unit, all, free, used] =
            [pool.granularity(), pool.size(), pool.size().saturating_sub(used), used].map(print_size);
        text +=
            &format!("  PoolName[{at}]={name} Granularity={unit} TotalSpace={all} FreeSpace={free} UsedSpace={used}\n");
    }
    text + &settings(conf) + &if jobs.is_empty() { String::new() } else { allocated(&jobs) }
}

/// A sentence for each component whose buffer is not ready.
pub(super) fn causes(cluster: &Cluster, job: &Job) -> Vec<String> {
    let sentence = |job: &Arc<Job>| {
        let (request, function) = (job.spec().burst_buffer.as_ref()?, job.row.buffer_phase().function());
        let failure =
            job.row.buffer.as_ref().map(|it| &it.failure).filter(|it| !it.is_empty()).and(job.buffer_reason());
        let is_needed = job.is_startable() && !job.row.has_buffer();
        Some(match (failure, function) {
            (Some(why), Some(_)) => format!("{why}. The buffer is kept: \"scancel --hurry\" discards it."),
            (Some(why), None) => format!("{why}."),
            (None, None) if !is_needed => return None,
            _ if BufferScript::in_force(cluster).is_none() => "The configuration has no burst_buffer.lua.".to_owned(),
            (None, Some(function)) => format!("Its burst buffer waits for {function}."),
            _ if request.size == 0 => format!("At most {STAGED_AHEAD_MAX} waiting jobs of a user have a burst buffer."),
            _ => {
                format!("It needs {} of pool {}: see \"scontrol show burst\".", print_size(request.size), request.pool)
            }
        })
    };
    cluster.jobs.components(job).filter_map(sentence).collect()
}

fn settings(conf: &BufferConf) -> String {
    let BufferConf { poll_s, stage_in_s, stage_out_s, validate_s, other_s, .. } = conf;
    let flags = if conf.flags.is_empty() { "DisablePersistent".to_owned() } else { conf.flags.join(",") };
    let lists = [("AllowUsers", &conf.allow_users), ("DenyUsers", &conf.deny_users)];
    let users = lists.iter().filter(|(_, it)| !it.is_empty()).map(|(key, it)| format!("  {key}={}\n", it.join(",")));
    format!(
        "  Flags={flags}\n  PollInterval={poll_s}\n  StageInTimeout={stage_in_s} StageOutTimeout={stage_out_s} \
         ValidateTimeout={validate_s} OtherTimeout={other_s}\n{}  GetSysState=(null)\n  GetSysStatus=(null)\n",
        String::from_iter(users)
    )
}

fn allocated(jobs: &[Arc<Job>]) -> String {
    let (mut text, mut by_user) = ("  Allocated Buffers:\n".to_owned(), BTreeMap::<String, u64>::new());
    let zone = muster_channel::time_zone();
    for (row, spec, buffer) in jobs.iter().filter_map(|it| Some((&it.row, it.spec(), it.row.buffer.as_ref()?))) {
        let id = row
            .array_task
            .map_or(row.job_id.to_string(), |task| format!("{}_{task}({})", row.array_job_id, row.job_id));
        let user = format!("UserID={}({})", spec.identity.user_name, spec.identity.uid);
        let (time, size) = (date::iso((buffer.created_ms / 1_000).cast_signed(), &zone), print_size(buffer.size));
        let pool = if spec.buffer_pool().is_empty() { "(null)" } else { spec.buffer_pool() };
        text += &format!("    JobID={id} CreateTime={time} Pool={pool} Size={size} State=allocated {user}\n");
        by_user.entry(user).and_modify(|sum| *sum = sum.saturating_add(buffer.size)).or_insert(buffer.size);
    }
    text += "  Per User Buffer Use:\n";
    text.extend(by_user.into_iter().map(|(user, size)| format!("    {user} Used={}\n", print_size(size))));
    text
}
