//! The accounts of a large site: 1,000 accounts on two levels, 10,000 users and 200 QOS, all with limits.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountingChange, AddAccounts, AddQos, AddUsers, AssociationSettings, ChangeAccounting, JobSpec, Limit, LimitKind,
    NameChanges, QosSettings,
};

const ACCOUNTS: u32 = 1_000;
/// The first accounts. All others are below them.
const DEPARTMENTS: u32 = 20;
pub(super) const USERS: u32 = 10_000;
const QOS: u32 = 200;
/// The uid of the first user.
pub(super) const FIRST_UID: u32 = 200_000;
/// Changes in one command.
const AT_ONCE: usize = 200;

/// The lines of slurm.conf that make them count.
pub(super) const CONF: &str = "AccountingStorageType=accounting_storage/slurmdbd\n\
    AccountingStorageEnforce=associations,limits,qos\nPriorityType=priority/multifactor\n\
    PriorityWeightAge=1000\nPriorityWeightFairshare=10000\nPriorityWeightQOS=1000\n";

pub(super) fn user_name(user: u32) -> String {
    format!("u{user}")
}

/// Makes the job one of this user, with the user's account and QOS.
pub(super) fn of_user(mut spec: JobSpec, user: u32) -> JobSpec {
    (spec.identity.uid, spec.identity.user_name) = (FIRST_UID + user, user_name(user));
    (spec.policy.account, spec.policy.qos) = (format!("a{}", user % ACCOUNTS), format!("q{}", user % QOS));
    spec
}

/// The commands that create them.
pub(super) fn commands() -> Vec<ChangeAccounting> {
    let all = (0..QOS).map(qos).chain((0..ACCOUNTS).map(account)).chain((0..ACCOUNTS).map(users));
    let all: Vec<_> = all.map(|change| AccountingChange { change: Some(change) }).collect();
    all.chunks(AT_ONCE).map(|changes| ChangeAccounting { changes: changes.to_vec() }).collect()
}

fn qos(number: u32) -> Change {
    let limits = vec![limit(LimitKind::MaxJobs, "", 50)];
    let settings = Some(QosSettings { priority: Some(number), limits, ..QosSettings::default() });
    Change::AddQos(AddQos { names: vec![format!("q{number}")], settings })
}

fn account(number: u32) -> Change {
    let (parent, cpus) = match number < DEPARTMENTS {
        true => (String::new(), 200_000),
        false => (format!("a{}", number % DEPARTMENTS), 8_000),
    };
    let settings = Some(AssociationSettings {
        shares: Some(1 + number % 7),
        qos: Some(NameChanges { add: vec![format!("q{}", number % QOS)], ..NameChanges::default() }),
        limits: vec![limit(LimitKind::GrpTres, "cpu", cpus)],
        ..AssociationSettings::default()
    });
    Change::AddAccounts(AddAccounts { names: vec![format!("a{number}")], parent, settings, ..AddAccounts::default() })
}

fn users(account: u32) -> Change {
    let names = (account..USERS).step_by(ACCOUNTS as usize).map(user_name).collect();
    Change::AddUsers(AddUsers { names, accounts: vec![format!("a{account}")], ..AddUsers::default() })
}

fn limit(kind: LimitKind, tres: &str, value: u64) -> Limit {
    Limit { kind: kind.into(), tres: tres.to_owned(), value }
}
