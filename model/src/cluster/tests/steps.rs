//! Steps inside of an allocation.

use muster_dialect::step::StepId;
use muster_proto::durable::{CancelJobs, JobTarget, NotifyJob};
use muster_proto::durable::{CreateStep, EndCause, JobKind, SignalStep, StepNode, StepSpec, command::Body};

use crate::cluster::duties::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;
use crate::cluster::*;

fn create(scene: &mut Scene, sluid: u64, spec: StepSpec) -> Result<u32, u32> {
    let spec = StepSpec { step_id: u32::MAX, ..spec };
    let command = CreateStep { sluid, spec: Some(spec), ..CreateStep::default() };
    match scene.client(ALICE, Body::CreateStep(command)) {
        Outcome::Done(answer) => Ok(answer.step_id),
        Outcome::Rejected(answer) => Err(answer.error),
        other => panic!("{other:?}"),
    }
}

fn parts(scene: &Scene, sluid: u64, step: u32) -> Vec<StepNode> {
    scene.job(sluid).step(step).unwrap().nodes().to_vec()
}

fn tasks(scene: &Scene, sluid: u64, step: u32) -> Vec<u32> {
    parts(scene, sluid, step).into_iter().map(|part| part.tasks).collect()
}

/// A running job on two nodes with four cores each.
fn two_nodes(scene: &mut Scene) -> u64 {
    let mut spec = salloc(2);
    spec.request.ntasks = 8;
    scene.run(spec, &[(0, 0b1111), (1, 0b1111)])
}

#[test]
fn block_and_cyclic_are_even_and_planes_stay_whole() {
    let mut scene = Scene::up();
    let sluid = two_nodes(&mut scene);
    let spec = |distribution: &str| StepSpec {
        ntasks: 6,
        min_nodes: 2,
        overlap: true,
        distribution: distribution.to_owned(),
        ..StepSpec::default()
    };
    let block = create(&mut scene, sluid, spec("block")).unwrap();
    assert_eq!(tasks(&scene, sluid, block), [3, 3]);
    let cyclic = create(&mut scene, sluid, spec("cyclic")).unwrap();
    assert_eq!(tasks(&scene, sluid, cyclic), [3, 3]);
    let plane = create(&mut scene, sluid, spec("plane=2")).unwrap();
    assert_eq!(tasks(&scene, sluid, plane), [4, 2]);
    assert_eq!((block, cyclic, plane), (0, 1, 2));
}

#[test]
fn the_srun_of_an_earlier_run_neither_creates_nor_ends_a_step_of_the_next() {
    let mut scene = Scene::up();
    let other = scene.run(batch(), &[(0, 1)]);
    let sluid = scene.run(batch(), &[(1, 1)]);
    scene.lose(1);
    scene.register(1, "boot-2", 1);
    scene.later(REQUEUE_DELAY_MS);
    scene.place(sluid, &[(2, 1)]).unwrap();
    scene.prepare_all();
    let mut is_done = |body| matches!(scene.client(ALICE, body), Outcome::Done(_));
    let create_from = |caller_sluid, caller_attempt, host: &str| {
        let spec = Some(StepSpec { step_id: u32::MAX, overlap: true, srun_host: host.into(), ..StepSpec::default() });
        Body::CreateStep(CreateStep { sluid, spec, caller_sluid, caller_attempt, ..CreateStep::default() })
    };
    let end = |step_id, attempt| {
        Body::SignalStep(SignalStep { sluid, step_id, signal: 9, end: true, attempt, cancels_job: false })
    };

    assert!(!is_done(create_from(sluid, 1, "n2.example")), "from the earlier run");
    assert!(is_done(create_from(sluid, 1, "n3")), "from a checkpoint of it that the current run has restored");
    assert!(is_done(create_from(sluid, 2, "n3")), "from the current run");
    assert!(is_done(create_from(other, 1, "n1")), "from the first run of another job");
    assert!(is_done(create_from(0, 0, "login")), "from a login host");
    assert_eq!([end(0, 1), end(1, 2), end(2, 0)].map(is_done), [false, true, true]);
    let causes = [0, 1, 2].map(|step| scene.job(sluid).step(step).unwrap().progress.cause());
    assert_eq!(causes, [EndCause::None, EndCause::Cancelled, EndCause::Cancelled]);
}

#[test]
fn an_overcommitted_step_is_not_limited_to_the_memory_of_its_tasks() {
    let mut scene = Scene::up();
    let sluid = two_nodes(&mut scene);
    let exact = StepSpec { ntasks: 1, exact: true, overlap: true, mem_per_cpu_mib: Some(25), ..StepSpec::default() };
    let overcommitted = StepSpec { overcommit: true, ..exact.clone() };
    let per_cpu = StepSpec { mem_per_cpu_mib: Some(40), ..overcommitted.clone() };
    let per_node = StepSpec { mem_per_cpu_mib: None, mem_per_node_mib: Some(2), ..overcommitted.clone() };
    let memory = [exact, overcommitted, per_cpu, per_node].map(|spec| {
        let step = create(&mut scene, sluid, spec).unwrap();
        parts(&scene, sluid, step)[0].mem_mib
    });
    assert_eq!(memory, [25, 0, 40, 2], "the job has 25 MiB for each CPU");
}

#[test]
fn cores_of_one_step_are_not_anothers() {
    let mut scene = Scene::up();
    let sluid = two_nodes(&mut scene);
    let exact = |ntasks: u32| StepSpec { ntasks, min_nodes: 1, max_nodes: 1, exact: true, ..StepSpec::default() };
    let one = create(&mut scene, sluid, exact(3)).unwrap();
    assert_eq!(parts(&scene, sluid, one)[0].cores, vec![0b0111]);
    let other = create(&mut scene, sluid, exact(3)).unwrap();
    assert_eq!(parts(&scene, sluid, other)[0].node, 1);
    let third = create(&mut scene, sluid, exact(1)).unwrap();
    assert_eq!((parts(&scene, sluid, third)[0].node, parts(&scene, sluid, third)[0].cores.to_vec()), (0, vec![0b1000]));
    assert_eq!(create(&mut scene, sluid, exact(3)), Err(2016), "busy: srun tries again");
    assert_eq!(create(&mut scene, sluid, exact(5)), Err(2005), "never");
    let overlap = StepSpec { overlap: true, ..exact(3) };
    create(&mut scene, sluid, overlap).unwrap();
    scene.started(sluid, 0, one);
    scene.exit(sluid, 0, one, 0);
    create(&mut scene, sluid, exact(3)).unwrap();
}

#[test]
fn without_exact_a_step_has_all_cores_of_its_nodes() {
    let mut scene = Scene::up();
    let sluid = two_nodes(&mut scene);
    let plain = StepSpec { ntasks: 1, ..StepSpec::default() };
    let first = create(&mut scene, sluid, plain.clone()).unwrap();
    assert_eq!(parts(&scene, sluid, first)[0].cores, vec![0b1111]);
    create(&mut scene, sluid, plain.clone()).unwrap();
    assert_eq!(create(&mut scene, sluid, plain), Err(2016));
}

#[test]
fn a_step_waits_for_its_job_to_run() {
    let mut scene = Scene::up();
    let sluid = scene.submit(salloc(1));
    let spec = StepSpec { ntasks: 1, ..StepSpec::default() };
    assert_eq!(create(&mut scene, sluid, spec.clone()), Err(2024));
    scene.place(sluid, &[(0, 1)]).unwrap();
    assert_eq!(create(&mut scene, sluid, spec.clone()), Err(2061));
    scene.held(sluid, 0);
    assert_eq!(create(&mut scene, sluid, spec.clone()), Ok(0));
    scene.cancel(ALICE, 1);
    assert_eq!(create(&mut scene, sluid, spec), Err(2021));
}

#[test]
fn a_direct_srun_ends_with_its_step() {
    let mut scene = Scene::up();
    let mut spec = salloc(1);
    spec.kind = JobKind::Run.into();
    let sluid = scene.run(spec, &[(0, 1)]);
    let step = create(&mut scene, sluid, StepSpec { ntasks: 1, ..StepSpec::default() }).unwrap();
    assert!(wanted(&scene.cluster, 0).contains(&NodeOrder::LaunchStep { sluid, attempt: 1, step }));
    scene.started(sluid, 0, step);
    scene.exit(sluid, 0, step, 7 << 8);
    scene.released(sluid, 0);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).row.exit_status), ("FAILED", 7 << 8));
}

#[test]
fn a_step_ends_when_all_its_nodes_have_and_shows_the_highest_status() {
    let mut scene = Scene::up();
    let sluid = two_nodes(&mut scene);
    let step = create(&mut scene, sluid, StepSpec { ntasks: 2, min_nodes: 2, ..StepSpec::default() }).unwrap();
    scene.started(sluid, 0, step);
    scene.started(sluid, 1, step);
    scene.exit(sluid, 0, step, 3 << 8);
    scene.exit(sluid, 1, step, 0);
    let record = &scene.job(sluid).step(step).unwrap().progress;
    assert_eq!((record.wait_status, record.cause()), (3 << 8, EndCause::Exited));
    assert_eq!(scene.job(sluid).row.derived_exit, 3 << 8);
    assert_eq!(scene.long_state(sluid), "RUNNING");
}

#[test]
fn a_signal_is_wanted_until_each_node_has_delivered_it() {
    let mut scene = Scene::up();
    let sluid = two_nodes(&mut scene);
    let step_id = create(&mut scene, sluid, StepSpec { ntasks: 2, min_nodes: 2, ..StepSpec::default() }).unwrap();
    scene.started(sluid, 0, step_id);
    scene.started(sluid, 1, step_id);
    scene.client(ALICE, Body::SignalStep(SignalStep { sluid, step_id, signal: 10, ..SignalStep::default() }));
    let signals = |scene: &Scene, node| {
        wanted(&scene.cluster, node).into_iter().filter(|want| matches!(want, NodeOrder::Signal { .. })).count()
    };
    assert_eq!((signals(&scene, 0), signals(&scene, 1)), (1, 1));
    let signal_id = scene.job(sluid).step(step_id).unwrap().progress.signals[0].id;
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    let done = muster_proto::durable::RecordSignalled { sluid, node: 0, epoch, step_id, signal_id };
    scene.node(Body::RecordSignalled(done));
    assert_eq!((signals(&scene, 0), signals(&scene, 1)), (0, 1));
    scene.client(ALICE, Body::SignalStep(SignalStep { sluid, step_id, signal: 9, end: true, ..SignalStep::default() }));
    assert_eq!(ended_at_once(&scene), Some(true));
}

#[test]
fn a_signal_and_a_notice_for_the_script_wait_until_the_node_has_reported_its_start() {
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    scene.place(sluid, &[(0, 1)]).unwrap();
    let target = JobTarget { sluid, ..JobTarget::default() };
    let signal = CancelJobs { targets: vec![target.clone()], signal: 10, batch_only: true, ..CancelJobs::default() };
    for body in [Body::CancelJobs(signal), Body::NotifyJob(NotifyJob { target: Some(target), text: "hello".into() })] {
        assert!(matches!(scene.client(ALICE, body), Outcome::Done(_)));
    }
    scene.held(sluid, 0);
    scene.started(sluid, 0, StepId::BATCH.0);
    let signals = wanted(&scene.cluster, 0).into_iter().filter_map(|want| match want {
        NodeOrder::Signal { signal, batch_only, .. } => Some((signal, batch_only)),
        _ => None,
    });
    assert_eq!(signals.collect::<Vec<_>>(), [(10, true), (0, false)]);
}

/// Whether the first node is ordered to end a step, and if so, whether at once.
fn ended_at_once(scene: &Scene) -> Option<bool> {
    wanted(&scene.cluster, 0).into_iter().find_map(|want| match want {
        NodeOrder::EndStep { at_once, .. } => Some(at_once),
        _ => None,
    })
}

#[test]
fn a_step_that_is_cancelled_by_itself_is_killed_at_once_unless_term_is_asked_for() {
    let cancel = |signal| {
        move |sluid, step_id| {
            let target = JobTarget { sluid, ..JobTarget::default() };
            Body::CancelJobs(CancelJobs {
                targets: vec![target],
                step_id: Some(step_id),
                signal,
                ..CancelJobs::default()
            })
        }
    };
    let end = |signal| {
        move |sluid, step_id| {
            Body::SignalStep(SignalStep { sluid, step_id, signal, end: true, ..SignalStep::default() })
        }
    };
    type Ending = Box<dyn Fn(u64, u32) -> Body>;
    let cases: [(Ending, Option<bool>); 5] = [
        (Box::new(cancel(0)), Some(true)),
        (Box::new(cancel(9)), Some(true)),
        (Box::new(cancel(15)), None),
        (Box::new(end(9)), Some(true)),
        (Box::new(end(15)), Some(false)),
    ];
    for (command, at_once) in cases {
        let mut scene = Scene::up();
        let sluid = two_nodes(&mut scene);
        let step_id = create(&mut scene, sluid, StepSpec { ntasks: 2, min_nodes: 2, ..StepSpec::default() }).unwrap();
        scene.client(ALICE, command(sluid, step_id));
        assert_eq!(ended_at_once(&scene), at_once);
    }
}

#[test]
fn an_extern_step_is_made_where_the_site_contains_jobs() {
    let mut scene = Scene::up_with(&format!("PrologFlags=Contain\n{CONF}"));
    let sluid = scene.run(salloc(2), &[(0, 1), (1, 1)]);
    assert_eq!(scene.job(sluid).step_records().len(), 1);
    assert!(!wanted(&scene.cluster, 0).iter().any(|want| matches!(want, NodeOrder::LaunchStep { .. })));
    scene.cancel(ALICE, 1);
    scene.released(sluid, 0);
    scene.released(sluid, 1);
    assert_eq!(scene.long_state(sluid), "CANCELLED");
}

#[test]
fn each_part_of_a_heterogeneous_step_counts_for_max_step_count() {
    for (max, is_created) in [(1, false), (2, true)] {
        let mut scene = Scene::up_with(&format!("MaxStepCount={max}\n{CONF}"));
        let sluid = two_nodes(&mut scene);
        let spec = Some(StepSpec { ntasks: 1, min_nodes: 1, ..StepSpec::default() });
        let part = CreateStep { sluid, spec, ..CreateStep::default() };
        let outcome = scene.client(ALICE, Body::CreateStep(CreateStep { components: vec![part.clone()], ..part }));
        assert_eq!(matches!(outcome, Outcome::Done(_)), is_created, "{outcome:?}");
    }
}

#[test]
fn a_job_has_its_batch_step_when_it_is_placed() {
    let mut scene = Scene::up();
    let [runs, cancelled] = [0, 1].map(|node| {
        let sluid = scene.submit(batch());
        scene.place(sluid, &[(node, 1)]).unwrap();
        assert_eq!(scene.job(sluid).step(BATCH).unwrap().nodes()[0].node, node);
        sluid
    });
    assert!(matches!(scene.exit(runs, 0, BATCH, 0), Outcome::Stale(_)));
    scene.held(runs, 0);
    scene.exit(runs, 0, BATCH, 0);
    assert_eq!((scene.long_state(runs), scene.job(runs).step_records().len()), ("COMPLETING", 1));

    // The node had started the script, and its report comes after the cancel.
    scene.cancel(ALICE, scene.job(cancelled).row.job_id);
    scene.exit(cancelled, 1, BATCH, 15);
    scene.released(cancelled, 1);
    assert_eq!(scene.job(cancelled).step(BATCH).unwrap().progress.wait_status, 15);
    assert_eq!(scene.reloaded().digest(), scene.cluster.digest());
}

#[test]
fn a_job_is_cancelled_only_if_its_srun_has_announced_the_interrupt() {
    for (cancels_job, expected) in [(true, ("CANCELLED", 0)), (false, ("FAILED", 2))] {
        let mut scene = Scene::up();
        let sluid = scene.run(changed(salloc(1), |spec| spec.set_kind(JobKind::Run)), &[(0, 1)]);
        let spec = Some(StepSpec { ntasks: 1, ..StepSpec::default() });
        scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec, ..CreateStep::default() }));
        scene.client(ALICE, Body::SignalStep(SignalStep { sluid, cancels_job, ..SignalStep::default() }));
        scene.exit(sluid, 0, 0, 2);
        scene.released(sluid, 0);
        assert_eq!((scene.job(sluid).status().long(), scene.job(sluid).row.exit_status), expected);
    }
}

#[test]
fn inactive_limit_spares_a_job_while_a_step_runs() {
    let mut scene = Scene::up_with(&format!("{CONF}InactiveLimit=60"));
    let sluid = scene.run(salloc(1), &[(0, 1)]);
    let spec = Some(StepSpec { ntasks: 1, ..StepSpec::default() });
    scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec, ..CreateStep::default() }));
    let end = muster_proto::durable::EndInactiveJob { sluid, silent_ms: 60_000 };
    assert!(scene.cluster.inactivity(&end).is_none());
    scene.exit(sluid, 0, 0, 0);
    assert!(scene.cluster.inactivity(&end).is_some());
}
