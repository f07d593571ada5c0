//! Accounts, users and QOS that a trace names.

use std::collections::{BTreeMap, BTreeSet};

use muster_model::accounting::{Accounting, ROOT};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AddAccounts, AddQos, AddUsers, AssociationFilter, AssociationSettings, ModifyAccounts, NameChanges,
};

use crate::trace::{Trace, TraceJob};

/// Users that one change adds, because the cluster bounds the effects of a command.
const USERS_AT_ONCE: usize = 1_000;

/// Account and user of a job. A trace need not name them.
pub(crate) fn owner(job: &TraceJob) -> (String, String) {
    let or = |name: &str, default: &str| if name.is_empty() { default.to_owned() } else { name.to_owned() };
    (or(&job.account, ROOT), or(&job.user, "nobody"))
}

/// Changes that add what is not `known`: accounts below root, with equal shares and without limits.
pub(crate) fn missing(trace: &Trace, known: &Accounting) -> Vec<Change> {
    let mut members: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for job in &trace.jobs {
        let (account, user) = owner(job);
        if known.association_of(&user, &account, &job.partition).is_none() {
            members.entry(account).or_default().insert(user);
        }
    }
    let mut changes = missing_qos(trace, known);
    for (account, users) in members {
        changes.push(Change::AddAccounts(AddAccounts { names: vec![account.clone()], ..AddAccounts::default() }));
        for names in Vec::from_iter(users).chunks(USERS_AT_ONCE) {
            let (names, accounts) = (names.to_vec(), vec![account.clone()]);
            changes.push(Change::AddUsers(AddUsers { names, accounts, ..AddUsers::default() }));
        }
    }
    changes
}

/// The root account allows all QOS of the trace.
fn missing_qos(trace: &Trace, known: &Accounting) -> Vec<Change> {
    let used: BTreeSet<String> = trace.jobs.iter().map(|job| job.qos.clone()).collect();
    let add: Vec<String> = used.into_iter().filter(|name| !name.is_empty()).collect();
    let names = add.iter().filter(|name| !known.qos.contains_key(*name)).cloned().collect();
    let qos = Some(NameChanges { add, ..NameChanges::default() });
    let allow = ModifyAccounts {
        filter: Some(AssociationFilter { accounts: vec![ROOT.to_owned()], ..AssociationFilter::default() }),
        settings: Some(AssociationSettings { qos, ..AssociationSettings::default() }),
        ..ModifyAccounts::default()
    };
    vec![Change::AddQos(AddQos { names, settings: None }), Change::ModifyAccounts(allow)]
}
