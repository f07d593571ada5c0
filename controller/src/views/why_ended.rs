//! `muster why`: how a job has ended, as far as its record tells.

use muster_dialect::exit_code::ExitCode;
use muster_dialect::signal;
use muster_dialect::state::{JobState, Reason};
use muster_fields::records;
use muster_model::cluster::{Cluster, Job};
use muster_proto::wire::JobInfo;

use super::allocation::allocations;

/// The status of a job whose node could not open its standard files. Slurm shows it as `0:53`.
const OPEN_FAILED: ExitCode = ExitCode { code: 0, signal: 53 };

/// One sentence or two. `None` if the job has not ended, or has ended well.
pub(super) fn cause_of_end(cluster: &Cluster, job: &Job) -> Option<String> {
    let attempt = job.shown_attempt();
    let first_node = attempt.and_then(|attempt| cluster.nodes.get(allocations(attempt).next()?.node));
    end_text(job, first_node.map_or("", |node| node.name()))
}

/// `node` is the job's first node. It is empty if the job had none, or the node was deleted.
fn end_text(job: &Job, node: &str) -> Option<String> {
    let exit = ExitCode::from_wait_status(job.row.exit_status.cast_signed());
    let text = match job.state() {
        JobState::Failed if job.reason() == Reason::JobLaunchFailure && exit == OPEN_FAILED => {
            unopened_files(job, node)
        }
        JobState::Failed if job.reason() == Reason::JobLaunchFailure => {
            "It could not be started, for example because a prolog failed. The logs of its nodes have the cause."
                .to_owned()
        }
        JobState::Failed if exit.signal != 0 => {
            format!("It was ended by signal {} ({}).", exit.signal, signal::describe(exit.signal))
        }
        JobState::Failed if exit.code != 0 => format!("It ended with exit code {}. See its output.", exit.code),
        JobState::OutOfMemory => {
            "It used more memory than it was given. Request more, for example with --mem.".to_owned()
        }
        JobState::Timeout if job.reason() == Reason::TimeLimit => {
            "It reached its time limit. Request more time with --time.".to_owned()
        }
        JobState::NodeFail => match job.newest_attempt().map_or("", |attempt| &attempt.failed_node) {
            "" => "One of its nodes failed. Submit it again.".to_owned(),
            node => format!("Its node {node} failed. Submit it again."),
        },
        JobState::Preempted => "It was preempted, because another job needed its resources.".to_owned(),
        JobState::Deadline => "It could not finish before its --deadline.".to_owned(),
        JobState::Cancelled if job.row.cancelled_by_set => format!("It was cancelled by {}.", canceller(job)),
        state if state.is_finished() && job.reason() != Reason::None => {
            format!("Its record gives the reason {}.", job.reason())
        }
        _ => return None,
    };
    Some(text)
}

/// The record does not say which of the files it was.
fn unopened_files(job: &Job, node: &str) -> String {
    let info = JobInfo { row: Some(job.whole_row()), batch_host: node.to_owned(), ..JobInfo::default() };
    let files = records::Job::new(info, 0, &Default::default()).opened_files();
    let node = if node.is_empty() { "its first node" } else { node };
    let problem = match &files[..] {
        [] => format!("One of its input or output files could not be opened on {node}"),
        [output] => format!("Its output file {output} could not be opened on {node}"),
        _ => format!("One of its files could not be opened on {node}: {}", files.join(", ")),
    };
    format!("{problem}. Check that the directory exists there, and that {} has access.", job.spec().identity.user_name)
}

fn canceller(job: &Job) -> String {
    let owner = &job.spec().identity;
    match job.row.cancelled_by {
        uid if uid == owner.uid => owner.user_name.clone(),
        0 => "root".to_owned(),
        uid => format!("the user with uid {uid}"),
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{JobKind, JobRow, JobSpec};

    use super::*;

    fn text(state: JobState, reason: Reason, exit_status: u32, change: fn(&mut JobSpec)) -> Option<String> {
        let mut spec = JobSpec { kind: JobKind::Batch.into(), ..JobSpec::default() };
        spec.identity.user_name = "alice".to_owned();
        spec.exec.work_dir = "/home/alice".to_owned();
        change(&mut spec);
        let row = JobRow {
            job_id: 8,
            spec: Some(spec.into()),
            state: state.code(),
            reason: reason.code().into(),
            exit_status,
            ..JobRow::default()
        };
        end_text(&Job::of(row).unwrap(), "n1")
    }

    #[test]
    fn a_failed_job_has_its_exit_code_or_its_signal() {
        let failed = |status| text(JobState::Failed, Reason::NonZeroExitCode, status, |_| {}).unwrap();
        assert_eq!(failed(7 << 8), "It ended with exit code 7. See its output.");
        assert_eq!(failed(11), "It was ended by signal 11 (Segmentation fault).");
        assert!(failed(53).starts_with("It was ended by signal 53"), "only a failed launch means a file");
    }

    #[test]
    fn a_failed_launch_names_the_files_that_may_be_the_cause() {
        let failed = |status, change: fn(&mut JobSpec)| {
            text(JobState::Failed, Reason::JobLaunchFailure, status, change).unwrap()
        };
        assert_eq!(
            failed(53, |_| {}),
            "Its output file /home/alice/slurm-8.out could not be opened on n1. \
             Check that the directory exists there, and that alice has access."
        );
        let both = failed(53, |spec| spec.exec.std_err = "/logs/%j.err".to_owned());
        assert!(both.starts_with("One of its files could not be opened on n1: /home/alice/slurm-8.out, /logs/8.err."));
        assert!(failed(1 << 8, |_| {}).starts_with("It could not be started"));
    }

    #[test]
    fn a_job_that_waits_runs_or_has_completed_has_no_cause() {
        assert_eq!(text(JobState::Pending, Reason::Resources, 0, |_| {}), None);
        assert_eq!(text(JobState::Running, Reason::None, 0, |_| {}), None);
        assert_eq!(text(JobState::Completed, Reason::None, 0, |_| {}), None);
    }
}
