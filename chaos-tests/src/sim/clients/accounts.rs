//! With `--accounts`: an administrator makes accounts, QOS and limits, and users choose a QOS for each job.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountingChange, AddAccounts, AddQos, AddUsers, AssociationSettings, ChangeAccounting, JobSpec, Limit, LimitKind,
    NameChanges, QosSettings,
};
use muster_proto::wire::request;

use super::{patient, until_told};
use crate::oracle::accounts::{ACCOUNTS, Bound, LIMITS, QOS};
use crate::sim::chance::Dice;
use crate::sim::site::{SLURM_UID, users};
use crate::sim::world::World;

/// Before the first job.
pub(super) async fn make(world: &World) {
    let accounts = ACCOUNTS.map(|(name, parent)| {
        let mut limits = limits(name);
        limits.push(Limit { kind: LimitKind::MaxJobsAccrue.into(), tres: String::new(), value: 2 });
        let settings = Some(AssociationSettings { limits, ..AssociationSettings::default() });
        Change::AddAccounts(AddAccounts {
            names: vec![name.into()],
            parent: parent.into(),
            settings,
            ..Default::default()
        })
    });
    let qos = QOS.map(|(name, factor)| {
        let preempt = (name == "urgent").then(|| NameChanges { add: vec!["low".into()], ..NameChanges::default() });
        let (usage_factor, priority) = (Some(factor * 1_000_000), Some(factor as u32));
        let settings = QosSettings { limits: limits(name), preempt, usage_factor, priority, ..QosSettings::default() };
        Change::AddQos(AddQos { names: vec![name.into()], settings: Some(settings) })
    });
    let users = users(&world.shape).0.into_iter().filter(|user| user.uid != 0).zip(ACCOUNTS.iter().cycle());
    let users = users.map(|(user, (account, _))| {
        Change::AddUsers(AddUsers { names: vec![user.name], accounts: vec![(*account).into()], ..AddUsers::default() })
    });
    let changes = qos.into_iter().chain(accounts).chain(users).map(|change| AccountingChange { change: Some(change) });
    let body = request::Body::ChangeAccounting(ChangeAccounting { changes: changes.collect() });
    let told = until_told(&patient(world, SLURM_UID, "sacctmgr"), body).await;
    world.oracle.seen().turned_away.extend(told.err().map(|why| ("the accounts".to_owned(), why)));
}

fn limits(name: &str) -> Vec<Limit> {
    let limit = |&(_, bound, value): &(&str, Bound, u64)| {
        let (kind, tres) = match bound {
            Bound::Cpus => (LimitKind::GrpTres, "cpu"),
            Bound::Jobs => (LimitKind::GrpJobs, ""),
            Bound::JobsOfUser => (LimitKind::MaxJobs, ""),
        };
        Limit { kind: kind.into(), tres: tres.into(), value }
    };
    LIMITS.iter().filter(|(of, ..)| *of == name).map(limit).collect()
}

/// Urgent jobs insist on a node, so that they have to preempt although the cluster is not full.
pub(super) fn choose_qos(dice: &mut Dice, spec: &mut JobSpec) {
    spec.policy.qos = ["low", "low", "low", "plain", "urgent"][dice.index(5)].into();
    if spec.policy.qos == "urgent" {
        spec.request.required_nodes = "n1".into();
    }
}
