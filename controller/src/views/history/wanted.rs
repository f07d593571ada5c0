//! The filters of a request that a stored record decides.

use muster_model::cluster::Job;
use muster_proto::wire::ListHistory;

use crate::views::target::means;

pub(super) fn is_wanted(request: &ListHistory, job: &Job) -> bool {
    let (row, spec) = (&job.row, job.spec());
    let in_time =
        (row.end_ms == 0 || row.end_ms >= request.start_ms) && (request.end_ms == 0 || row.submit_ms <= request.end_ms);
    let partitions = &request.partitions;
    let was_never_eligible = row.eligible_ms == 0 && row.attempts.is_empty() && row.restarts == 0;
    in_time
        && !(request.only_eligible && was_never_eligible)
        && (request.targets.is_empty() || request.targets.iter().any(|target| means(target, row)))
        && (request.users.is_empty() || request.users.contains(&spec.identity.uid))
        && (request.accounts.is_empty() || request.accounts.contains(&spec.policy.account))
        && (partitions.is_empty()
            || spec.policy.partitions.split(',').any(|name| partitions.iter().any(|it| it == name)))
        && (request.names.is_empty() || request.names.contains(&spec.name))
        && (request.states.is_empty() || request.states.contains(&row.state))
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Identity, JobRow, JobSpec, JobTarget, Policy, Request};

    use super::*;

    fn job(job_id: u32, submit_ms: u64, end_ms: u64) -> Job {
        let request = Request::default();
        let spec = JobSpec {
            request,
            identity: Identity { uid: 1001, ..Identity::default() },
            policy: Policy { partitions: "a,b".into(), ..Policy::default() },
            ..JobSpec::default()
        };
        let spec = Some(Box::new(spec));
        Job::of(JobRow { job_id, submit_ms, end_ms, spec, ..JobRow::default() }).unwrap()
    }

    #[test]
    fn a_job_is_listed_if_its_life_overlaps_the_requested_time() {
        let request = ListHistory { start_ms: 100, end_ms: 200, ..ListHistory::default() };
        assert!(is_wanted(&request, &job(1, 50, 0)));
        assert!(is_wanted(&request, &job(1, 50, 100)));
        assert!(!is_wanted(&request, &job(1, 50, 99)));
        assert!(!is_wanted(&request, &job(1, 201, 0)));
    }

    #[test]
    fn a_job_that_was_never_eligible_is_left_out_on_request() {
        let (request, mut job) = (ListHistory { only_eligible: true, ..ListHistory::default() }, job(1, 50, 0));
        assert!(!is_wanted(&request, &job) && is_wanted(&ListHistory::default(), &job));
        job.row.eligible_ms = 60;
        assert!(is_wanted(&request, &job));
    }

    #[test]
    fn all_filters_must_match() {
        let request = ListHistory { users: vec![1001], partitions: vec!["b".into()], ..ListHistory::default() };
        assert!(is_wanted(&request, &job(1, 1, 0)));
        let other = ListHistory { users: vec![1002], ..request };
        assert!(!is_wanted(&other, &job(1, 1, 0)));
        let target = JobTarget { job_id: 7, ..JobTarget::default() };
        let named = ListHistory { targets: vec![target], ..ListHistory::default() };
        assert!(is_wanted(&named, &job(7, 1, 0)) && !is_wanted(&named, &job(8, 1, 0)));
    }
}
