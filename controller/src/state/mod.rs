//! This controller's copy of the replicated state: how to read it, how old it may be, what changed lately, and which requests wait
//! for a change.

mod audit;
mod freshness;
mod journal;
mod keepalives;
mod local_replica;
mod waiters;

pub(crate) use freshness::{AGE_MS_MAX, Freshness};
pub(crate) use journal::{Change, ChangeJournal};
pub(crate) use keepalives::Keepalives;
pub(crate) use local_replica::{LocalReplica, PART_RECORDS};
pub(crate) use waiters::JobWaiters;
