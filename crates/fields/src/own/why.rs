//! Why a job waits or has failed: the answer of the scheduler, joined with what the job's records say.

use muster_dialect::state::JobState;
use muster_proto::wire::fewer_gpus::Per;
use muster_proto::wire::{JobChange, JobWhy, Mention, mention::Kind};
use schemars::JsonSchema;
use serde::Serialize;

use super::job_records::{JobRecords, has_ended_badly};
use super::mentions::Mentions;
use super::why_ended;
use crate::interruption::stories;

/// Tasks of an array that an explanation names. It counts the others.
const NAMED_TASKS_MAX: usize = 10;

/// Why a job does not start and when it should, or how it has ended.
#[derive(Serialize, JsonSchema)]
pub struct Why {
    job_id: u32,
    state: String,
    /// One sentence for each cause.
    causes: Vec<String>,
    /// The times, nodes and jobs in `causes`.
    mentions: Vec<Mentioned>,
    /// Jobs before it in the queue.
    jobs_ahead: u64,
    /// Null: not known.
    start_ms: Option<u64>,
    /// True: resources are kept free for this start. False: it cannot be planned to start earlier.
    start_is_planned: bool,
    /// Changes with which it would start now, each with its command.
    would_start_now_with: Vec<String>,
    /// The same changes as values, in the same order.
    changes: Vec<Change>,
}

/// A value that a sentence contains as text.
#[derive(Serialize, JsonSchema)]
struct Mentioned {
    text: String,
    /// time; nodes, for a host list; or job, for a text that ends with a job id.
    kind: String,
    time_ms: Option<u64>,
}

/// An update of the job. Null means unchanged.
#[derive(Serialize, JsonSchema)]
struct Change {
    time_limit_minutes: Option<u32>,
    nodes: Option<u32>,
    tasks: Option<u32>,
    partition: Option<String>,
    /// This and the next two: all GRES of the job, of each node or of each task, with fewer GPUs.
    tres_per_job: Option<String>,
    tres_per_node: Option<String>,
    tres_per_task: Option<String>,
}

impl From<JobWhy> for Why {
    fn from(why: JobWhy) -> Self {
        Self {
            job_id: why.job_id,
            state: why.state,
            causes: why.causes,
            mentions: why.mentions.into_iter().map(Into::into).collect(),
            jobs_ahead: why.ahead,
            start_ms: (why.start_ms != 0).then_some(why.start_ms),
            start_is_planned: why.planned,
            would_start_now_with: why.remedies,
            changes: why.changes.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<Mention> for Mentioned {
    fn from(mention: Mention) -> Self {
        Self {
            kind: mention.kind().as_str_name().to_lowercase(),
            time_ms: (mention.kind() == Kind::Time).then_some(mention.time_ms),
            text: mention.text,
        }
    }
}

impl From<JobChange> for Change {
    fn from(change: JobChange) -> Self {
        let given = |number: u32| (number != 0).then_some(number);
        let gres = |per: Per| change.gpus.as_ref().filter(|it| it.per() == per).map(|it| it.list.clone());
        Self {
            tres_per_job: gres(Per::Job),
            tres_per_node: gres(Per::Node),
            tres_per_task: gres(Per::Task),
            time_limit_minutes: given(change.time_limit_minutes),
            nodes: given(change.nodes),
            tasks: given(change.tasks),
            partition: (!change.partition.is_empty()).then_some(change.partition),
        }
    }
}

/// `of_queue` is the cluster's answer, if the job is still in the queue. `canceller` is the name for [`JobRecords::canceller`].
pub fn explain(of_queue: Option<JobWhy>, records: &JobRecords, canceller: Option<&str>) -> JobWhy {
    // The cluster speaks of one record. That says nothing about an array whose tasks have all started.
    let is_waiting = records.members().iter().any(|job| job.status().base == JobState::Pending);
    let of_queue = of_queue.filter(|_| is_waiting || !records.is_group() || !records.is_array());
    let of_history = || JobWhy { causes: stories(&records.first().row), ..JobWhy::default() };
    let mut why = of_queue.unwrap_or_else(|| if records.is_group() { JobWhy::default() } else { of_history() });
    let mut mentions = Mentions(why.mentions);
    let of_end = if records.is_group() {
        of_group(records, canceller, &mut mentions)
    } else {
        why_ended::sentences(records.first(), canceller, &mut mentions)
    };
    // Why a job waits comes first.
    let at = if is_waiting { why.causes.len() } else { 0 };
    why.causes.splice(at..at, of_end);
    JobWhy { job_id: records.job_id(), state: records.state().to_owned(), mentions: mentions.0, ..why }
}

/// Writes each time of the sentences as `local` does, for a reader in another time zone than the controller.
pub fn with_local_times(mut why: JobWhy, local: impl Fn(u64) -> String) -> JobWhy {
    let mut times: Vec<&mut Mention> = why.mentions.iter_mut().filter(|it| it.kind() == Kind::Time).collect();
    // In two passes, because the new text of one time may be the old text of another.
    let mark = |at: usize| format!("\0{at}\0");
    for cause in &mut why.causes {
        for (at, time) in times.iter().enumerate() {
            *cause = cause.replace(&time.text, &mark(at));
        }
        for (at, time) in times.iter().enumerate() {
            *cause = cause.replace(&mark(at), &local(time.time_ms));
        }
    }
    for time in &mut times {
        time.text = local(time.time_ms);
    }
    why
}

fn of_group(records: &JobRecords, canceller: Option<&str>, mentions: &mut Mentions) -> Vec<String> {
    let (noun, title) = if records.is_array() { ("tasks", "Task") } else { ("components", "Component") };
    let counts = records.counts();
    let mut sentences = Vec::new();
    if counts.len() > 1 {
        let each: Vec<String> = counts.iter().map(|(state, count)| format!("{count} {state}")).collect();
        sentences.push(format!("Of its {} {noun}: {}.", counts.values().sum::<u64>(), each.join(", ")));
    }
    let bad: Vec<_> = records.members().iter().filter(|job| has_ended_badly(job)).collect();
    if bad.len() > 1 {
        let named: Vec<String> = bad.iter().take(NAMED_TASKS_MAX).map(|job| mentions.job(job.id())).collect();
        let more = if bad.len() > NAMED_TASKS_MAX { ", and more" } else { "" };
        sentences.push(format!("These did not complete: {}{more}.", named.join(", ")));
    }
    if let Some(job) = records.first_bad_end() {
        let end = why_ended::sentences(job, canceller, mentions).join(" ");
        let order = if bad.len() > 1 { "was the first that did not complete" } else { "did not complete" };
        sentences.insert(0, format!("{title} {} {order}. {end}", mentions.job(job.id())));
    }
    sentences
}

#[cfg(test)]
mod tests {
    use super::super::testing::{records, task};
    use super::*;

    #[test]
    fn an_array_names_its_failed_tasks_and_explains_the_first() {
        let mut tasks: Vec<_> = (1..=4).map(|index| task(index, JobState::Completed)).collect();
        for (at, end_ms) in [(1, 9_000), (2, 5_000)] {
            tasks[at].row.state = JobState::Failed.code();
            tasks[at].row.exit_status = 1 << 8;
            tasks[at].row.end_ms = end_ms;
        }
        let of_last_task = JobWhy { state: "COMPLETED".to_owned(), ..JobWhy::default() };
        let why = explain(Some(of_last_task), &records(tasks), None);
        assert_eq!((why.job_id, &why.state[..]), (8, "FAILED"));
        let expected = [
            "Task 8_3 was the first that did not complete. It ended with exit code 1. See its output in /home/alice/slurm-8_3.out.",
            "Of its 4 tasks: 2 COMPLETED, 2 FAILED.",
            "These did not complete: 8_2, 8_3.",
        ];
        assert_eq!(why.causes, expected);
    }

    #[test]
    fn each_time_is_written_in_the_zone_of_the_reader() {
        let mut mentions = Mentions::default();
        let sentence =
            format!("From {} until {}.", mentions.time(1, "1h".to_owned()), mentions.time(2, "2h".to_owned()));
        let why = JobWhy { causes: vec![sentence], mentions: mentions.0, ..JobWhy::default() };
        assert_eq!(with_local_times(why, |ms| format!("{}h", ms + 1)).causes, ["From 2h until 3h."]);
    }
}
