//! A running job gives nodes back.

use muster_proto::durable::{JobField, JobRow, JobTarget, RequeueJob, UpdateJob, command::Body};
use prost::Message;

use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;
use crate::cluster::{Job, Outcome, Table};

fn keeps(scene: &mut Scene, sluid: u64, nodes: &str) -> bool {
    let update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    let update = update.with(JobField::RequiredNodes, |spec| spec.request.required_nodes = nodes.into());
    matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Done(_))
}

#[test]
fn a_returned_node_is_free_when_it_reports_and_its_loss_does_not_end_the_job() {
    let mut scene = Scene::up();
    let sluid = scene.run(on_nodes(3), &[(0, 1), (1, 2), (2, 4)]);
    assert!(!keeps(&mut scene, sluid, "n[2-3]") && !keeps(&mut scene, sluid, "n[1,4]"));
    assert!(keeps(&mut scene, sluid, "n[1,3]"));
    assert!(matches!(wanted(&scene.cluster, 1)[..], [NodeOrder::EndAttempt { .. }]));
    let next = scene.submit(batch());
    assert!(scene.place(next, &[(1, 2)]).is_err());
    scene.released(sluid, 1);
    assert_eq!(scene.place(next, &[(1, 2)]), Ok(()));
    assert!(keeps(&mut scene, sluid, "n1"));
    scene.lose(2);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).tres(&scene.cluster.inventory()).nodes), ("RUNNING", 1));
}

#[test]
fn a_requeued_job_gets_back_its_size_and_time_limit() {
    let mut scene = Scene::up();
    let spec = super::het::whole(2, 600);
    let sluid = scene.submit(changed(spec, |it| (it.timing.time_min_s, it.policy.partitions) = (60, "short".into())));
    let asked = scene.job(sluid).request().clone();
    scene.started_by_cycle();
    scene.prepare_all();
    assert!(keeps(&mut scene, sluid, "n1"));
    assert_eq!(scene.job(sluid).time_limit_s(), Some(1_800));
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    scene.released(sluid, 0);
    scene.released(sluid, 1);
    assert_eq!((scene.job(sluid).request(), scene.job(sluid).time_limit_s()), (&asked, Some(36_000)));
}

#[test]
fn components_cannot_all_require_the_same_nodes() {
    let mut scene = Scene::up();
    let first = scene.submit_het(batch(), vec![batch()]).unwrap();
    let update = UpdateJob::of(JobTarget { job_id: scene.job(first).row.job_id, ..JobTarget::default() });
    let update = update.with(JobField::RequiredNodes, |spec| spec.request.required_nodes = "n1".into());
    assert!(matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Rejected(_)));
    assert!(keeps(&mut scene, first + 1, "n1"));
}

fn stored(scene: &Scene, table: Table) -> Vec<Job> {
    let rows = scene.disk.iter().filter(|((of_row, _), _)| *of_row == table);
    rows.map(|(_, value)| Job::of(JobRow::decode(&value[..]).unwrap()).unwrap()).collect()
}

/// The nodes, MiB, seconds and suspended seconds of a record, and whether it is RESIZING.
fn size(job: &Job) -> (Vec<u32>, u64, u64, u64, bool) {
    let attempt = job.shown_attempt().unwrap();
    let nodes = attempt.allocation.as_ref().unwrap().nodes.iter().map(|share| share.node).collect();
    let running_s = attempt.running_s(attempt.start_ms..attempt.end_ms);
    (nodes, job.allocated_tres().unwrap().mem_mib, running_s, attempt.suspended_ms / 1_000, attempt.is_resized)
}

#[test]
fn each_size_has_a_record_in_the_history_and_the_feed_whatever_has_ended_it() {
    let mut scene = Scene::up_with(&format!("JobCompType=jobcomp/filetxt\nPrologFlags=Contain\n{CONF}"));
    let sluid = scene.run(changed(on_nodes(3), |spec| spec.no_kill = true), &[(0, 1), (1, 1), (2, 1)]);
    scene.later(10_000);
    assert!(keeps(&mut scene, sluid, "n[1-3]"), "the same nodes are no new size");
    scene.later(1_000);
    assert!(keeps(&mut scene, sluid, "n[1,3]"));
    scene.later(2_000);
    scene.suspend(sluid, false);
    scene.later(3_000);
    scene.lose(2);
    scene.later(4_000);
    scene.suspend(sluid, true);
    scene.later(5_000);
    let update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    let update = update.with(JobField::Memory, |spec| spec.request.mem_per_node_mib = Some(40));
    assert!(matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Done(_)));
    scene.later(6_000);
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
    scene.released(sluid, 1);
    scene.register(2, "boot-2", 1);
    let expected = [
        (vec![0, 1, 2], 300, 11, 0, true),
        (vec![0, 2], 200, 2, 3, true),
        (vec![0], 100, 5, 4, true),
        (vec![0], 40, 6, 0, false),
    ];
    let [run] = &stored(&scene, Table::History)[..] else { panic!("a run is one row") };
    assert_eq!(Vec::from_iter((0..run.size_count()).map(|number| size(&run.at_size(number)))), expected);
    assert_eq!(Vec::from_iter(stored(&scene, Table::Feed).iter().map(size)), expected);
}

#[test]
fn an_update_of_a_requeued_job_leaves_the_run_alone_that_still_ends() {
    let mut scene = Scene::up();
    let sluid = scene.run(changed(batch(), |spec| spec.policy.account = "arts".into()), &[(0, 1)]);
    let target = JobTarget { sluid, ..JobTarget::default() };
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target: Some(target.clone()), ..RequeueJob::default() }));
    let update = UpdateJob::of(target)
        .with(JobField::Account, |spec| spec.policy.account = "physics".into())
        .with(JobField::Licenses, |spec| spec.request.licenses = "matlab:1".into());
    assert!(matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Done(_)));
    scene.released(sluid, 0);
    scene.later(1_000);
    scene.cancel(ALICE, scene.job(sluid).row.job_id);
    let mut runs = stored(&scene, Table::History);
    runs.sort_by_key(Job::run);
    let billed = runs.iter().map(|run| (&run.spec().policy.account[..], &run.request().licenses[..]));
    assert_eq!(Vec::from_iter(billed), [("arts", ""), ("physics", "matlab:1")]);
}
