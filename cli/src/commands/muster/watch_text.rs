//! Changes as lines: for people, and as JSON objects for programs.

use std::sync::Arc;

use muster_dialect::exit_code::ExitCode;
use muster_dialect::printable::printable;
use muster_fields::records::{Job, Node, Step};
use muster_proto::durable::{StepProgress, StepState};
use muster_proto::wire::watched::Kind;
use muster_proto::wire::{JobInfo, NodeInfo, StepInfo, Watched};
use serde_json::{Value, json};

use crate::connect::local;

/// One line.
#[derive(Debug)]
pub(super) enum Line<'a> {
    /// Everything known before is void: what follows is all that there is.
    StateBegins,
    StateEnds {
        index: u64,
    },
    Job(When, &'a JobInfo),
    Step(When, &'a StepInfo),
    Node(When, &'a NodeInfo),
    /// A record that left memory; accounting still has it.
    Gone(When, u64),
    /// All changes up to here were sent.
    Mark {
        index: u64,
    },
}

/// Index (0: part of the full state) and cluster time.
#[derive(Clone, Copy, Debug)]
pub(super) struct When {
    index: u64,
    now_ms: u64,
}

/// The lines for `watched`, in the same order.
pub(super) fn lines(watched: &Watched) -> impl Iterator<Item = Line<'_>> {
    let when = When { index: watched.index, now_ms: watched.now_ms };
    let frame = match watched.kind() {
        Kind::StateBegins => Some(Line::StateBegins),
        Kind::StateEnds => Some(Line::StateEnds { index: watched.index }),
        Kind::Changes | Kind::State | Kind::Resume => None,
    };
    let jobs = watched.jobs.iter().map(move |job| Line::Job(when, job));
    let steps = watched.steps.iter().map(move |step| Line::Step(when, step));
    let nodes = watched.nodes.iter().map(move |node| Line::Node(when, node));
    let gone = watched.gone.iter().map(move |sluid| Line::Gone(when, *sluid));
    frame.into_iter().chain(jobs).chain(steps).chain(nodes).chain(gone)
}

impl Line<'_> {
    pub(super) fn json(&self) -> Value {
        match self {
            Self::StateBegins => json!({"event": "state_begins"}),
            Self::StateEnds { index } => json!({"event": "state_ends", "index": index}),
            Self::Job(when, job) => of_job(*when, job),
            Self::Step(when, step) => of_step(*when, step),
            Self::Node(when, node) => of_node(*when, node),
            Self::Gone(when, sluid) => {
                json!({"event": "gone", "index": when.index, "time_ms": when.now_ms, "sluid": sluid})
            }
            Self::Mark { index } => json!({"event": "mark", "index": index}),
        }
    }

    /// With its newline; nothing where people need no line.
    pub(super) fn text(&self) -> String {
        match self {
            Self::StateBegins => "-- the full state:\n".to_owned(),
            Self::StateEnds { index } => format!("-- up to {index}; changes follow\n"),
            Self::Mark { .. } => String::new(),
            Self::Gone(when, sluid) => format!("{} gone record {sluid}\n", when.text()),
            Self::Job(when, job) => format!("{} job {}\n", when.text(), printable(&job_text(job))),
            Self::Step(when, step) => {
                format!(
                    "{} step {} {} nodes={}\n",
                    when.text(),
                    Step::new((*step).clone(), "").id(),
                    step_state(step),
                    step.nodes
                )
            }
            Self::Node(when, node) => {
                let node = Node::new((*node).clone(), &Arc::default());
                let why = match node.row.reason.as_str() {
                    "" => String::new(),
                    why => format!(" reason={}", printable(why)),
                };
                format!("{} node {} {}{why}\n", when.text(), node.row.name, node.state())
            }
        }
    }
}

impl When {
    fn text(self) -> String {
        match self.index {
            0 => format!("- {}", local(self.now_ms)),
            index => format!("{index} {}", local(self.now_ms)),
        }
    }
}

fn job_text(job: &JobInfo) -> String {
    let job = Job::new(job.clone(), 0, &Arc::default());
    let (user, name, nodes) = (&job.spec.identity.user_name, &job.spec.name, &job.info.nodes);
    let place = if nodes.is_empty() { format!("reason={}", job.reason()) } else { format!("nodes={nodes}") };
    let exit = if job.row.end_ms == 0 { String::new() } else { format!(" exit={}", exit_code(job.row.exit_status)) };
    format!("{} {} user={user} name={name} {place}{exit}", job.id(), job.status().long())
}

fn exit_code(wait_status: u32) -> String {
    ExitCode::from_wait_status(wait_status as i32).to_string()
}

fn of_job(when: When, job: &JobInfo) -> Value {
    let job = Job::new(job.clone(), 0, &Arc::default());
    let (info, row, spec) = (&job.info, &job.row, &job.spec);
    json!({
        "event": "job", "index": when.index, "time_ms": when.now_ms, "sluid": row.sluid, "job_id": row.job_id,
        "array_job_id": row.array_job_id, "array_task": row.array_task, "array_pending": info.array_pending,
        "name": spec.name, "user": spec.identity.user_name, "user_id": spec.identity.uid, "account": spec.policy.account,
        "partition": info.effective_partition, "state": job.status().long(), "reason": job.reason(),
        "nodes": info.nodes, "restarts": row.restarts, "submit_ms": row.submit_ms, "end_ms": row.end_ms,
        "exit_code": exit_code(row.exit_status),
    })
}

fn progress(step: &StepInfo) -> StepProgress {
    step.step.as_ref().and_then(|record| record.progress.clone()).unwrap_or_default()
}

fn step_state(step: &StepInfo) -> &'static str {
    match progress(step).state() {
        StepState::Pending => "PENDING",
        StepState::Running => "RUNNING",
        StepState::Completing => "COMPLETING",
        StepState::Ended => "ENDED",
    }
}

fn of_step(when: When, step: &StepInfo) -> Value {
    let record = progress(step);
    json!({
        "event": "step", "index": when.index, "time_ms": when.now_ms, "sluid": step.sluid, "step": Step::new((*step).clone(), "").id(),
        "job_id": step.job_id, "user": step.user_name, "state": step_state(step), "nodes": step.nodes,
        "start_ms": record.start_ms, "end_ms": record.end_ms, "exit_code": exit_code(record.wait_status),
    })
}

fn of_node(when: When, node: &NodeInfo) -> Value {
    let node = Node::new(node.clone(), &Arc::default());
    json!({
        "event": "node", "index": when.index, "time_ms": when.now_ms, "name": node.row.name,
        "state": node.state().to_string(), "reason": node.row.reason, "running_jobs": node.info.running_jobs,
    })
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Identity, JobRow, JobSpec};

    use super::*;

    fn told() -> Watched {
        let spec = JobSpec {
            name: "train".into(),
            identity: Identity { user_name: "alice".into(), ..Identity::default() },
            ..JobSpec::default()
        };
        let row = JobRow { sluid: 5, job_id: 12, state: 1, spec: Some(Box::new(spec)), ..JobRow::default() };
        let job = JobInfo { row: Some(row), nodes: "n1".into(), ..JobInfo::default() };
        Watched { index: 7, jobs: vec![job], gone: vec![4], ..Watched::default() }
    }

    #[test]
    fn a_change_is_one_line_that_begins_with_its_index() {
        let told = told();
        let texts: Vec<String> = lines(&told).map(|line| line.text()).collect();
        assert!(texts[0].starts_with("7 ") && texts[0].ends_with(" job 12 RUNNING user=alice name=train nodes=n1\n"));
        assert!(texts[1].ends_with(" gone record 4\n") && texts.len() == 2);
    }

    #[test]
    fn programs_are_told_the_frame_of_a_full_state_and_each_record() {
        let state = |kind: Kind, index| Watched { kind: kind.into(), index, ..Watched::default() };
        let json =
            |watched: &Watched| lines(watched).map(|line| line.json().to_string()).collect::<Vec<_>>().join("\n");
        assert_eq!(json(&state(Kind::StateBegins, 0)), r#"{"event":"state_begins"}"#);
        assert_eq!(json(&state(Kind::StateEnds, 9)), r#"{"event":"state_ends","index":9}"#);
        let job = lines(&told()).next().map(|line| line.json()).unwrap();
        assert_eq!((&job["state"], &job["job_id"], &job["index"]), (&json!("RUNNING"), &json!(12), &json!(7)));
    }
}
