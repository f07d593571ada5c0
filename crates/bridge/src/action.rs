//! The next step for a job, from its state and that of its pods.

use crate::muster::{ExternalJob, JobRecord};
use crate::pod::Pod;

#[derive(Debug, PartialEq, Eq)]
pub enum Action {
    None,
    /// Keep the excluded nodes and the pods' conditions up to date.
    Wait,
    Bind,
    Cancel,
    DeletePods,
    /// With this exit code.
    Release(u8),
}

/// Whether a job has ended without a fault of its pods, and without the wish of a person or a limit.
pub fn is_disrupted(job: &ExternalJob, record: &JobRecord) -> bool {
    record.is_withdrawn || ["PREEMPTED", "NODE_FAIL", "BOOT_FAIL"].into_iter().any(|word| job.has_state(word))
}

/// `pods`: those of the record that still exist.
pub fn next(job: &ExternalJob, record: &JobRecord, pods: &[&Pod]) -> Action {
    let has = |word: &str| job.has_state(word);
    let has_ended = !["PENDING", "RUNNING", "SUSPENDED"].into_iter().any(has);
    let is_whole = pods.len() == record.pod_uids.len() && !pods.iter().any(|pod| pod.is_being_deleted());
    let (are_over, are_bound) = (pods.iter().all(|pod| pod.is_over()), pods.iter().all(|pod| pod.is_bound()));
    match () {
        () if has_ended && !are_over => Action::DeletePods,
        () if has("COMPLETING") && are_over => Action::Release(0),
        () if has_ended => Action::None,
        () if record.is_withdrawn => Action::Cancel,
        () if !is_whole && (are_over || !(are_bound || record.has_replacements)) => Action::Cancel,
        () if are_over => Action::Release(pods.iter().filter_map(|pod| pod.exit_code()).fold(0, u8::max)),
        () if job.state == ["RUNNING"] && are_bound => Action::None,
        () if job.state == ["RUNNING"] => Action::Bind,
        // A restore has taken the job back to before its start.
        () if pods.iter().any(|pod| pod.is_bound()) => Action::Cancel,
        () if has("PENDING") => Action::Wait,
        () => Action::None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// `phase` is Terminating for a running pod that is being deleted.
    fn pod(phase: &str) -> Pod {
        Pod::of(json!({
            "metadata": { "deletionTimestamp": (phase == "Terminating").then_some("2026-01-01T00:00:00Z") },
            "spec": { "nodeName": (phase != "Pending").then_some("n1") },
            "status": { "phase": phase.replace("Terminating", "Running") },
        }))
    }

    #[test]
    fn a_job_of_two_pods_starts_with_both_and_is_released_after_both() {
        for (state, phases, action) in [
            ("PENDING", "Pending Pending", Action::Wait),
            ("PENDING", "Pending", Action::Cancel),
            ("PENDING", "Running Running", Action::Cancel),
            ("RUNNING CONFIGURING", "Pending Pending", Action::None),
            ("RUNNING", "Succeeded Pending", Action::Bind),
            ("RUNNING", "Terminating Pending", Action::Cancel),
            ("RUNNING", "Running", Action::None),
            ("RUNNING", "Succeeded Unknown", Action::None),
            ("RUNNING", "Succeeded Failed", Action::Release(1)),
            ("RUNNING", "", Action::Cancel),
            ("TIMEOUT COMPLETING", "Failed Terminating", Action::DeletePods),
            ("PREEMPTED COMPLETING", "Pending", Action::DeletePods),
            ("TIMEOUT COMPLETING", "Failed", Action::Release(0)),
            ("CANCELLED", "Pending Pending", Action::DeletePods),
            ("COMPLETED", "Succeeded Succeeded", Action::None),
        ] {
            let job = ExternalJob { state: state.split(' ').map(Into::into).collect(), ..ExternalJob::default() };
            let pods: Vec<Pod> = phases.split_whitespace().map(pod).collect();
            let record = JobRecord { pod_uids: vec![String::new(); 2], ..JobRecord::default() };
            assert_eq!(next(&job, &record, &Vec::from_iter(&pods)), action, "{state}: {phases}");
        }
    }
}
