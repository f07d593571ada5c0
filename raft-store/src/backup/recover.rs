//! Forced recovery: the majority is lost for good, and one replica continues alone with its own data.
//!
//! Changes that the lost replicas acknowledged and this one never received are lost. Entries at the end of its log that
//! were never acknowledged are applied.

use prost::Message;

use super::{BackupError, OlderJobs, SoleVoter, first_of_generation, next_generation, sole_membership};
use crate::encoding::{AppliedRecord, LogRecord, MembershipRecord, Payload, Position, VoteRecord};
use crate::identity::Identity;
use crate::store::{self, Fact, LogOp, Store, StoreKind, Watermark, failure};

/// Bytes of one read of the log.
const READ_BYTES: usize = 4 << 20;

/// A replica that continues alone, or could do so.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// Its identity. After a recovery it has the new generation.
    pub identity: Identity,
    /// The last entry in its log. Later entries are lost.
    pub last_index: u64,
    /// The term of that entry.
    pub last_term: u64,
    /// The last entry in its rows. The next start applies the entries after it.
    pub applied_index: u64,
    /// The members of the old generation, including this replica.
    pub members: Vec<u64>,
    /// Whether it had a vote. A learner may be far behind.
    pub voter: bool,
}

/// What a recovery of this store would start from. The replica must not run. Nothing is changed.
///
/// # Errors
/// The store belongs to no replica, is in use, or is damaged.
pub fn survivor(kind: &StoreKind) -> Result<Recovered, BackupError> {
    let store = store::open(kind)?;
    let found = inspect(&*store);
    store.close();
    found
}

/// Makes the replica of this store the only voter of a new generation. The replica must not run. The other replicas
/// must never start again with their old stores, because together they could be a majority of the old generation.
///
/// # Errors
/// The store belongs to no replica, is in use, or is damaged. Nothing was changed then.
pub fn recover(kind: &StoreKind, voter: &SoleVoter, older_jobs: OlderJobs) -> Result<Recovered, BackupError> {
    let store = store::open(kind)?;
    let recovered = recover_in(&*store, voter, older_jobs);
    store.close();
    recovered
}

fn recover_in(store: &dyn Store, voter: &SoleVoter, older_jobs: OlderJobs) -> Result<Recovered, BackupError> {
    let found = inspect(store)?;
    let generation = next_generation(found.identity.generation, voter);
    let identity = Identity { generation, name: voter.name.clone(), ..found.identity.clone() };
    let end = Position { term: found.last_term, index: found.last_index };
    let applied = store.rows().applied()?;
    append(store, end.max(applied.map_or(end, |applied| applied.at)), &identity, voter, older_jobs)?;
    store.set_identity(&identity)?;
    Ok(Recovered { identity, ..found })
}

fn inspect(store: &dyn Store) -> Result<Recovered, BackupError> {
    let identity = store.state().identity.ok_or_else(|| BackupError::NoReplica { path: store.path() })?;
    let end = log_end(store)?.ok_or_else(|| BackupError::NoReplica { path: store.path() })?;
    // The next start restores rows from the log that were never flushed.
    let applied = store.rows().applied()?;
    let membership = membership(store, end, applied.as_ref())?;
    Ok(Recovered {
        last_index: end.index,
        last_term: end.term,
        applied_index: applied.as_ref().map_or(0, |applied| applied.at.index),
        members: membership.members.iter().map(|member| member.replica).collect(),
        voter: membership.configs.iter().any(|voters| voters.replicas.contains(&identity.replica)),
        identity,
    })
}

pub(super) fn log_end(store: &dyn Store) -> Result<Option<Position>, BackupError> {
    let log = store.log();
    let last = log.last()?.map(LogRecord::decode).transpose().map_err(failure)?;
    let purged = log.fact(Fact::Purged)?.map(|bytes| Position::decode(&bytes[..])).transpose().map_err(failure)?;
    Ok(last.map(|last| last.at).max(purged))
}

/// The newest membership in the log or the rows.
fn membership(
    store: &dyn Store,
    end: Position,
    applied: Option<&AppliedRecord>,
) -> Result<MembershipRecord, BackupError> {
    let mut last = applied.map(|applied| applied.membership.clone()).unwrap_or_default();
    let mut from = applied.map_or(0, |applied| applied.at.index + 1);
    while from <= end.index {
        let records = store.log().read(from, end.index + 1, READ_BYTES)?;
        if records.is_empty() {
            break;
        }
        for record in records {
            let record = LogRecord::decode(record).map_err(failure)?;
            from = record.at.index + 1;
            if let Some(Payload::Membership(membership)) = record.payload {
                last = membership;
            }
        }
    }
    Ok(last)
}

/// Appends two entries of a new term: the membership with only this replica, and the first entry of the generation.
fn append(
    store: &dyn Store,
    end: Position,
    identity: &Identity,
    voter: &SoleVoter,
    older_jobs: OlderJobs,
) -> Result<(), BackupError> {
    let log = store.log();
    let voted = log.fact(Fact::Vote)?.map(|bytes| VoteRecord::decode(&bytes[..])).transpose().map_err(failure)?;
    let term = end.term.max(voted.map_or(0, |vote| vote.term)) + 1;
    let at = |steps| Position { term, index: end.index + steps };
    let membership = sole_membership(identity.replica, &voter.address, None);
    let membership = LogRecord { at: at(1), payload: Some(Payload::Membership(membership)) };
    // The time stamp can be 0, because the cluster time never goes back.
    let first = first_of_generation(at(2), identity, voter, 0, feature_level(store)?, None, older_jobs);
    let vote = VoteRecord { term, candidate: identity.replica, won: false };
    log.write(&[
        LogOp::Put { index: at(1).index, record: membership.encode_to_vec().into() },
        LogOp::Put { index: at(2).index, record: first.encode_to_vec().into() },
        LogOp::Set(Fact::Vote, vote.encode_to_vec()),
    ])?;
    log.sync()?;
    let sequence = log.watermark()?.map_or(1, |mark| mark.sequence + 1);
    log.set_watermark(&Watermark { sequence, last: Some(at(2)), vote: Some(vote) })?;
    Ok(())
}

fn feature_level(store: &dyn Store) -> Result<u32, BackupError> {
    use muster_model::cluster::Table;
    let rows = store.rows().range(Table::Meta, &[], None, 1)?;
    let meta = rows.first().map(|(_, row)| muster_proto::durable::MetaRow::decode(&row[..])).transpose();
    Ok(meta.map_err(failure)?.map_or(1, |meta| meta.feature_level))
}
