//! Ports of steps, failed nodes, and licenses of servers. Reservations are tested with the scheduler.

use muster_dialect::errno::{self, SlurmError};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::change_resources::How;
use muster_proto::durable::{
    ApplyConfig, CancelJobs, ChangeResources, CreateStep, JobSpec, JobTarget, RequeueJob, StepSpec, UpdateNode,
    command::Body,
};

use super::accounting::change;
use crate::cluster::testing::*;
use crate::cluster::*;

fn up(lines: &str) -> Scene {
    Scene::up_with(&format!("{CONF}{lines}"))
}

fn result(outcome: Outcome) -> Result<u32, SlurmError> {
    match outcome {
        Outcome::Done(answer) => Ok(answer.step_id),
        Outcome::Rejected(answer) => Err(SlurmError::new(answer.error)),
        other => panic!("{other:?}"),
    }
}

fn step(scene: &mut Scene, sluid: u64, spec: StepSpec) -> Result<u32, SlurmError> {
    let spec = Some(StepSpec { step_id: u32::MAX, overlap: true, ntasks: 1, ..spec });
    result(scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec, ..CreateStep::default() })))
}

fn ports(scene: &mut Scene, sluid: u64, port_count: Option<u32>) -> Result<String, SlurmError> {
    let id = step(scene, sluid, StepSpec { port_count, ..StepSpec::default() })?;
    Ok(scene.job(sluid).step(id).unwrap().spec().unwrap().ports_text())
}

#[test]
fn steps_on_one_node_never_share_a_port() {
    let lines = "MpiParams=ports=100-103\n";
    let mut scene = up(lines);
    let [one, other, elsewhere] = [(0, 1), (0, 2), (1, 1)].map(|place| scene.run(salloc(1), &[place]));
    let mut taken = [ports(&mut scene, one, None).unwrap(), ports(&mut scene, other, Some(2)).unwrap()];
    taken.sort();
    assert_eq!(taken, ["100-101", "102-103"]);
    assert_eq!(ports(&mut scene, other, Some(1)), Err(errno::ESLURM_PORTS_BUSY));
    assert_eq!(ports(&mut scene, other, None), Ok(String::new()), "a step that asks for none runs without");
    assert_eq!(ports(&mut scene, elsewhere, Some(5)), Err(errno::ESLURM_PORTS_INVALID));
    assert_eq!(ports(&mut scene, elsewhere, Some(0)), Ok(String::new()));
    assert_eq!(ports(&mut scene, elsewhere, Some(4)), Ok("100-103".into()));
    scene.exit(one, 0, 0, 0);
    assert!(ports(&mut scene, other, Some(2)).is_ok());
}

#[test]
fn a_step_runs_on_all_nodes_that_it_names() {
    let mut scene = Scene::up();
    let sluid = scene.run(salloc(2), &[(0, 1), (1, 1)]);
    let spec = StepSpec { nodes: "n[1-2]".into(), min_nodes: 1, max_nodes: 1, ..StepSpec::default() };
    assert_eq!(step(&mut scene, sluid, spec), Err(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE));
}

#[test]
fn a_run_remembers_the_node_that_failed() {
    let mut scene = Scene::up();
    let sluid = scene.run(on_nodes(2), &[(0, 1), (1, 1)]);
    scene.lose(1);
    assert_eq!(scene.job(sluid).newest_attempt().unwrap().failed_node, "n2");
}

#[test]
fn an_expedited_job_is_first_after_a_failure_and_not_after_its_own_request() {
    let expedited = || JobSpec { expedite: true, requeue: Some(true), ..batch() };
    assert_eq!(result(Scene::up().try_submit(expedited())), Err(errno::ESLURM_NOT_SUPPORTED));
    let mut scene = up("SlurmctldParameters=enable_expedited_requeue\n");
    let older = scene.submit(batch());
    let (failing, asking) = (scene.run(expedited(), &[(0, 1)]), scene.run(expedited(), &[(1, 1)]));
    scene.register(0, "boot-2", 1);
    let target = Some(JobTarget { sluid: asking, ..JobTarget::default() });
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    scene.released(asking, 1);
    let rows = [failing, asking].map(|sluid| &scene.job(sluid).row);
    assert_eq!(rows.map(|row| (row.restarts, row.expediting)), [(1, true), (1, false)]);
    assert_eq!(scene.started_by_cycle(), [failing, older, asking]);
    assert!(!scene.job(failing).row.priority_fixed, "a later requeue on request finds the usual priority");
}

#[test]
fn only_an_administrator_cancels_with_a_comment() {
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    let targets = vec![JobTarget { sluid, ..JobTarget::default() }];
    let cancel = Body::CancelJobs(CancelJobs { targets, admin_comment: Some("why".into()), ..CancelJobs::default() });
    assert_eq!(result(scene.client(ALICE, cancel.clone())), Err(errno::ESLURM_USER_ID_MISSING));
    assert_eq!(scene.long_state(sluid), "PENDING");
    scene.client(0, cancel);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).spec().admin_comment.as_str()), ("CANCELLED", "why"));
}

#[test]
fn a_node_gives_out_fewer_devices_until_the_files_count_again() {
    let mut scene = Scene::up();
    let update = |scene: &mut Scene, gres: &str| {
        let update = UpdateNode { names: "n[1-2]".into(), gres: Some(gres.into()), ..UpdateNode::default() };
        result(scene.client(0, Body::UpdateNode(update)))
    };
    for bad in ["gpu:3", "gpu:a100:1", "nic:1", "gpu:x:y"] {
        assert_eq!(update(&mut scene, bad), Err(errno::ESLURM_INVALID_GRES), "{bad}");
    }
    let sluid = scene.submit(changed(batch(), |it| it.request.tres_per_node = "gres:gpu:2".into()));
    update(&mut scene, "gpu:1").unwrap();
    assert_eq!(scene.started_by_cycle(), []);
    assert_eq!(scene.reloaded().runtime_changes(), ["NodeName=n[1-2] Gres=gpu:1"]);
    scene.client(0, Body::ApplyConfig(ApplyConfig { files: Some(files(CONF)), ..ApplyConfig::default() }));
    assert_eq!(scene.started_by_cycle(), [sluid]);
}

#[test]
fn jobs_get_the_part_of_a_servers_licenses_that_nobody_else_uses() {
    let mut scene = Scene::up();
    let resource = |how: How, settings: ChangeResources| {
        [Change::ChangeResources(ChangeResources { how: how.into(), licenses: vec!["Sim@flex".into()], ..settings })]
    };
    let half = || ChangeResources { count: Some(10), allowed: Some(50), ..ChangeResources::default() };
    let consumed = |count| ChangeResources { last_consumed: Some(count), ..ChangeResources::default() };
    let asking = |count: u32| changed(batch(), |it| it.request.licenses = format!("sim@flex:{count}"));
    assert!(change(&mut scene, ALICE, resource(How::Add, half())).is_err());
    assert!(change(&mut scene, 0, resource(How::Add, ChangeResources { allowed: Some(101), ..half() })).is_err());
    assert_eq!([0, 1].map(|_| change(&mut scene, 0, resource(How::Add, half()))), [Ok(1), Ok(0)]);
    assert_eq!(result(scene.try_submit(asking(6))), Err(errno::ESLURM_INVALID_LICENSES));

    change(&mut scene, 0, resource(How::Modify, consumed(7))).unwrap();
    let sluid = scene.submit(asking(4));
    assert_eq!((scene.reloaded().licenses_free().0["sim@flex"], scene.started_by_cycle()), (3, vec![]));
    change(&mut scene, 0, resource(How::Modify, consumed(6))).unwrap();
    assert_eq!(scene.started_by_cycle(), [sluid]);

    change(&mut scene, 0, resource(How::Withdraw, ChangeResources::default())).unwrap();
    assert_eq!(result(scene.try_submit(asking(1))), Err(errno::ESLURM_INVALID_LICENSES));
    change(&mut scene, 0, resource(How::Delete, ChangeResources::default())).unwrap();
    assert!(scene.reloaded().accounting.resources.is_empty());
}
