//! What jobs use is charged once, to everybody above them.

use std::collections::BTreeMap;

use muster_proto::durable::{
    AdvanceUsage, ContinueWork, DeleteReservation, JobTarget, NameListChange, PutReservation, RequeueJob,
    ReservationFlag, UsageRow, UsageSubject, command::Body, usage_subject::Kind,
};
use prost::Message;

use super::accounting::{account, change, users};
use crate::accounting::{Group, Period, Span};
use crate::cluster::testing::*;
use crate::cluster::*;

const SITE: &str = "AccountingStorageType=accounting_storage/slurmdbd\nPriorityDecayHalfLife=2\nPriorityCalcPeriod=1\n";

fn site() -> Scene {
    let mut scene = Scene::up_with(&format!("{SITE}{CONF}"));
    change(&mut scene, 0, [account("physics", ""), account("lattice", "physics"), users("alice", "lattice")]).unwrap();
    scene
}

/// Billing seconds of an account's association, or of a user's.
pub(super) fn used(scene: &Scene, account: &str, user: &str) -> u64 {
    let association = scene.cluster.accounting.association(account, user, "").unwrap();
    scene.cluster.usages.get(Group::Association(association.row.association)).tres.billing
}

pub(super) fn tick(scene: &mut Scene) {
    let outcome = scene.lead(Body::AdvanceUsage(AdvanceUsage::default()));
    assert!(matches!(outcome, Outcome::Done(_)));
}

#[test]
fn a_job_is_charged_once_however_often_usage_advances() {
    let conf = SITE.replace("PriorityDecayHalfLife=2", "PriorityDecayHalfLife=0");
    let mut scene = Scene::up_with(&format!("{conf}{CONF}"));
    change(&mut scene, 0, [account("physics", ""), users("alice", "physics")]).unwrap();
    let sluid = scene.run(batch(), &[(0, 3)]);
    for ms in [1_700, 2_900, 400] {
        scene.later(ms);
        tick(&mut scene);
    }
    scene.later(5_000);
    scene.exit(sluid, 0, BATCH, 0);
    assert_eq!([used(&scene, "physics", "alice"), used(&scene, "physics", ""), used(&scene, "root", "")], [20; 3]);
    scene.later(5_000);
    tick(&mut scene);
    assert_eq!(used(&scene, "physics", "alice"), 20);
    assert_eq!(scene.reloaded().usages, scene.cluster.usages);
}

#[test]
fn each_run_of_a_requeued_job_is_charged() {
    let mut scene = site();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.later(7_000);
    let target = Some(JobTarget { job_id: 1, ..JobTarget::default() });
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    scene.released(sluid, 0);
    assert_eq!(used(&scene, "lattice", "alice"), 7);
}

#[test]
fn past_usage_halves_in_its_half_life() {
    let mut scene = site();
    tick(&mut scene);
    let sluid = scene.run(batch(), &[(0, 15)]);
    scene.later(1_000_000);
    tick(&mut scene);
    scene.exit(sluid, 0, BATCH, 0);
    let before = used(&scene, "physics", "");
    scene.later(60_000);
    tick(&mut scene);
    let left = used(&scene, "physics", "") * 1_000 / before.max(1);
    assert!((706..=708).contains(&left), "{left} of 1000");
    let fair_share = scene.cluster.priorities().accounts.fair_shares.clone();
    let alice = scene.cluster.accounting.association("lattice", "alice", "").unwrap().row.association;
    assert!(fair_share[&alice].factor > 0);
}

/// CPU seconds in the reports on disk, by the start of the period.
pub(super) fn reported(scene: &Scene, span: Span, kind: Kind) -> BTreeMap<u64, u64> {
    let mut sums = BTreeMap::new();
    let of_span = |key: &[u8]| key.first() == Some(&(span as u8));
    for ((_, key), value) in scene.disk.iter().filter(|((table, key), _)| *table == Table::UsageReports && of_span(key))
    {
        let subject: UsageSubject = Period::subject(key).unwrap();
        let row = UsageRow::decode(&value[..]).unwrap();
        if subject.kind() == kind {
            let start = u64::from_be_bytes(key[1..9].try_into().unwrap());
            *sums.entry(start).or_default() += row.tres_seconds.get("cpu").copied().unwrap_or(0);
        }
    }
    sums
}

/// Each second of a job is in the hour to which it belongs, however late the controllers notice that an hour is over.
/// `UsageFactor` does not count.
#[test]
fn reports_have_each_second_once() {
    const HOUR_S: u64 = 3_600;
    let mut scene = site();
    scene.checks = true;
    // Ten minutes before the end of an hour.
    let start_s = (scene.now_ms / 1_000).next_multiple_of(HOUR_S) + HOUR_S - 600;
    scene.now_ms = start_s * 1_000;
    tick(&mut scene);
    let sluid = scene.run(batch(), &[(0, 3)]);
    scene.later(2 * HOUR_S * 1_000 + 7_000);
    tick(&mut scene);
    scene.later(1_000_000);
    scene.exit(sluid, 0, BATCH, 0);
    scene.later(24 * HOUR_S * 1_000);
    tick(&mut scene);
    let first = start_s - (HOUR_S - 600);
    let hours = reported(&scene, Span::Hour, Kind::Allocated);
    assert_eq!(hours.values().sum::<u64>(), 2 * (2 * HOUR_S + 1_007), "{hours:?}");
    assert_eq!((hours[&first], hours[&(first + HOUR_S)]), (2 * 600, 2 * HOUR_S));
    let days = reported(&scene, Span::Day, Kind::Allocated);
    assert_eq!(days.values().sum::<u64>(), hours.values().sum::<u64>(), "{days:?}");
    let totals = reported(&scene, Span::Hour, Kind::Total);
    assert_eq!(totals[&(first + HOUR_S)], 16 * HOUR_S);
    assert_eq!(scene.reloaded().periods, scene.cluster.periods);
}

/// A site whose usage was counted up to the start of an hour, which is now.
fn site_at_full_hour() -> (Scene, u64) {
    let mut scene = site();
    let hour = (scene.now_ms / 1_000 + 1).next_multiple_of(3_600);
    scene.now_ms = hour * 1_000;
    tick(&mut scene);
    (scene, hour)
}

#[test]
fn an_hour_with_many_rows_is_closed_by_several_commands_and_reported_when_it_is_complete() {
    const JOBS: u64 = RECORDS_AT_ONCE_MAX as u64 + 50;
    let (mut scene, hour) = site_at_full_hour();
    scene.checks = false;
    for number in 0..JOBS {
        let sluid = scene.run(changed(batch(), |spec| spec.policy.wckey = number.to_string()), &[(0, 1)]);
        scene.later(1_000);
        scene.exit(sluid, 0, BATCH, 0);
        scene.released(sluid, 0);
    }
    scene.later(40 * 86_400_000);
    tick(&mut scene);
    assert_eq!(scene.cluster.report_horizon(), ReportHorizon { hour_s: hour, day: hour / 86_400 });
    let rows = |scene: &Scene| scene.disk.keys().filter(|(table, _)| *table == Table::UsageReports).count();
    while let Some(work) = scene.cluster.next_work() {
        let before = rows(&scene);
        scene.cluster = scene.reloaded();
        scene.lead(Body::ContinueWork(ContinueWork { work }));
        assert!((1..=RECORDS_AT_ONCE_MAX).contains(&(rows(&scene) - before)));
    }
    for span in [Span::Hour, Span::Day, Span::Month] {
        let sum = |kind| reported(&scene, span, kind).values().sum::<u64>();
        assert_eq!([Kind::Allocated, Kind::InUse].map(sum), [JOBS; 2], "{span:?}");
    }
    assert_eq!(scene.cluster.report_horizon().day, scene.now_ms / 86_400_000);
}

#[test]
fn idle_reserved_time_is_charged_to_the_users_and_maintenance_is_planned_down() {
    let (mut scene, hour) = site_at_full_hour();
    for (name, node, add_flags) in [("course", "n1", vec![]), ("repair", "n2", vec![ReservationFlag::Maint.into()])] {
        let put = PutReservation {
            name: name.to_owned(),
            create: true,
            start_ms: Some(scene.now_ms),
            duration_s: Some(600),
            nodes: Some(node.to_owned()),
            users: Some(NameListChange { names: vec!["alice".to_owned()], uids: vec![ALICE], ..Default::default() }),
            add_flags,
            ..PutReservation::default()
        };
        assert!(matches!(scene.client(0, Body::PutReservation(put)), Outcome::Done(_)));
    }
    let sluid = scene.run(changed(batch(), |spec| spec.policy.reservation = "course".to_owned()), &[(0, 1)]);
    scene.later(100_000);
    scene.exit(sluid, 0, BATCH, 0);
    scene.client(0, Body::DeleteReservation(changed(DeleteReservation::default(), |it| it.name = "repair".to_owned())));
    scene.later(3_500_000);
    tick(&mut scene);
    let of = |kind| reported(&scene, Span::Hour, kind)[&hour];
    assert_eq!([Kind::ReservedUsed, Kind::InUse, Kind::PlannedDown].map(of), [100, 4 * 600, 4 * 100]);
    let (account, user) = ("lattice".to_owned(), "alice".to_owned());
    let alice = UsageSubject { kind: Kind::Unused.into(), account, user, ..UsageSubject::default() };
    let charged = &scene.disk[&(Table::UsageReports, Period { span: Span::Hour, start: hour }.key(&alice))];
    assert_eq!(UsageRow::decode(&charged[..]).unwrap().tres_seconds["cpu"], 4 * 600 - 100 + 4 * 100);
}

#[test]
fn idle_reserved_time_is_charged_to_the_members_of_groups_and_not_to_root() {
    let (mut scene, hour) = site_at_full_hour();
    let list = NameListChange { names: vec!["alice".to_owned()], uids: vec![ALICE], ..Default::default() };
    let of_group = PutReservation { groups: Some(list.clone()), members: list.names.clone(), ..Default::default() };
    let of_others = PutReservation { users: Some(NameListChange { excluded: true, ..list }), ..Default::default() };
    for (put, seconds) in [(of_group, 600), (of_others, 60)] {
        let start_ms = Some(scene.now_ms);
        let put = PutReservation { create: true, start_ms, duration_s: Some(seconds), node_counts: vec![1], ..put };
        assert!(matches!(scene.client(0, Body::PutReservation(put)), Outcome::Done(_)));
    }
    scene.later(3_600_000);
    tick(&mut scene);
    let of = |kind| reported(&scene, Span::Hour, kind)[&hour];
    assert_eq!([Kind::InUse, Kind::Unused].map(of), [4 * 660, 4 * 600]);
}

#[test]
fn time_in_suspension_is_not_charged() {
    let conf = SITE.replace("PriorityDecayHalfLife=2", "PriorityDecayHalfLife=0");
    let mut scene = Scene::up_with(&format!("{conf}{CONF}"));
    change(&mut scene, 0, [account("physics", ""), users("alice", "physics")]).unwrap();
    let sluid = scene.run(batch(), &[(0, 1)]);
    for (ms, resume) in [(10_000, false), (100_000, true), (5_000, false)] {
        scene.later(ms);
        tick(&mut scene);
        scene.later(ms);
        scene.suspend(sluid, resume);
    }
    scene.later(7_000);
    scene.cancel(ALICE, 1);
    assert_eq!(used(&scene, "physics", "alice"), 30);
}
