//! P11: whatever an ordinary user requests, in whatever state he has created, applying it costs a limited number of
//! examined records, allocations, rows and bytes. Every controller applies each log entry, and again after a restart.

use muster_proto::durable::{
    Batch, CancelJobs, Channel, Command, ContinueWork, CreateStep, Dependency, DependencyTerm, JobField, JobSpec,
    JobTarget, Policy, PurgeJobs, RecordPrepared, Request, RequeueJob, StepSpec, TaskRange, UpdateJob, command::Body,
    dependency_term::Kind,
};
use proptest::prelude::*;

use crate::cluster::meter::LOOKS;
use crate::cluster::testing::*;
use crate::cluster::tests::allocations;
use crate::cluster::*;

/// The size of a request that controllers accept.
const REQUEST_BYTES: usize = 1 << 20;

/// The cost of one command. In a release build, the worst of these takes about 50 ms.
const BOUND: Cost =
    Cost { looks: 1_000_000, allocations: 400_000, bytes: 400 << 20, rows: 10_000, row_bytes: 32 << 20 };

#[derive(Clone, Copy, Debug, Default)]
struct Cost {
    looks: u64,
    allocations: u64,
    /// Allocated bytes, including those that were freed.
    bytes: u64,
    rows: u64,
    row_bytes: u64,
}

impl Cost {
    fn is_within(&self, bound: &Self) -> bool {
        self.looks <= bound.looks
            && self.allocations <= bound.allocations
            && self.bytes <= bound.bytes
            && self.rows <= bound.rows
            && self.row_bytes <= bound.row_bytes
    }
}

fn conf() -> String {
    CONF.replace("MaxArraySize=101", "MaxArraySize=100001").replace("MaxJobCount=5000", "MaxJobCount=200000")
}

/// Applies one command, and returns its cost.
fn cost_of(scene: &mut Scene, user: u32, body: Body) -> (Cost, Outcome) {
    let channel = if user == 0 { Channel::Leader } else { Channel::Client };
    let command = Command { origin: Some(origin(user, channel)), request: None, body: Some(body) };
    let batch = Batch {
        stamp_ms: scene.now_ms,
        time_corrections: 0,
        feature_level: FEATURE_LEVEL_MAX,
        generation: 1,
        commands: vec![command],
    };
    let mut changes = Changes::default();
    let before = (LOOKS.get(), allocations::COUNT.get(), allocations::BYTES.get());
    let outcome = scene.cluster.apply(0, &batch, &mut changes).remove(0);
    let cost = Cost {
        looks: LOOKS.get() - before.0,
        allocations: allocations::COUNT.get() - before.1,
        bytes: allocations::BYTES.get() - before.2,
        rows: changes.rows.len() as u64,
        row_bytes: changes.rows.iter().filter_map(|row| row.value.as_ref()).map(|value| value.len() as u64).sum(),
    };
    (cost, outcome)
}

/// The state that a user has created before.
#[derive(Clone, Debug)]
struct State {
    /// Tasks of array 1. Some of them have records of their own.
    tasks: u32,
    records: u32,
    /// Other jobs that wait for the array, with a comment of this size.
    jobs: u32,
    comment: usize,
    terms: u32,
    kind: i32,
}

fn state() -> impl Strategy<Value = State> {
    (1..100_000u32, 0..200u32, 0..200u32, 0..32_768usize, 0..1_001u32, 0..7i32).prop_map(
        |(tasks, records, jobs, comment, terms, kind)| {
            // Limits the time to create the state to a few seconds.
            let jobs = jobs.min(60_000 / terms.max(60)).min(40_000_000 / comment.max(1) as u32);
            State { tasks, records: records.min(tasks - 1), jobs, comment, terms, kind }
        },
    )
}

fn terms(kind: i32, count: u32, tasks: u32) -> Vec<DependencyTerm> {
    let term = |at: u32| DependencyTerm {
        kind,
        job_id: 1,
        array_task: Some(at % tasks).filter(|_| !at.is_multiple_of(97)),
        ..DependencyTerm::default()
    };
    (0..count).map(term).collect()
}

fn made(state: &State) -> Scene {
    let mut scene = Scene::up_with(&conf());
    scene.checks = false;
    let array = scene.submit(array(0, state.tasks - 1, 0));
    let hold = |task| JobTarget { job_id: 1, array_task: Some(task), ..JobTarget::default() };
    for task in 0..state.records {
        let target = Some(hold(task * (state.tasks / state.records.max(1)).max(1) % state.tasks));
        scene.client(
            ALICE,
            Body::UpdateJob(
                UpdateJob { target, ..UpdateJob::default() }.with(JobField::Hold, |spec| spec.policy.hold = true),
            ),
        );
    }
    for _ in 0..state.jobs {
        let dependency = Dependency { terms: terms(state.kind, state.terms, state.tasks), any: false };
        let (name, comment) = ("same".to_owned(), "x".repeat(state.comment));
        scene.try_submit(JobSpec { name, comment, dependency: Some(dependency), ..batch() });
    }
    assert!(scene.cluster.jobs.get(array).is_some());
    scene
}

fn size_of(body: &Body) -> usize {
    prost::Message::encoded_len(&Command { body: Some(body.clone()), ..Command::default() })
}

/// Random numbers for a request.
type Numbers = (u32, u32, u32);

/// Ranges as Muster's commands send them, and some that only other programs would send.
fn ranges((count, width, step): Numbers) -> Vec<TaskRange> {
    let gap = 1 + width % 90;
    let range = |at: u32| TaskRange { first: at * gap, last: at * gap + gap - 1, step: 1 + step % 3 };
    let mut ranges: Vec<TaskRange> = (0..count % 10_100).map(range).take_while(|range| range.last <= 100_000).collect();
    if step.is_multiple_of(5) {
        ranges.push(TaskRange { first: 0, last: 100_000, step: step % 9 });
    }
    ranges
}

fn request(kind: u8, numbers: Numbers) -> Body {
    let (count, width, _) = numbers;
    let target = JobTarget { job_id: 1, tasks: ranges(numbers), ..JobTarget::default() };
    let long = |word: &str| word.repeat(width as usize % 4_096 / word.len()) + word.trim_end_matches(['&', ',']);
    match kind {
        0 => Body::SubmitJob(submission(JobSpec {
            array: Some(muster_proto::durable::ArraySpec { ranges: ranges(numbers), ..Default::default() }),
            ..batch()
        })),
        1 => Body::SubmitJob(submission(JobSpec {
            dependency: Some(Dependency {
                terms: terms((width % 7) as i32, count % 1_001, 1 + width % 99_999),
                any: true,
            }),
            ..batch()
        })),
        2 => Body::SubmitJob(submission(JobSpec {
            request: Request {
                min_nodes: 1,
                features: long("(fast|slow)&"),
                licenses: long("matlab:1,"),
                required_nodes: format!("n[{}1]", "1,".repeat(width as usize % 32_000)),
                excluded_nodes: format!("n[{}2]", "2-4,".repeat(width as usize % 16_000)),
                tres_per_node: long("gres:gpu:1,"),
                ..Request::default()
            },
            policy: Policy { partitions: "debug,".repeat(width as usize % 170) + "debug", ..batch().policy },
            ..batch()
        })),
        3 => Body::CancelJobs(CancelJobs { targets: vec![target], ..CancelJobs::default() }),
        4 => {
            let one = JobTarget { job_id: 1, tasks: ranges((count % 90, width, 2)), ..JobTarget::default() };
            Body::CancelJobs(CancelJobs { targets: vec![one; 1_000], signal: 10, ..CancelJobs::default() })
        }
        5 => Body::CancelJobs(CancelJobs {
            nodes: "n[1-65536]".to_owned(),
            name: "same".into(),
            ..CancelJobs::default()
        }),
        6 => Body::CancelJobs(CancelJobs { user: Some(ALICE), ..CancelJobs::default() }),
        7 => Body::UpdateJob(
            UpdateJob::of(target)
                .with(JobField::Dependency, |spec| {
                    spec.dependency = Some(Dependency { terms: terms(1, count % 1_001, 1 + width), any: false })
                })
                .with(JobField::Comment, |spec| spec.comment = long("x"))
                .with(JobField::ExcludedNodes, |spec| spec.request.excluded_nodes = "n[1-4]".to_owned()),
        ),
        8 => Body::UpdateJob(
            UpdateJob::of(JobTarget { job_id: 1, ..JobTarget::default() })
                .with(JobField::Comment, |spec| spec.comment = "y".repeat(32_000)),
        ),
        _ => Body::RequeueJob(RequeueJob { target: Some(target), ..RequeueJob::default() }),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3, failure_persistence: None, max_shrink_iters: 40, ..ProptestConfig::default() })]

    /// Sends every kind of request in each state, and continues all stored work.
    #[test]
    fn no_request_costs_more_than_a_moment(state in state(), numbers in (any::<u32>(), any::<u32>(), any::<u32>())) {
        let before = made(&state);
        for kind in 0..10 {
            let body = request(kind, numbers);
            if size_of(&body) > REQUEST_BYTES {
                continue;
            }
            let mut scene = Scene::founded();
            scene.cluster = before.cluster.clone();
                let (cost, outcome) = cost_of(&mut scene, ALICE, body);
            prop_assert!(cost.is_within(&BOUND), "kind {kind}: {cost:?}, {outcome:?}");
            for _ in 0..3 {
                let Some(work) = scene.cluster.next_work() else { break };
                let (cost, outcome) = cost_of(&mut scene, 0, Body::ContinueWork(ContinueWork { work }));
                prop_assert!(cost.is_within(&BOUND), "work of kind {kind}: {cost:?}, {outcome:?}");
            }
        }
    }
}

/// Checks the measurement itself, with code that was too slow before this test existed.
#[test]
fn a_walk_through_all_jobs_for_each_term_is_seen() {
    let state = State { tasks: 10, records: 0, jobs: 900, comment: 0, terms: 1, kind: Kind::Singleton.into() };
    let scene = made(&state);
    let before = LOOKS.get();
    for _ in 0..1_200 {
        assert!(scene.cluster.jobs.iter().filter_map(|job| scene.cluster.jobs.get(job.sluid())).count() > 900);
    }
    assert!(LOOKS.get() - before > BOUND.looks);
}

#[test]
fn a_job_with_as_many_live_steps_as_it_may_have_costs_no_command_more_than_a_moment() {
    let mut scene = Scene::up();
    scene.checks = false;
    let sluid = scene.run(batch(), &[(0, 0b1111)]);
    let spec = Some(StepSpec { step_id: u32::MAX, ntasks: 1, overlap: true, ..StepSpec::default() });
    let create = Body::CreateStep(CreateStep { sluid, spec, ..CreateStep::default() });
    while matches!(scene.client(ALICE, create.clone()), Outcome::Done(_)) {}
    let targets = vec![JobTarget { sluid, ..JobTarget::default() }];
    let signal = CancelJobs { targets: targets.clone(), signal: 10, full: true, ..CancelJobs::default() };
    let cancel = CancelJobs { targets, ..CancelJobs::default() };
    for body in [create, Body::CancelJobs(signal), Body::CancelJobs(cancel)] {
        let (cost, outcome) = cost_of(&mut scene, ALICE, body);
        assert!(cost.is_within(&BOUND), "{cost:?}, {outcome:?}");
    }
    scene.released(sluid, 0);
    scene.later(1_000_000);
    let (cost, _) = cost_of(&mut scene, 0, Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] }));
    assert!(scene.cluster.jobs.get(sluid).is_none() && cost.rows < 50, "{cost:?}");
}

/// Otherwise a job on thousands of nodes keeps all others waiting for seconds when it starts and ends.
#[test]
fn a_report_about_one_node_costs_the_same_for_a_wide_job() {
    let mut scene = Scene::with(&CONF.replace("n[3-4]", "n[3-200]").replace("n[1-4]", "n[1-200]"));
    scene.checks = false;
    (0..200).for_each(|index| drop(scene.register(index, "boot-1", 1)));
    let mut per_report = |width: u32, core: u8| {
        let nodes: Vec<(u32, u8)> = (0..width).map(|node| (node, core)).collect();
        let wide = changed(batch(), |spec| (spec.request.min_nodes, spec.request.ntasks) = (width, width));
        let sluid = scene.submit(wide);
        scene.place(sluid, &nodes).expect("resources are free");
        let epoch = |node: u32| scene.cluster.nodes.get(node).map_or(0, |node| node.row.epoch);
        let report =
            |node: u32| RecordPrepared { sluid, attempt: 1, node, epoch: epoch(node), launched: false, age_ms: 0 };
        let command = |node: u32| Command {
            origin: Some(origin(0, Channel::Node)),
            request: None,
            body: Some(Body::RecordPrepared(report(node))),
        };
        let commands = (0..width - 1).map(command).collect();
        let batch = Batch {
            stamp_ms: scene.now_ms,
            time_corrections: 0,
            feature_level: FEATURE_LEVEL_MAX,
            generation: 1,
            commands,
        };
        let before = allocations::BYTES.get();
        scene.cluster.apply(0, &batch, &mut Changes::default());
        (allocations::BYTES.get() - before) / u64::from(width)
    };
    let (narrow, wide) = (per_report(20, 1), per_report(200, 2));
    assert!(wide < 2 * narrow, "{wide} bytes for each node instead of {narrow}");
}
