//! Asks for the parts of a purge, one after the other.

use std::collections::BTreeSet;

use muster_channel::CallError;
use muster_proto::wire::{PurgeHistory, reply, request};

use crate::connect::{Reach, block_on, show_progress, unexpected};

/// What a purge has done, also if it has not ended.
#[derive(Debug, Default)]
pub(crate) struct Purge {
    pub(crate) records: u64,
    /// `HOST:PATH` of each.
    pub(crate) archives: BTreeSet<String>,
    pub(crate) failure: Option<CallError>,
}

pub(crate) fn purge(reach: &Reach, mut request: PurgeHistory) -> Purge {
    let mut purge = Purge::default();
    loop {
        match block_on(reach.client.call(request::Body::PurgeHistory(request.clone()))) {
            Ok(reply::Body::Purged(part)) => {
                purge.records += u64::from(part.records);
                purge.archives.extend(Some(part.archive).filter(|it| !it.is_empty()));
                request.position = part.next;
            }
            other => purge.failure = Some(other.err().unwrap_or_else(unexpected)),
        }
        if request.position.is_none() || purge.failure.is_some() {
            show_progress("");
            return purge;
        }
        show_progress(&format!("{} records so far", purge.records));
    }
}
