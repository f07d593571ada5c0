//! The limits that concern one user, each with its present use.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::qos::QosFlag;
use muster_proto::durable::{AssociationRow, Limit, LimitKind as Kind, QosRow};
use muster_proto::wire::{AccountingList, PartitionInfo};
use schemars::JsonSchema;
use serde::Serialize;

/// A limit that is set. Times are minutes, and memory is MiB.
#[derive(Serialize, JsonSchema)]
pub(super) struct SetLimit {
    /// As sacctmgr takes it.
    name: &'static str,
    tres: Option<String>,
    limit: u64,
    /// True: it is a percentage of the cluster or partition, because its QOS has the flag Relative.
    is_percent: bool,
}

/// A limit with the jobs that count against it.
#[derive(Serialize, JsonSchema)]
pub struct UserLimit {
    /// The account whose jobs count; null: all accounts.
    account: Option<String>,
    /// The user whose jobs count; null: all users.
    user: Option<String>,
    /// The partition of the association.
    partition: Option<String>,
    /// The QOS that has the limit; null: an association has it.
    qos: Option<String>,
    #[serde(flatten)]
    set: SetLimit,
    /// Whether it holds for each job by itself.
    per_job: bool,
    /// Null: it holds for each job, or PrivateData may hide the use.
    used: Option<u64>,
}

/// What the limits of a user are read from.
pub struct LimitSources<'a> {
    pub user: &'a str,
    /// With the use of limits.
    pub list: &'a AccountingList,
    pub partitions: &'a [PartitionInfo],
    /// With `PrivateData=usage`, the user who asks. Missing use of others is then unknown, and not 0.
    pub private_to: Option<&'a str>,
}

/// The jobs that count against a limit. Empty names stand for all.
#[derive(Clone, Copy, Default)]
struct Holder<'a> {
    association: u32,
    qos: &'a str,
    account: &'a str,
    user: &'a str,
    partition: &'a str,
    is_relative: bool,
}

/// Who shares a limit, and the kind under which its use is counted.
#[derive(Clone, Copy)]
enum Scope {
    Group(Kind),
    User(Kind),
    Account(Kind),
    Job,
}

impl LimitSources<'_> {
    /// The limits of the user's associations, of the accounts above them, and of each QOS that the user's jobs can have.
    pub fn limits(&self) -> Vec<UserLimit> {
        let rows = self.list.associations.iter().filter_map(|it| it.row.as_ref().zip(it.in_force.as_ref()));
        let accounts: BTreeMap<_, _> =
            rows.clone().filter(|(row, _)| row.user.is_empty()).map(|(row, _)| (&row.account, row)).collect();
        let mut qos: BTreeSet<_> = self.partitions.iter().filter_map(|it| it.keys.get("QoS")).collect();
        let (mut all, mut own, mut above) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
        for (row, in_force) in rows.filter(|(row, _)| row.user.eq_ignore_ascii_case(self.user)) {
            all.extend(self.of_association(row, &in_force.limits));
            own.insert(row.account.as_str());
            qos.extend(in_force.qos.iter().flat_map(|it| &it.add));
            let lineage = std::iter::successors(accounts.get(&row.account), |it| accounts.get(&it.parent));
            above.extend(lineage.map(|it| (it.association, *it)));
        }
        all.extend(above.into_values().flat_map(|row| self.of_association(row, &[])));
        all.extend(self.list.qos.iter().filter(|it| qos.contains(&it.name)).flat_map(|it| self.of_qos(it, &own)));
        all
    }

    fn of_association(&self, row: &AssociationRow, in_force: &[Limit]) -> Vec<UserLimit> {
        let AssociationRow { association, account, user, partition, .. } = row;
        let holder = Holder { association: *association, account, user, partition, ..Holder::default() };
        limits_of_association(row, in_force).map(|limit| self.with_use(limit, holder)).collect()
    }

    fn of_qos(&self, row: &QosRow, accounts: &BTreeSet<&str>) -> Vec<UserLimit> {
        let all = Holder { qos: &row.name, is_relative: is_relative(row), ..Holder::default() };
        let each = |limit: &Limit| match describe(limit.kind()).1 {
            Scope::Group(_) | Scope::Job => vec![self.with_use(limit, all)],
            Scope::User(_) => vec![self.with_use(limit, Holder { user: self.user, ..all })],
            Scope::Account(_) => {
                accounts.iter().map(|account| self.with_use(limit, Holder { account, ..all })).collect()
            }
        };
        row.limits.iter().flat_map(each).collect()
    }

    fn with_use(&self, limit: &Limit, holder: Holder<'_>) -> UserLimit {
        let (_, scope) = describe(limit.kind());
        let used = match scope {
            Scope::Group(kind) | Scope::User(kind) | Scope::Account(kind) => self.used(holder, kind, &limit.tres),
            Scope::Job => None,
        };
        let [account, user, partition, qos] = [holder.account, holder.user, holder.partition, holder.qos]
            .map(|name| (!name.is_empty()).then(|| name.to_owned()));
        let per_job = matches!(scope, Scope::Job);
        UserLimit { account, user, partition, qos, set: SetLimit::of(limit, holder.is_relative), per_job, used }
    }

    fn used(&self, holder: Holder<'_>, kind: Kind, tres: &str) -> Option<u64> {
        let Holder { association, qos, account, user, .. } = holder;
        let mut uses = self.list.uses.iter().filter(|it| it.association == association && it.qos == qos);
        let Some(found) = uses.find(|it| it.account == account && it.user.eq_ignore_ascii_case(user)) else {
            let is_of_all = account.is_empty() && user.is_empty();
            return (is_of_all || self.private_to.is_none_or(|name| name.eq_ignore_ascii_case(user))).then_some(0);
        };
        let used = found.used.iter().find(|it| it.kind() == kind && it.tres == tres).map_or(0, |it| it.value);
        Some(if kind == Kind::GrpWall { used / 60 } else { used })
    }
}

impl SetLimit {
    pub(super) fn of(limit: &Limit, is_relative: bool) -> Self {
        let tres = (!limit.tres.is_empty()).then(|| limit.tres.clone());
        let is_percent = is_relative && tres.is_some();
        let value = if is_percent { limit.value.min(100) } else { limit.value };
        Self { name: describe(limit.kind()).0, tres, limit: value, is_percent }
    }
}

/// The limits that an association shares with those below it are its own. The others may be inherited.
pub(super) fn limits_of_association<'a>(
    row: &'a AssociationRow,
    in_force: &'a [Limit],
) -> impl Iterator<Item = &'a Limit> {
    let is_shared = |limit: &&Limit| matches!(describe(limit.kind()).1, Scope::Group(_));
    row.limits.iter().filter(is_shared).chain(in_force.iter().filter(move |it| !is_shared(it)))
}

pub(super) fn is_relative(row: &QosRow) -> bool {
    row.flags.iter().any(|flag| QosFlag::parse(flag) == Some(QosFlag::Relative))
}

fn describe(kind: Kind) -> (&'static str, Scope) {
    match kind {
        Kind::GrpJobs => ("GrpJobs", Scope::Group(Kind::GrpJobs)),
        Kind::GrpJobsAccrue => ("GrpJobsAccrue", Scope::Group(Kind::GrpJobsAccrue)),
        Kind::GrpSubmitJobs => ("GrpSubmitJobs", Scope::Group(Kind::GrpSubmitJobs)),
        Kind::GrpTres => ("GrpTRES", Scope::Group(Kind::GrpTres)),
        Kind::GrpTresMins => ("GrpTRESMins", Scope::Group(Kind::GrpTresMins)),
        Kind::GrpTresRunMins => ("GrpTRESRunMins", Scope::Group(Kind::GrpTresRunMins)),
        Kind::GrpWall => ("GrpWall", Scope::Group(Kind::GrpWall)),
        Kind::MaxJobs => ("MaxJobs", Scope::User(Kind::GrpJobs)),
        Kind::MaxJobsAccrue => ("MaxJobsAccrue", Scope::User(Kind::GrpJobsAccrue)),
        Kind::MaxSubmitJobs => ("MaxSubmitJobs", Scope::User(Kind::GrpSubmitJobs)),
        Kind::MaxTresPerUser => ("MaxTRESPerUser", Scope::User(Kind::GrpTres)),
        Kind::MaxTresRunMinsPerUser => ("MaxTRESRunMinsPerUser", Scope::User(Kind::GrpTresRunMins)),
        Kind::MaxJobsPerAccount => ("MaxJobsPerAccount", Scope::Account(Kind::GrpJobs)),
        Kind::MaxJobsAccruePerAccount => ("MaxJobsAccruePerAccount", Scope::Account(Kind::GrpJobsAccrue)),
        Kind::MaxSubmitJobsPerAccount => ("MaxSubmitJobsPerAccount", Scope::Account(Kind::GrpSubmitJobs)),
        Kind::MaxTresPerAccount => ("MaxTRESPerAccount", Scope::Account(Kind::GrpTres)),
        Kind::MaxTresRunMinsPerAccount => ("MaxTRESRunMinsPerAccount", Scope::Account(Kind::GrpTresRunMins)),
        Kind::MaxTresPerJob => ("MaxTRESPerJob", Scope::Job),
        Kind::MaxTresPerNode => ("MaxTRESPerNode", Scope::Job),
        Kind::MaxTresMinsPerJob => ("MaxTRESMinsPerJob", Scope::Job),
        Kind::MaxWallPerJob => ("MaxWall", Scope::Job),
        Kind::MinTresPerJob => ("MinTRESPerJob", Scope::Job),
        Kind::MinPrioThreshold => ("MinPrioThreshold", Scope::Job),
        Kind::Unspecified => ("Unknown", Scope::Job),
    }
}
