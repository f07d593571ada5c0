//! The jobs of users.

use muster_proto::durable::{
    ArraySpec, Dependency, DependencyTerm, Exec, Identity, JobKind, JobSpec, Policy, Request, Sharing, TaskRange,
    Timing, dependency_term,
};

use crate::oracle::Seen;
use crate::oracle::racks::RackRequest;
use crate::sim::chance::Dice;
use crate::sim::machine::Work;
use crate::sim::site::CORES;

/// The story of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Story {
    /// A batch job that ends by itself.
    Plain,
    /// An array of a few tasks.
    Array,
    /// Submitted held, released later.
    Held,
    /// Cancelled later.
    Cancelled,
    /// Depends on the previous job.
    Dependent,
    /// Requeued while it is running.
    Requeued,
    /// Runs longer than its time limit.
    Overdue,
    /// An allocation in which steps run.
    Allocation,
}

/// Stories, with their share of the sum.
const STORIES: [(Story, u64); 8] = [
    (Story::Plain, 8),
    (Story::Array, 2),
    (Story::Held, 2),
    (Story::Cancelled, 3),
    (Story::Dependent, 2),
    (Story::Requeued, 3),
    (Story::Overdue, 1),
    (Story::Allocation, 3),
];

pub(super) fn story(dice: &mut Dice) -> Story {
    let all: u64 = STORIES.iter().map(|(_, times)| times).sum();
    let mut at = dice.between(0, all);
    for (story, times) in STORIES {
        if at < times {
            return story;
        }
        at -= times;
    }
    Story::Plain
}

impl Story {
    /// Whether its user ends the job.
    pub(super) fn ends_jobs(self) -> bool {
        matches!(self, Story::Cancelled | Story::Requeued | Story::Allocation)
    }

    /// Whether the user's job with this number asks for a license: those that are ended early do, and some that wait for them.
    pub(super) fn takes_license(self, number: usize) -> bool {
        matches!(self, Story::Cancelled | Story::Requeued) || (self == Story::Plain && number.is_multiple_of(3))
    }
}

/// A batch job that begins later.
pub(super) fn waiting(name: String, uid: u32, begin_ms: u64) -> JobSpec {
    let request =
        Request { min_nodes: 1, max_nodes: 1, ntasks: 1, ntasks_set: true, cpus_per_task: 1, ..Request::default() };
    JobSpec {
        kind: JobKind::Batch.into(),
        name,
        request,
        identity: Identity { uid, gid: uid, ..Identity::default() },
        exec: Exec { work_dir: "/tmp".into(), ..Exec::default() },
        timing: Timing { begin_ms, time_limit_s: Some(600), ..Timing::default() },
        ..JobSpec::default()
    }
}

/// The work of its script.
pub(super) fn work(dice: &mut Dice, story: Story) -> Work {
    let run_ms = match story {
        Story::Overdue => 60_000,
        Story::Cancelled | Story::Requeued => dice.between(500, 4_000),
        // Longer than SlurmdTimeout, so that its node can be lost while it runs.
        _ if dice.once_in(3) => dice.between(2_000, 7_000),
        _ => dice.between(20, 2_000),
    };
    let status = if dice.once_in(10) { 0x100 } else { 0 };
    Work { run_ms, status, stubborn: dice.once_in(8) }
}

/// The request for a job. `before`: job id of this user's previous submit.
pub(super) fn spec(dice: &mut Dice, story: Story, name: String, uid: u32, before: Option<u32>) -> JobSpec {
    let mut spec = JobSpec {
        kind: if story == Story::Allocation { JobKind::Alloc } else { JobKind::Batch }.into(),
        name,
        request: request(dice),
        identity: Identity { uid, gid: uid, ..Identity::default() },
        exec: Exec { work_dir: "/tmp".into(), ..Exec::default() },
        policy: Policy { hold: story == Story::Held, ..Policy::default() },
        timing: Timing { time_limit_s: Some(if story == Story::Overdue { 2 } else { 600 }), ..Timing::default() },
        ..JobSpec::default()
    };
    if story == Story::Array {
        let last = u32::try_from(dice.between(1, 5)).expect("small");
        let ranges = vec![TaskRange { first: 0, last, step: 1 }];
        let max_running = u32::from(dice.once_in(3)) * 2;
        spec.array = Some(ArraySpec { ranges, max_running });
    }
    if let (Story::Dependent, Some(job_id)) = (story, before) {
        let kind = dependency_term::Kind::AfterAny.into();
        let term = DependencyTerm { kind, job_id, ..DependencyTerm::default() };
        spec.dependency = Some(Dependency { terms: vec![term], any: false });
        spec.dependency_text = format!("afterany:{job_id}");
    }
    spec
}

/// Gives some jobs segments or a rack alone, and records that.
pub(super) fn choose_racks(dice: &mut Dice, spec: &mut JobSpec, seen: &mut Seen) {
    let (request, state) = if spec.request.min_nodes > 1 && dice.once_in(2) {
        spec.tuning.get_or_insert_default().segment_size = 1;
        spec.request.options_mut().spread_segments = true;
        (RackRequest::Spread, "jobs with spread segments")
    } else if dice.once_in(5) {
        spec.request.set_sharing(Sharing::Topo);
        (RackRequest::Alone, "jobs with a rack alone")
    } else {
        (RackRequest::Plain, "jobs within a rack")
    };
    seen.racks.insert(spec.name.clone(), request);
    *seen.repeats.entry(state).or_default() += 1;
}

/// A few cores of one node, or of two.
fn request(dice: &mut Dice) -> Request {
    let nodes = if dice.once_in(4) { 2 } else { 1 };
    let tasks = u32::try_from(dice.between(1, u64::from(CORES) + 1)).expect("small").max(nodes);
    Request {
        min_nodes: nodes,
        max_nodes: nodes,
        ntasks: tasks,
        ntasks_set: true,
        cpus_per_task: 1,
        ..Request::default()
    }
}
