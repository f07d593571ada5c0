//! sacct's lines: a job's run, and each of its steps.

use std::borrow::Cow;
use std::sync::{Arc, LazyLock};

use muster_dialect::hostlist;
use muster_dialect::state::JobState;
use muster_dialect::step::StepId;
use muster_proto::durable::{EndCause, StepProgress, StepRecord, StepSpec, StepState, Usage};
use muster_proto::wire::StepInfo;

use super::job::{Job, has_begun};
use super::measured::Measurements;
use crate::field::Record;
use crate::key::Key;
use crate::value::{Value, made};

/// A job or one of its steps.
#[derive(Debug, Clone)]
pub struct Run {
    pub(crate) job: Arc<Job>,
    /// `None`: this is the job's own line.
    pub(crate) step: Option<RunStep>,
}

/// A step of a run. Its record is large, and stays in the job.
#[derive(Debug, Clone)]
pub struct RunStep {
    job: Arc<Job>,
    /// Its position among the job's steps.
    at: usize,
    pub(crate) nodes: Vec<String>,
}

/// Where a field gets its value for a job and for a step; `None`: it is empty there.
#[derive(Clone, Copy)]
pub struct Take {
    pub job: Option<fn(&Job) -> Value<'_>>,
    pub step: Option<fn(&Run, &RunStep) -> Value<'static>>,
    pub(crate) width: usize,
    pub(crate) right: bool,
    /// Its place in the JSON of a step.
    pub(crate) step_json: Option<Key>,
}

impl Record for Run {
    type Take = Take;

    fn value(&self, take: Take) -> Value<'_> {
        let value = match &self.step {
            None => take.job.map(|value| value(&self.job)),
            Some(step) => take.step.map(|value| value(self, step)),
        };
        value.unwrap_or(Value::Text("".into()))
    }
}

impl Run {
    /// The lines of a job: its own, then batch, extern and interactive, then the numbered steps. `steps` chooses among
    /// them.
    pub fn lines(job: Job, own: bool, steps: impl Fn(u32) -> bool) -> Vec<Self> {
        let job = Arc::new(job);
        let number = |at: usize| Some(job.info.steps[at].step.as_ref()?.spec.as_ref()?.step_id);
        let shown = (0..job.info.steps.len()).filter(|at| number(*at).is_some_and(&steps));
        let mut steps: Vec<RunStep> = shown.map(|at| RunStep::new(&job, at)).collect();
        steps.sort_by_key(RunStep::order);
        let own = own.then(|| Self { job: job.clone(), step: None });
        own.into_iter().chain(steps.into_iter().map(|step| Self { job: job.clone(), step: Some(step) })).collect()
    }

    /// From its start to its end, or until now, without suspensions; seconds.
    pub(crate) fn elapsed_s(&self, step: &RunStep) -> u64 {
        between_s(&self.job, step.progress().start_ms + self.suspended_ms(step), step.progress().end_ms)
    }

    pub(crate) fn suspended_ms(&self, step: &RunStep) -> u64 {
        if step.progress().start_ms == 0 {
            0
        } else {
            step.progress().suspended_until(self.job.attempt(), self.job.now_ms)
        }
    }
}

impl RunStep {
    fn new(job: &Arc<Job>, at: usize) -> Self {
        Self { job: job.clone(), at, nodes: hostlist::parse(&job.info.steps[at].nodes).unwrap_or_default() }
    }

    pub(crate) fn info(&self) -> &StepInfo {
        &self.job.info.steps[self.at]
    }

    fn record(&self) -> &StepRecord {
        self.info().step.as_ref().expect("only a step with a spec gets a line")
    }

    pub(crate) fn spec(&self) -> &StepSpec {
        self.record().spec.as_ref().expect("only a step with a spec gets a line")
    }

    pub(crate) fn progress(&self) -> &StepProgress {
        static NONE: LazyLock<StepProgress> = LazyLock::new(StepProgress::default);
        self.record().progress.as_ref().unwrap_or_else(|| &NONE)
    }

    pub(crate) fn usage(&self) -> &Usage {
        &self.progress().usage
    }

    pub(crate) fn mem_mib(&self) -> u64 {
        self.record().nodes.iter().map(|node| node.mem_mib).sum()
    }

    pub(crate) fn id(&self) -> StepId {
        StepId(self.spec().step_id)
    }

    pub(crate) fn measured(&self) -> Measurements<'_> {
        Measurements { measures: &self.usage().measures, nodes: &self.nodes }
    }

    fn order(&self) -> (bool, u32) {
        let id = self.id();
        (id.is_normal(), if id.is_normal() { id.0 } else { u32::MAX - id.0 })
    }

    pub(crate) fn node_list(&self) -> Value<'static> {
        made(hostlist::fold(&self.nodes))
    }

    pub(crate) fn state(&self) -> &'static str {
        let status = self.progress().wait_status;
        match (self.progress().state(), self.progress().cause()) {
            (StepState::Pending, _) => "PENDING",
            (StepState::Running | StepState::Completing, _) => "RUNNING",
            (StepState::Ended, EndCause::OutOfMemory) => "OUT_OF_MEMORY",
            (StepState::Ended, EndCause::NodeFail) => "NODE_FAIL",
            (StepState::Ended, EndCause::Timeout) if self.id().is_normal() => "TIMEOUT",
            (StepState::Ended, _) if status & 0x7f != 0 => "CANCELLED",
            (StepState::Ended, _) if status != 0 => "FAILED",
            (StepState::Ended, _) => "COMPLETED",
        }
    }
}

/// Seconds from one instant to another, which is now where it is not known.
fn between_s(job: &Job, start_ms: u64, end_ms: u64) -> u64 {
    let end_ms = if end_ms == 0 { job.now_ms } else { end_ms };
    if start_ms == 0 { 0 } else { (end_ms / 1000).saturating_sub(start_ms / 1000) }
}

impl Job {
    /// Leaves only what was between two times; `end_ms` 0: now.
    pub fn truncate(&mut self, start_ms: u64, end_ms: u64) {
        let now_ms = self.now_ms;
        let end_ms = if end_ms == 0 { now_ms } else { end_ms.min(now_ms) };
        let cut = |start: &mut u64, end: &mut u64| {
            if *start != 0 {
                *start = (*start).max(start_ms).min(end_ms);
            }
            *end = match *end {
                0 if end_ms == now_ms => 0,
                0 => end_ms,
                end => end.min(end_ms),
            };
        };
        let has_run = has_begun(&self.row);
        if let Some(attempt) = self.row.attempts.last_mut() {
            // What is known of its suspensions may depend on its times, which change now.
            attempt.pauses = attempt.ended_pauses().to_vec();
            let has_run = has_run && attempt.start_ms != 0;
            if attempt.start_ms == 0 {
                attempt.start_ms = attempt.placed_ms.max(self.row.end_ms);
            }
            cut(&mut attempt.start_ms, &mut self.row.end_ms);
            let ends_ms = [attempt.end_ms, self.row.end_ms].into_iter().filter(|ms| *ms != 0);
            let time_ms = attempt.start_ms..ends_ms.fold(end_ms, u64::min);
            self.info.run_ms = if has_run { attempt.running_s(time_ms.clone()) * 1_000 } else { 0 };
            for step in self.info.steps.iter_mut().filter_map(|info| info.step.as_mut()?.progress.as_mut()) {
                let whole_ms = (step.start_ms, step.end_ms);
                let mut suspended_ms = step.suspended_until(Some(attempt), now_ms);
                cut(&mut step.start_ms, &mut step.end_ms);
                if (step.start_ms, step.end_ms) != whole_ms {
                    let until_ms = if step.end_ms == 0 { end_ms } else { step.end_ms };
                    suspended_ms = suspended_ms.min(attempt.suspended_s(step.start_ms..until_ms) * 1_000);
                }
                (step.suspended_at_start_ms, step.suspended_at_end_ms) = (0, Some(suspended_ms));
            }
            (attempt.suspended_ms, attempt.suspended_since_ms) = (attempt.suspended_s(time_ms) * 1_000, 0);
        }
    }

    /// Whether the record is of an earlier size of its run.
    pub(crate) fn is_resized(&self) -> bool {
        has_begun(&self.row) && self.attempt().is_some_and(|attempt| attempt.is_resized)
    }

    /// As in Slurm, the signal with which the cluster ended a job is shown only for its steps.
    pub(crate) fn run_exit_status(&self) -> u32 {
        match self.attempt().map(|it| it.cause()) {
            Some(EndCause::Preempted | EndCause::Timeout | EndCause::Cancelled) => 0,
            _ => self.row.exit_status,
        }
    }

    /// When the run began; 0: it did not.
    pub fn run_start_ms(&self) -> u64 {
        if has_begun(&self.row) { self.start_ms() } else { 0 }
    }

    /// How long it waited after it could have started.
    pub(crate) fn planned_s(&self) -> u64 {
        let start_ms = self.run_start_ms();
        between_s(self, self.eligible_ms(), if start_ms == 0 { self.row.end_ms } else { start_ms })
    }

    /// Why the job waited, if it ended without a run. As in Slurm, accounting has no reason of a job that still waits.
    pub fn run_reason(&self) -> Cow<'_, str> {
        if has_begun(&self.row) || self.is_pending() { "None".into() } else { self.reason() }
    }

    /// The processors that it was given.
    pub(crate) fn run_cpus(&self) -> u32 {
        if has_begun(&self.row) { self.info.num_cpus } else { 0 }
    }

    /// `CANCELLED by 1000` names the user. Accounting has no COMPLETING, so such a job shows only its base state.
    pub(crate) fn run_state(&self) -> Value<'static> {
        match self.status().base {
            _ if self.is_resized() => Value::Text("RESIZING".into()),
            _ if self.is_requeued_run() => Value::Text("REQUEUED".into()),
            JobState::Cancelled if self.row.cancelled_by_set => made(format!("CANCELLED by {}", self.row.cancelled_by)),
            base => Value::Text(base.long().into()),
        }
    }

    /// Whether the record is of a run that has ended, after which the job waits again.
    pub(crate) fn is_requeued_run(&self) -> bool {
        self.is_pending() && self.row.requeue_pending && has_begun(&self.row)
    }

    /// All that the steps used.
    pub(crate) fn usage(&self) -> Usage {
        let parts = self.info.steps.iter().filter_map(|info| Some(&info.step.as_ref()?.progress.as_ref()?.usage));
        parts.fold(Usage::default(), |all, part| Usage {
            user_us: all.user_us + part.user_us,
            system_us: all.system_us + part.system_us,
            ..all
        })
    }
}
