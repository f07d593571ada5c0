//! How a job has ended, and what to do next, in sentences.

use muster_dialect::exit_code::ExitCode;
use muster_dialect::memory::print_mib;
use muster_dialect::signal;
use muster_dialect::state::{JobState, Reason};
use muster_dialect::time::long;
use muster_proto::durable::{EndCause, FailedTask, FaultKind, MemoryLimit, StepProgress};

use super::advice::NextRun;
use super::measured::{Shortage, shortage};
use super::mentions::Mentions;
use crate::early_end;
use crate::records::{Job, Run, RunStep};

/// The status of a job whose node could not open its standard files. Slurm shows it as `0:53`.
const OPEN_FAILED: ExitCode = ExitCode { code: 0, signal: 53 };

/// The wait statuses of tasks that were ended from outside: SIGINT, SIGKILL and SIGTERM.
const ENDING_SIGNALS: [u32; 3] = [2, 9, 15];

/// Shells and srun report a signal as an exit code of this plus its number.
const SIGNAL_BASE: u8 = 128;
/// Linux has no signal with a higher number.
const LAST_SIGNAL: u8 = 64;

/// A node counts the time limit from the start of the script, which can be so much earlier than the recorded start.
const START_DELAY_MS: u64 = 5_000;

/// The cause comes first.
/// Empty if the job has not ended, or has ended well. `canceller` is the name of the user who has cancelled it.
pub(super) fn sentences(job: &Job, canceller: Option<&str>, mentions: &mut Mentions) -> Vec<String> {
    let runs = Run::lines(job.clone(), false, |_| true);
    let steps: Vec<&RunStep> = runs.iter().filter_map(|run| run.step.as_ref()).collect();
    let state = job.status().base;
    let mut of_step = None;
    if matches!(state, JobState::Failed | JobState::Completed) {
        of_step = first_failed_step(job, &steps, mentions);
    }
    let subject = if of_step.is_some() { "The job" } else { "It" };
    let of_job = launch_error(job, mentions).or_else(|| end(job, subject, canceller, mentions));
    let in_order = if has_hung(job) { [of_job, of_step] } else { [of_step, of_job] };
    in_order.into_iter().flatten().collect()
}

/// It also explains a job that waits again because it could not be launched.
fn launch_error(job: &Job, mentions: &mut Mentions) -> Option<String> {
    let attempt = job.attempt()?;
    // The job was cancelled later, while it waited again.
    if job.status().base == JobState::Cancelled && attempt.cause() != EndCause::Cancelled {
        return None;
    }
    let error = attempt.launch_error.as_deref()?;
    let next = if attempt.wait_status == OPEN_FAILED.to_wait_status().cast_unsigned() {
        check_access(job)
    } else {
        "If the cause is not in your job, tell an administrator.".to_owned()
    };
    let node = mentions.nodes(&error.node);
    Some(format!("It could not be started on {node}: {}. {next}", error.text.trim_end_matches('.')))
}

fn end(job: &Job, subject: &str, canceller: Option<&str>, mentions: &mut Mentions) -> Option<String> {
    let exit = ExitCode::from_wait_status(job.row.exit_status.cast_signed());
    let has_reason = |reason: Reason| job.row.reason == u32::from(reason.code());
    let text = match job.status().base {
        JobState::Failed if has_reason(Reason::JobLaunchFailure) && exit == OPEN_FAILED => {
            unopened_files(job, mentions)
        }
        JobState::Failed if has_reason(Reason::JobLaunchFailure) => {
            "It could not be started, for example because a prolog failed. The logs of its nodes have the cause."
                .to_owned()
        }
        JobState::Failed if has_hung(job) => {
            format!("It was ended because it made no progress within its --hang-timeout.{}", hint(job, exit))
        }
        JobState::Failed if !exit.is_success() => format!("{subject} {}.{}", how_it_ended(exit), hint(job, exit)),
        JobState::OutOfMemory => out_of_memory(job)?,
        JobState::Timeout if reached_own_limit(job) => {
            format!(
                "It reached its time limit of {}.{}",
                long(job.info.effective_time_limit_s.into()),
                request_more(job)
            )
        }
        JobState::NodeFail => match job.attempt().map_or("", |attempt| &attempt.failed_node) {
            "" => "One of its nodes failed. Submit it again.".to_owned(),
            node => format!("Its node {} failed. Submit it again.", mentions.nodes(node)),
        },
        JobState::BootFail => "One of its nodes did not boot. Submit it again.".to_owned(),
        JobState::Preempted => {
            "It was preempted, because another job needed its resources. With --requeue it would wait again.".to_owned()
        }
        JobState::Deadline => {
            "It could not finish before its --deadline. Submit it with a later one, or with a shorter --time."
                .to_owned()
        }
        JobState::Cancelled => cancelled(job, canceller),
        JobState::Timeout => job.attempt().and_then(early_end::sentences).unwrap_or_else(|| unrecorded_timeout(job)),
        JobState::Failed => format!("It has failed for the reason {}. Ask an administrator.", job.reason()),
        _ => return None,
    };
    Some(text)
}

/// TIMEOUT is also the state of a job that a budget, the end of its reservation or `InactiveLimit` has ended.
pub(super) fn reached_own_limit(job: &Job) -> bool {
    let limit_ms = u64::from(job.info.effective_time_limit_s) * 1_000;
    job.status().base == JobState::Timeout
        && !is_inactive(job)
        && job.attempt().is_none_or(|attempt| attempt.early_end.is_none())
        && job.info.run_ms + START_DELAY_MS >= limit_ms
}

fn is_inactive(job: &Job) -> bool {
    job.row.reason == u32::from(Reason::InactiveLimit.code())
}

/// Older and imported runs have no stored cause.
fn unrecorded_timeout(job: &Job) -> String {
    let cause = if is_inactive(job) {
        "because its salloc or srun was gone (InactiveLimit)"
    } else {
        "probably by a budget of its account or QOS, or with its reservation"
    };
    format!("It was ended before its own time limit, {cause}.")
}

fn has_hung(job: &Job) -> bool {
    let interruption = job.attempt().and_then(|attempt| attempt.interruption.as_deref());
    interruption.is_some_and(|it| it.kind() == FaultKind::Hang)
}

fn how_it_ended(exit: ExitCode) -> String {
    let named = |number: u8| format!("signal {number} ({})", signal::describe(number));
    if exit.signal != 0 {
        return format!("was ended by {}", named(exit.signal));
    }
    match exit.code.checked_sub(SIGNAL_BASE) {
        Some(number @ 1..=LAST_SIGNAL) => {
            format!("ended with exit code {}, which usually stands for {}", exit.code, named(number))
        }
        _ => format!("ended with exit code {}", exit.code),
    }
}

/// The shell has two exit codes of its own.
fn hint(job: &Job, exit: ExitCode) -> String {
    let of_shell = match exit.code {
        126 => " The shell uses it for a command that cannot be run.",
        127 => " The shell uses it for a command that was not found.",
        _ => "",
    };
    match job.error_path().or_else(|| job.output_path()) {
        Some(path) if path == "/dev/null" => {
            format!("{of_shell} Submit it with an --output other than /dev/null to see why.")
        }
        Some(path) => format!("{of_shell} See its output in {path}."),
        None => format!("{of_shell} See its output."),
    }
}

/// For records from before the node's own error was kept.
fn unopened_files(job: &Job, mentions: &mut Mentions) -> String {
    let node =
        if job.info.batch_host.is_empty() { "its first node".to_owned() } else { mentions.nodes(&job.info.batch_host) };
    let files = job.opened_files();
    let problem = match &files[..] {
        [] => format!("One of its input or output files could not be opened on {node}"),
        [output] => format!("Its output file {output} could not be opened on {node}"),
        _ => format!("One of its files could not be opened on {node}: {}", files.join(", ")),
    };
    format!("{problem}. {}", check_access(job))
}

fn check_access(job: &Job) -> String {
    format!("Check that the directory exists there, and that {} has access.", job.spec.identity.user_name)
}

/// A job is stopped at its limit, so its use until then does not tell how much it needs.
fn out_of_memory(job: &Job) -> Option<String> {
    let Shortage { step, limit, limit_mib, job_mib } = shortage(job)?;
    let who = step.map_or("It".to_owned(), |id| format!("Its step {id}"));
    let amount = print_mib(limit_mib);
    let of_job = if job_mib == 0 { String::new() } else { format!(" of the job's {}", print_mib(job_mib)) };
    let text = match limit {
        MemoryLimit::Node => format!(
            "{who} was killed because the node ran out of memory. The job had not reached a limit of its own. \
             Tell an administrator, and submit it again."
        ),
        MemoryLimit::Job => {
            format!("{who} ran out of memory: the job had {amount} on the node, and needed more.{}", request_more(job))
        }
        MemoryLimit::Step => format!(
            "{who} ran out of memory: the step had {amount}{of_job} on the node. \
             Give srun more memory with its own --mem."
        ),
        MemoryLimit::Unknown => format!(
            "{who} ran out of memory: the step had {amount}{of_job} on the node. \
             It is not recorded which limit was reached."
        ),
    };
    Some(text)
}

fn request_more(job: &Job) -> String {
    let next = NextRun::of(std::slice::from_ref(job));
    let mut text = String::new();
    if !next.advice.is_empty() {
        text = format!(" Request more, for example {}.", next.options());
    }
    for note in &next.advice_notes {
        text += &format!(" {note}");
    }
    text
}

fn cancelled(job: &Job, canceller: Option<&str>) -> String {
    if let Some(idle) = job.attempt().and_then(|it| it.idle_gpus.as_deref()).filter(|it| it.has_ended_job) {
        let idle = long(idle.idle_ms / 1_000);
        return format!(
            "It was cancelled by a rule of this site, because its GPUs had no load for {idle}. \
             Check that the program uses them, or submit it without GPUs."
        );
    }
    let owner = &job.spec.identity;
    match job.row.cancelled_by {
        _ if job.row.reason == u32::from(Reason::DependencyNeverSatisfied.code()) => {
            "It was cancelled, because a job that it depends on has not ended as required. See that job first."
                .to_owned()
        }
        _ if !job.row.cancelled_by_set && job.row.reason != 0 => {
            format!("It was cancelled for the reason {}.", job.reason())
        }
        _ if !job.row.cancelled_by_set => "It was cancelled by the cluster, and not by a user.".to_owned(),
        uid if uid == owner.uid => format!("It was cancelled by {}.", owner.user_name),
        0 => "It was cancelled by root. Ask an administrator for the reason.".to_owned(),
        uid => {
            let name = canceller.map_or_else(|| format!("the user with uid {uid}"), str::to_owned);
            format!("It was cancelled by {name}. Ask that user for the reason.")
        }
    }
}

/// A script often goes on after a step has failed, and then its own exit code says little.
fn first_failed_step(job: &Job, steps: &[&RunStep], mentions: &mut Mentions) -> Option<String> {
    let failed = steps.iter().filter(|step| step.id().is_normal() && step.progress().wait_status != 0);
    let failed = failed.filter(|step| has_failed_by_itself(step.progress()));
    let step = failed.min_by_key(|step| step.progress().end_ms)?;
    let exit = |status: u32| how_it_ended(ExitCode::from_wait_status(status.cast_signed()));
    if step.progress().cause() == EndCause::OutOfMemory {
        return out_of_memory(job);
    }
    let Some(task) = step.progress().first_failure.as_deref() else {
        return Some(format!("Its step {} {}.", step.id(), exit(step.progress().wait_status)));
    };
    let place =
        step.nodes.get(task.node as usize).map_or_else(String::new, |node| format!(" on {}", mentions.nodes(node)));
    Some(format!("In step {}, task {}{place} failed first: it {}.", step.id(), task.task, exit(task.wait_status)))
}

/// With `--kill-on-bad-exit`, srun cancels the step after its first task has failed.
fn has_failed_by_itself(step: &StepProgress) -> bool {
    let is_own = |task: &FailedTask| !ENDING_SIGNALS.contains(&task.wait_status);
    matches!(step.cause(), EndCause::Exited | EndCause::OutOfMemory)
        || step.first_failure.as_deref().is_some_and(is_own)
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::LaunchError;
    use muster_proto::wire::Advice;

    use super::super::testing::{add_step, ended};
    use super::*;

    fn text(state: JobState, change: impl FnOnce(&mut Job)) -> String {
        sentences(&ended(state, change), Some("bob"), &mut Mentions::default()).join(" ")
    }

    #[test]
    fn every_bad_end_has_a_sentence_and_no_other_state_has() {
        use JobState::{BootFail, Cancelled, Deadline, Failed, NodeFail, OutOfMemory, Preempted, Timeout};
        for state in [BootFail, Cancelled, Deadline, Failed, NodeFail, OutOfMemory, Preempted, Timeout] {
            assert!(text(state, |_| {}).ends_with('.'), "{state:?}");
        }
        for state in [JobState::Pending, JobState::Running, JobState::Completed] {
            assert_eq!(text(state, |_| {}), "");
        }
    }

    #[test]
    fn a_failed_job_names_its_exit_code_its_output_and_the_first_task() {
        let failed = text(JobState::Failed, |job| {
            job.row.exit_status = 143 << 8;
            let step = add_step(job, 1, 1);
            step.wait_status = 9;
            step.set_cause(EndCause::Exited);
            step.first_failure = Some(Box::new(FailedTask { task: 3, wait_status: 11, ..FailedTask::default() }));
        });
        let expected = "In step 0, task 3 on n1 failed first: it was ended by signal 11 (Segmentation fault). \
            The job ended with exit code 143, which usually stands for signal 15 (Terminated). \
            See its output in /home/alice/slurm-8.out.";
        assert_eq!(failed, expected);
    }

    #[test]
    fn an_exit_code_that_fits_no_signal_is_not_explained_as_one() {
        for code in [1, 128, 193, 255] {
            assert_eq!(how_it_ended(ExitCode { code, signal: 0 }), format!("ended with exit code {code}"));
        }
    }

    #[test]
    fn a_failed_launch_has_the_error_of_the_node_or_else_the_files() {
        let older = |job: &mut Job| {
            job.row.exit_status = 53;
            job.row.reason = Reason::JobLaunchFailure.code().into();
        };
        let access = "Check that the directory exists there, and that alice has access.";
        let unopened = format!("Its output file /home/alice/slurm-8.out could not be opened on n1. {access}");
        assert_eq!(text(JobState::Failed, older), unopened);
        let newer = text(JobState::Failed, |job| {
            older(job);
            let error =
                LaunchError { node: "n1".to_owned(), text: "Could not open stdout file /x: No space".to_owned() };
            job.row.attempts[0].wait_status = 53;
            job.row.attempts[0].launch_error = Some(Box::new(error));
        });
        assert_eq!(newer, format!("It could not be started on n1: Could not open stdout file /x: No space. {access}"));
    }

    #[test]
    fn a_limit_is_named_with_the_value_to_request() {
        let timeout = text(JobState::Timeout, |job| {
            job.row.reason = Reason::TimeLimit.code().into();
            job.info.run_ms = 3_600_000;
            job.info.advice =
                vec![Advice { option: "--time".to_owned(), value: "02:00:00".to_owned(), ..Advice::default() }];
        });
        assert_eq!(timeout, "It reached its time limit of 01:00:00. Request more, for example --time=02:00:00.");
        let memory = text(JobState::OutOfMemory, |job| _ = add_step(job, 1, 4_500));
        let expected = "It ran out of memory: the job had 4000M on the node, and needed more.";
        assert_eq!(memory, expected);
    }

    #[test]
    fn a_run_that_was_shorter_than_its_limit_has_not_reached_it() {
        let early = text(JobState::Timeout, |job| job.row.reason = Reason::TimeLimit.code().into());
        let cause = "probably by a budget of its account or QOS, or with its reservation";
        assert_eq!(early, format!("It was ended before its own time limit, {cause}."));
        let imported = text(JobState::Timeout, |job| job.info.run_ms = 3_620_000);
        assert_eq!(imported, "It reached its time limit of 01:00:00.");
    }

    #[test]
    fn a_cancelled_job_names_the_user() {
        let cancelled = text(JobState::Cancelled, |job| {
            job.row.cancelled_by_set = true;
            job.row.cancelled_by = 1_002;
        });
        assert_eq!(cancelled, "It was cancelled by bob. Ask that user for the reason.");
    }
}
