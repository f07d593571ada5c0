//! Associations, QOS and fair shares as the web page shows them, each with all limits that are set.

use muster_proto::wire::{AccountingList, AssociationInfo, ShareInfo, ShareList};
use schemars::JsonSchema;
use serde::Serialize;

use super::limits::{SetLimit, is_relative, limits_of_association};
use crate::records::raw_shares;

/// The unit of a stored factor.
const MILLION: f64 = 1e6;
/// The unit of a fraction in a list of shares.
const WHOLE: f64 = 4_294_967_296.0;

/// The associations, as in `sacctmgr show associations`.
#[derive(Serialize, JsonSchema)]
pub struct AssociationRows {
    associations: Vec<Association>,
}

/// An account, or a user in an account.
#[derive(Serialize, JsonSchema)]
struct Association {
    id: u32,
    account: String,
    /// The account above an account. Empty for a user, and for the root.
    parent: String,
    user: String,
    partition: String,
    /// With those that it inherits.
    qos: Vec<String>,
    /// With those that it inherits.
    limits: Vec<SetLimit>,
}

/// The QOS, as in `sacctmgr show qos`.
#[derive(Serialize, JsonSchema)]
pub struct QosRows {
    qos: Vec<Qos>,
}

/// One QOS.
#[derive(Serialize, JsonSchema)]
struct Qos {
    name: String,
    description: String,
    priority: u32,
    usage_factor: f64,
    flags: Vec<String>,
    /// The QOS whose jobs it may preempt.
    preempts: Vec<String>,
    limits: Vec<SetLimit>,
}

/// The fair shares, as in `sshare`.
#[derive(Serialize, JsonSchema)]
pub struct ShareRows {
    shares: Vec<Share>,
}

/// The share of one association. Fractions are from 0 to 1, and null where sshare prints none.
#[derive(Serialize, JsonSchema)]
struct Share {
    /// That of the association.
    id: u32,
    account: String,
    user: String,
    partition: String,
    /// RawShares: a number, "parent", or empty for the root.
    shares: String,
    norm_shares: Option<f64>,
    effective_usage: f64,
    fair_share: Option<f64>,
}

impl From<AccountingList> for AssociationRows {
    fn from(list: AccountingList) -> Self {
        let association = |AssociationInfo { row, in_force, .. }| {
            let (row, in_force) = (row?, in_force.unwrap_or_default());
            let limits = limits_of_association(&row, &in_force.limits).map(|it| SetLimit::of(it, false)).collect();
            Some(Association {
                id: row.association,
                parent: if row.user.is_empty() { row.parent } else { String::new() },
                account: row.account,
                user: row.user,
                partition: row.partition,
                qos: in_force.qos.map(|it| it.add).unwrap_or_default(),
                limits,
            })
        };
        Self { associations: list.associations.into_iter().filter_map(association).collect() }
    }
}

impl From<AccountingList> for QosRows {
    fn from(list: AccountingList) -> Self {
        let qos = list.qos.into_iter().map(|row| Qos {
            limits: row.limits.iter().map(|it| SetLimit::of(it, is_relative(&row))).collect(),
            name: row.name,
            description: row.description,
            priority: row.priority,
            usage_factor: row.usage_factor.map_or(1.0, |millionths| millionths as f64 / MILLION),
            flags: row.flags,
            preempts: row.preempt,
        });
        Self { qos: qos.collect() }
    }
}

impl From<ShareList> for ShareRows {
    fn from(list: ShareList) -> Self {
        let fraction = |value: u64| value as f64 / WHOLE;
        let share = |info: ShareInfo| Share {
            id: info.association,
            shares: raw_shares(&info),
            account: info.account,
            user: info.user,
            partition: info.partition,
            norm_shares: info.norm_shares.map(fraction),
            effective_usage: fraction(info.effective_usage),
            fair_share: info.fair_share.map(fraction),
        };
        Self { shares: list.shares.into_iter().map(share).collect() }
    }
}
