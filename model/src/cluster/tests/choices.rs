//! Alternatives of jobs, and settings of partitions and nodes that choose where a job runs.

use muster_proto::durable::update_power_exclusions::Change;
use muster_proto::durable::{
    ApplyConfig, ChooseAlternatives, CreateStep, EditHistory, PurgeJobs, ResumeNodes, StepSpec, StoredRow, UpdateNode,
    UpdatePartition, UpdatePowerExclusions, command::Body,
};

use crate::cluster::testing::*;
use crate::cluster::*;

fn up(lines: &str) -> Scene {
    Scene::up_with(&format!("{CONF}{lines}"))
}

fn is_done(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Done(_))
}

#[test]
fn a_job_takes_the_first_license_of_its_list_that_is_free() {
    let asking = |licenses: &str| changed(batch(), |it| it.request.licenses = licenses.into());
    let lines = "Licenses=matlab:2,ansys:1\n";
    let mut scene = up(lines);
    for bad in ["matlab|none", "matlab:3|ansys", "matlab|ansys,matlab", "matlab|"] {
        assert!(!is_done(&scene.try_submit(asking(bad))), "{bad}");
    }
    let sluid = scene.submit(asking("matlab|ansys"));
    assert_eq!(scene.cluster.choices_due(0).collect::<Vec<_>>(), [(sluid, false)]);
    scene.run(asking("matlab:2"), &[(0, 1)]);
    assert_eq!(scene.cluster.choices_due(0).collect::<Vec<_>>(), [(sluid, true)]);
    scene.lead(Body::ChooseAlternatives(ChooseAlternatives { sluids: vec![sluid] }));
    assert_eq!((scene.started_by_cycle(), scene.job(sluid).request().licenses.clone()), (vec![sluid], "ansys".into()));
}

#[test]
fn a_job_with_a_list_of_node_counts_gets_the_largest_one_that_fits() {
    let mut scene = up("");
    scene.run(super::het::whole(1, 60), &[(0, 0b1111)]);
    let sluid = scene.submit(changed(batch(), |it| {
        (it.request.min_nodes, it.request.max_nodes) = (1, 4);
        it.request.options_mut().node_counts = vec![1, 2, 4];
    }));
    assert!(scene.place(sluid, &[(1, 1), (2, 1), (3, 1)]).is_err());
    assert_eq!(scene.started_by_cycle(), [sluid]);
    assert_eq!(scene.job(sluid).live_attempt().unwrap().nodes.len(), 2);
}

#[test]
fn alloc_nodes_keeps_other_hosts_out() {
    let from = |host: &str| changed(batch(), |it| (it.alloc_host, it.policy.partitions) = (host.into(), "near".into()));
    let mut scene = up("PartitionName=near Nodes=n1 AllocNodes=login[1-2]\n");
    assert_eq!(["login2", "n1"].map(|host| is_done(&scene.try_submit(from(host)))), [true, false]);
}

#[test]
fn a_closed_partition_passes_jobs_to_its_alternate_and_a_circle_refuses_them() {
    let lines =
        "PartitionName=a Nodes=n1 State=DRAIN Alternate=b\nPartitionName=b Nodes=n1 State=INACTIVE Alternate=short\n";
    let to_a = || changed(batch(), |it| it.policy.partitions = "a".into());
    let circle = || {
        let keys = [("Alternate".to_owned(), "a".to_owned())].into();
        Body::UpdatePartition(UpdatePartition { name: "b".into(), keys, ..UpdatePartition::default() })
    };
    let mut scene = up(lines);
    let sluid = scene.submit(to_a());
    assert_eq!(scene.job(sluid).spec().policy.partitions, "short");
    assert!(is_done(&scene.client(0, circle())));
    assert!(!is_done(&scene.try_submit(to_a())));
}

/// The nodes of a step in a job on n1 to n3. `None`: it is refused.
fn step_nodes(scene: &mut Scene, spec: &StepSpec) -> Option<Vec<u32>> {
    let sluid = scene.run(salloc(3), &[(0, 1), (1, 1), (2, 1)]);
    let spec = Some(StepSpec { step_id: u32::MAX, ..spec.clone() });
    scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec, ..CreateStep::default() }));
    Some(scene.job(sluid).step(0)?.made().nodes.iter().map(|it| it.node).collect())
}

#[test]
fn a_node_list_chooses_the_nodes_of_a_step_and_does_not_order_them() {
    let spec = StepSpec { min_nodes: 3, nodes: "n3".into(), ..StepSpec::default() };
    assert_eq!(step_nodes(&mut up(""), &spec), Some(vec![0, 1, 2]));
}

#[test]
fn max_tasks_per_node_limits_a_step() {
    let is_taken = |ntasks| {
        let spec = StepSpec { min_nodes: 1, ntasks, overcommit: true, ..StepSpec::default() };
        step_nodes(&mut up("MaxTasksPerNode=5\n"), &spec).is_some()
    };
    assert_eq!([5, 6].map(is_taken), [true, false]);
}

#[test]
fn a_drain_ends_after_its_time_and_a_later_one_does_not() {
    let mut scene = up("");
    let update = |state: &str, resume_after_s| {
        let reason = (state == "DRAIN").then(|| "heat".to_owned());
        Body::UpdateNode(UpdateNode {
            names: "n1".into(),
            state: state.into(),
            reason,
            resume_after_s,
            ..Default::default()
        })
    };
    let is_drained_after = |scene: &mut Scene, ms| {
        scene.later(ms);
        scene.lead(Body::ResumeNodes(ResumeNodes {}));
        scene.cluster.nodes.get(0).unwrap().row.drain
    };
    assert!(!is_done(&scene.client(0, update("", Some(60)))));
    scene.client(0, update("DRAIN", Some(60)));
    assert_eq!([50_000, 10_000].map(|ms| is_drained_after(&mut scene, ms)), [true, false]);
    for (state, resume_after_s) in [("DRAIN", Some(60)), ("RESUME", None), ("DRAIN", None)] {
        scene.client(0, update(state, resume_after_s));
    }
    assert!(is_drained_after(&mut scene, 70_000));
}

#[test]
fn excluded_nodes_outlast_a_restart_but_no_reconfiguration() {
    let lines = "SuspendProgram=/off\nResumeProgram=/on\nSuspendTime=60\nSuspendExcNodes=n1\n";
    let mut scene = up(lines);
    let update = |change: Change, value: &str| {
        let key = "SuspendExcNodes".to_owned();
        Body::UpdatePowerExclusions(UpdatePowerExclusions { key, change: change.into(), value: value.into() })
    };
    let awake = |cluster: &Cluster| {
        cluster
            .nodes
            .iter()
            .filter(|node| node.line.power.idle_ms().is_none())
            .map(|node| node.index())
            .collect::<Vec<_>>()
    };
    assert!(!is_done(&scene.client(ALICE, update(Change::Add, "n2"))));
    assert!(!is_done(&scene.client(0, update(Change::Set, "n1\" SlurmUser=\"alice"))));
    scene.client(0, update(Change::Add, "n[2-3]"));
    scene.client(0, update(Change::Remove, "n1"));
    assert_eq!([awake(&scene.cluster), awake(&scene.reloaded())], [[1, 2]; 2]);
    scene.client(0, update(Change::Set, ""));
    assert_eq!(awake(&scene.cluster), [0; 0]);
    scene.client(
        0,
        Body::ApplyConfig(ApplyConfig { files: Some(files(&format!("{CONF}{lines}"))), ..ApplyConfig::default() }),
    );
    assert_eq!([awake(&scene.cluster), awake(&scene.reloaded())], [[0]; 2]);
}

#[test]
fn a_script_outlasts_its_job_until_the_history_lets_it_go() {
    let blobs_after_purge = |scene: &mut Scene| {
        let sluid = scene.submit(batch());
        scene.cancel(ALICE, 1);
        scene.later(3_600_000);
        scene.lead(Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] }));
        assert_eq!((scene.cluster.jobs.len(), scene.cluster.blobs.stored_by(ALICE).bytes), (0, 0));
        scene.reloaded().blobs.iter().count()
    };
    assert_eq!(blobs_after_purge(&mut up("")), 0);
    let mut scene = up("AccountingStoreFlags=job_script\n");
    assert_eq!(blobs_after_purge(&mut scene), 1);
    let row = |(key, _): (&BlobKey, _)| StoredRow {
        table: Table::Blobs as u32,
        key: key.bytes().to_vec().into(),
        ..Default::default()
    };
    let deleted = scene.cluster.blobs.iter().map(row).collect();
    scene.lead(Body::EditHistory(EditHistory { deleted, ..EditHistory::default() }));
    assert_eq!(scene.reloaded().blobs.iter().count(), 0);
}
