//! What accounting remembers: transactions, deleted rows, events, and the history of jobs.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::command::Body;
use muster_proto::durable::record_row::About;
use muster_proto::durable::{AssociationFilter, LimitKind, PurgeJobs, Series};

use super::accounting::{change, limits, modify_account, site, texts};
use crate::cluster::testing::*;
use crate::cluster::*;

#[test]
fn each_changed_row_has_a_transaction_and_a_refused_change_has_none() {
    let mut scene = site();
    let last = scene.cluster.records.after(Series::Transactions, 0).next_back().unwrap().record;
    let jobs = |most| modify_account("physics", |it| it.settings = limits(&[(LimitKind::MaxJobs, most)]));
    let bob = Change::DeleteUsers(AssociationFilter { users: texts("bob"), ..AssociationFilter::default() });
    change(&mut scene, BOB, [jobs(9)]).unwrap_err();
    for next in [jobs(4), jobs(4), jobs(u64::MAX), bob] {
        change(&mut scene, 0, [next]).unwrap();
    }
    let records = &scene.cluster.records;
    let lines = records.after(Series::Transactions, last).map(|row| match &row.about {
        Some(About::Transaction(it)) => format!("{}|{}|{}|{}", it.action, it.actor, it.target, it.info),
        other => panic!("{other:?}"),
    });
    let expected = [
        "Modify Associations|root|(id_assoc=3)|max_jobs=4",
        "Modify Associations|root|(id_assoc=3)|max_jobs=NULL",
        "Remove Users|root|name='bob'|",
        "Remove Associations|root|id_assoc=6|",
    ];
    assert_eq!(lines.collect::<Vec<_>>(), expected);
    assert_eq!([Series::UserTransactions, Series::Deletions].map(|it| records.after(it, 0).count()), [0, 2]);
    assert_eq!(scene.reloaded().records, *records);
}

#[test]
fn a_node_has_an_event_for_as_long_as_it_is_down() {
    let conf = CONF.replace("ReturnToService=1", "ReturnToService=2");
    let mut scene = Scene::up_with(&format!("AccountingStorageType=accounting_storage/slurmdbd\n{conf}"));
    let events = |scene: &Scene| -> Vec<(u64, u64)> {
        scene.cluster.records.after(Series::NodeEvents, 0).map(|row| (row.start_ms, row.end_ms)).collect()
    };
    scene.lose(0);
    let lost_ms = scene.cluster.now_ms();
    assert_eq!(events(&scene), [(lost_ms, 0)]);
    scene.later(5_000);
    scene.register(0, "another boot", 1);
    assert_eq!(events(&scene), [(lost_ms, scene.cluster.now_ms())]);
    assert_eq!(scene.cluster.records.after(Series::ClusterEvents, 0).count(), 1);
}

#[test]
fn nojobs_and_nosteps_keep_jobs_and_steps_out_of_the_history() {
    for (word, expected) in [("none", [true, true]), ("nosteps", [true, false]), ("nojobs", [false, false])] {
        let lines = format!("AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce={word}\n");
        let mut scene = Scene::up_with(&format!("{lines}{CONF}"));
        let sluid = scene.run(batch(), &[(0, 1)]);
        scene.exit(sluid, 0, BATCH, 0);
        scene.released(sluid, 0);
        scene.later(3_600_000);
        scene.lead(Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] }));
        let has_rows = |table| scene.disk.keys().any(|(of, _)| *of == table);
        assert_eq!([Table::History, Table::StepHistory].map(has_rows), expected, "{word}");
    }
}
