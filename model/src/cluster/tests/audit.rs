//! The audit: what has an entry, what an entry says, and what is kept.

use muster_proto::durable::{
    ApplyConfig, AuditRow, CancelJobs, Channel, Command, NotifyJob, SubmitJob, UpdateNode, command::Body,
};
use prost::Message;

use crate::cluster::tables::audit::AuditSeries;
use crate::cluster::testing::*;
use crate::cluster::*;

fn stored(scene: &Scene) -> impl Iterator<Item = &Vec<u8>> {
    scene.disk.iter().filter(|((table, _), _)| *table == Table::Audit).map(|(_, value)| value)
}

/// The entries of users' requests.
fn lines(scene: &Scene) -> Vec<String> {
    let mut rows: Vec<AuditRow> = stored(scene).map(|value| AuditRow::decode(&value[..]).unwrap()).collect();
    rows.retain(|row| row.uid().is_some() && row.action != "init");
    rows.sort_by_key(|row| row.number);
    let line = |row: &AuditRow| [&row.actor(), &row.action, &row.job_list(), row.outcome(), &row.detail].join("|");
    rows.iter().map(line).collect()
}

fn drain() -> Body {
    let reason = Some("bad disk".to_owned());
    Body::UpdateNode(UpdateNode { names: "n1".to_owned(), state: "drain".to_owned(), reason, ..UpdateNode::default() })
}

#[test]
fn a_change_has_one_entry_with_its_outcome_and_the_jobs_that_it_changed() {
    let mut scene = Scene::up();
    let (origin, request) = (Some(origin(0, Channel::Client)), Some(scene.key(999, "drain")));
    let command = Command { origin, request, body: Some(drain()) };
    scene.apply(command.clone());
    assert!(matches!(scene.apply(command), Outcome::Repeated(_)));
    (0..3).for_each(|_| _ = scene.submit(batch()));
    scene.cancel(BOB, 2);
    scene.client(0, Body::CancelJobs(CancelJobs { user: Some(ALICE), ..CancelJobs::default() }));
    let lines = lines(&scene);
    assert_eq!(lines[0], "0|update-node||done|nodes=n1 state=DRAIN reason=\"bad disk\"");
    assert!(lines[1].starts_with("1001|submit|1|done|"), "{lines:?}");
    assert_eq!(lines[4..], ["1002|cancel|2|refused|", "0|cancel|1-3|done|uid=1001"]);
}

#[test]
fn each_part_of_a_large_cancel_has_an_entry_of_its_user() {
    let mut scene = Scene::up();
    scene.checks = false;
    (0..RECORDS_AT_ONCE_MAX + 5).for_each(|_| _ = scene.submit(batch()));
    scene.client(ALICE, Body::CancelJobs(CancelJobs { user: Some(ALICE), ..CancelJobs::default() }));
    let work = scene.cluster.next_work().unwrap();
    scene.lead(Body::ContinueWork(muster_proto::durable::ContinueWork { work }));
    assert_eq!(
        lines(&scene)[RECORDS_AT_ONCE_MAX + 5..],
        ["1001|cancel|1-1000|done|uid=1001", "1001|cancel|1001-1005|done|uid=1001"]
    );
}

#[test]
fn scripts_environments_arguments_and_configuration_texts_are_not_in_the_audit() {
    let mut scene = Scene::up();
    let spec = changed(batch(), |spec| {
        (spec.comment, spec.submit_line) = ("SECRET".to_owned(), "sbatch --wrap SECRET".to_owned());
        spec.exec.args = vec!["SECRET".to_owned()];
    });
    scene.try_submit(spec.clone());
    let (script, environment) = ("#!/bin/sh\nSECRET".into(), "TOKEN=SECRET\0".into());
    scene.client(ALICE, Body::SubmitJob(SubmitJob { script, environment, ..submission(spec) }));
    scene.client(ALICE, Body::NotifyJob(NotifyJob { text: "SECRET".to_owned(), target: Some(Default::default()) }));
    for line in ["AccountingStoragePass=SECRET", "KillWait=SECRET"] {
        let files = Some(files(&format!("{CONF}{line}\n")));
        scene.client(0, Body::ApplyConfig(ApplyConfig { files, ..ApplyConfig::default() }));
    }
    assert_eq!(lines(&scene).len(), 5);
    assert!(!stored(&scene).any(|value| String::from_utf8_lossy(value).contains("SECRET")));
}

#[test]
fn a_flood_pushes_out_only_the_oldest_entries_of_its_own_series() {
    let mut scene = Scene::up();
    scene.checks = false;
    scene.client(0, drain());
    scene.cancel(BOB, 1);
    // As after a flood that has left room for one more entry.
    scene.cluster.meta.audit_entries[AuditSeries::Users as usize] = 499_999;
    scene.cancel(ALICE, 2);
    assert_eq!(lines(&scene).len(), 3);
    scene.cancel(ALICE, 3);
    assert_eq!(lines(&scene)[1..], ["1001|cancel|2|refused|", "1001|cancel|3|refused|"]);
    assert!(lines(&scene)[0].starts_with("0|update-node"));
    assert_eq!(scene.reloaded().audit_positions(AuditSeries::Users), 1..500_001);
}
