//! The backlog of the completion feed (docs/internals/extensions.md#the-completion-feed). Memory has only its counts.

use muster_proto::durable::{FeedCounts, JobRow, JobSpec};
use prost::Message;

use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::history::{NOTE_BYTES_MAX, remembered};

/// Records that wait for the receiver of the completion feed: a day with 50 jobs a second. Further ones are dropped.
const FEED_BACKLOG_MAX: u64 = 5_000_000;

impl Cluster {
    /// All 0 in a cluster that never had a feed.
    pub fn feed_counts(&self) -> FeedCounts {
        self.meta.feed.unwrap_or_default()
    }

    /// Records that the receiver has not accepted yet.
    pub fn feed_backlog(&self) -> u64 {
        self.meta.feed.map_or(0, |counts| counts.added.saturating_sub(counts.removed))
    }

    /// Whether each run that ends gets a record.
    pub fn has_feed(&self) -> bool {
        self.settings().is_some_and(|settings| settings.has_feed)
    }

    pub(crate) fn add_to_feed(&mut self, mut run: JobRow) {
        // The row has it, so that the id of a record is the same in each delivery, also across an upgrade.
        run.cluster_tag = self.meta.cluster_id.last_chunk().copied().map_or(0, u64::from_be_bytes);
        let is_full = self.feed_backlog() >= FEED_BACKLOG_MAX;
        let counts = self.meta.feed.get_or_insert_default();
        if is_full {
            counts.dropped += 1;
            return;
        }
        run.spec = run.spec.map(|spec| {
            let text = &spec.dependency_text;
            let dependency_text = text[..text.floor_char_boundary(NOTE_BYTES_MAX)].to_owned();
            Box::new(JobSpec { dependency_text, ..remembered(*spec) })
        });
        self.changed.write_to_disk(row(counts.added, Some(run.encode_to_vec())));
        counts.added += 1;
    }

    pub(crate) fn remove_from_feed(&mut self, position: u64) {
        self.changed.write_to_disk(row(position, None));
        self.meta.feed.get_or_insert_default().removed += 1;
    }
}

fn row(position: u64, value: Option<Vec<u8>>) -> Row {
    Row { table: Table::Feed, key: position.to_be_bytes().to_vec(), value }
}
