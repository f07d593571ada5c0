//! As the site's script sees it: a job runs between its stage-in and its stage-out, each buffer is torn down in the end, and the
//! pool is never over-committed.

use std::collections::BTreeSet;

use super::FinalState;
use crate::oracle::site::{BUFFERED, Call, POOL_BUFFERS};
use crate::oracle::{Run, Seen};

const TEARDOWN: &str = "slurm_bb_job_teardown";

pub(super) fn check(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let mut found = check_pool(&seen.site.calls);
    let runs = seen.runs.iter().filter_map(|run| Some((run, states.first()?.jobs.get(&run.sluid)?)));
    for (run, job) in runs.filter(|(_, job)| job.name.starts_with(BUFFERED)) {
        let calls = Vec::from_iter(seen.site.calls.iter().filter(|call| call.job_id == Some(job.job_id)));
        found.extend(check_run(run, &calls).map(|how| format!("attempt {} of {} ran {how}", run.attempt, job.name)));
    }
    found
}

fn check_pool(calls: &[Call]) -> Vec<String> {
    let (mut found, mut buffers) = (Vec::new(), BTreeSet::new());
    for (call, job_id) in calls.iter().filter_map(|call| Some((call, call.job_id?))) {
        if call.program == TEARDOWN {
            buffers.remove(&job_id);
        } else if call.program == "slurm_bb_setup" && buffers.insert(job_id) && buffers.len() > POOL_BUFFERS {
            found.push(format!("at {} ms the pool has the buffers of the jobs {buffers:?}", call.ended_ms));
        }
    }
    found.extend(buffers.iter().map(|job_id| format!("the buffer of job {job_id} was not torn down")));
    found
}

fn check_run(run: &Run, calls: &[&Call]) -> Option<&'static str> {
    let (before, after) = calls.split_at(calls.partition_point(|call| call.ended_ms <= run.began_ms));
    let is_of_buffer = |call: &&&Call| call.program != TEARDOWN;
    let had = |function: &str| before.iter().rev().take_while(is_of_buffer).any(|call| call.program == function);
    if !["slurm_bb_data_in", "slurm_bb_test_data_in", "slurm_bb_pre_run"].into_iter().all(had) {
        return Some("before its stage-in");
    }
    let copied = after.iter().take_while(is_of_buffer).find(|call| call.program == "slurm_bb_data_out");
    let is_saved = copied.zip(run.over_ms).is_some_and(|(call, over_ms)| over_ms <= call.ended_ms);
    (!is_saved).then_some("without a stage-out after it")
}
