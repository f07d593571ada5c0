//! The cluster that imports.

use muster_proto::durable::Import;
use muster_proto::wire::{Done, ImportPart, reply, request};

use crate::connect::{Reach, Refusal, block_on, unexpected};

/// See the module.
pub(super) struct Target<'a> {
    pub(super) reach: &'a Reach,
    /// The cluster only says which runs are new.
    pub(super) dry_run: bool,
}

impl Target<'_> {
    pub(super) fn send(&self, import: Import) -> Result<Done, String> {
        let part = ImportPart { import: Some(import), dry_run: self.dry_run };
        match block_on(self.reach.client.call(request::Body::Import(part))) {
            Ok(reply::Body::Done(done)) => Ok(done),
            other => Err(text(Refusal::of(&other.err().unwrap_or_else(unexpected), "whether this part was imported"))),
        }
    }

    /// Up to when earlier imports have read the history, seconds since the epoch; 0: there was none.
    pub(super) fn imported_until_s(&self) -> Result<u64, String> {
        Target { dry_run: true, ..*self }.send(Import::default()).map(|done| done.version)
    }
}

fn text(refusal: Refusal) -> String {
    refusal.before.into_iter().next().unwrap_or(refusal.text)
}
