//! Programs of the site that the leader has to run.

use std::collections::BTreeSet;

use muster_proto::durable::{CallRow, call_row::Kind};

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::rows::Rows;

/// Calls of one kind that run at the same time. Slow epilogs or triggers do not delay prologs.
const RUNNING_CALLS_MAX: usize = 128;

/// Rows by id.
#[derive(Clone, Debug, Default)]
pub struct CallTable {
    pub(super) rows: Rows<CallRow>,
    /// Derived: (kind, id).
    by_kind: BTreeSet<(Kind, u64)>,
    /// Derived: (sluid, id).
    by_job: BTreeSet<(u64, u64)>,
}

impl CallTable {
    /// The calls that should be running: the oldest of each kind. Those of one job run one after the other.
    pub fn runnable(&self) -> impl Iterator<Item = &CallRow> {
        [Kind::Prolog, Kind::Epilog, Kind::Command, Kind::UserCommand, Kind::Resume, Kind::Suspend]
            .into_iter()
            .flat_map(move |kind| {
                let rows = self.ids_of(kind).filter_map(|id| self.rows.get(&id));
                rows.filter(|row| row.sluid == 0 || self.first_of(row.sluid) == Some(row.id)).take(RUNNING_CALLS_MAX)
            })
    }

    /// The calls of one kind, oldest first.
    pub(crate) fn ids_of(&self, kind: Kind) -> impl Iterator<Item = u64> {
        self.by_kind.range((kind, 0)..=(kind, u64::MAX)).map(|(_, id)| *id)
    }

    /// The id of a job's oldest call.
    pub(crate) fn first_of(&self, sluid: u64) -> Option<u64> {
        self.by_job.range((sluid, 0)..=(sluid, u64::MAX)).next().map(|(_, id)| *id)
    }

    /// Whether a call of this kind would start at once.
    pub(crate) fn has_room(&self, kind: Kind) -> bool {
        self.ids_of(kind).nth(RUNNING_CALLS_MAX - 1).is_none()
    }

    /// Whether the call has not ended.
    pub(crate) fn has(&self, id: u64) -> bool {
        self.rows.get(&id).is_some()
    }

    pub(crate) fn remove(&mut self, id: u64, changed: &mut ChangedRows) -> Option<CallRow> {
        let row = self.rows.remove(&id, changed)?;
        self.by_kind.remove(&(row.kind(), id));
        self.by_job.remove(&(row.sluid, id));
        Some(row)
    }

    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        let row = self.rows.load(key, value)?;
        self.by_kind.insert((row.kind(), row.id));
        self.by_job.insert((row.sluid, row.id));
        Ok(())
    }
}

impl Cluster {
    /// Stores a call under a new id, and returns that. Calls and mails share their ids.
    pub(crate) fn add_call(&mut self, row: CallRow) -> u64 {
        let id = self.meta.next_outbox;
        self.meta.next_outbox += 1;
        self.calls.by_kind.insert((row.kind(), id));
        self.calls.by_job.insert((row.sluid, id));
        self.calls.rows.put(id, CallRow { id, ..row }, &mut self.changed);
        id
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::testing::Scene;

    #[test]
    fn prologs_that_wait_for_an_epilog_do_not_delay_others() {
        let mut cluster = Scene::up().cluster;
        let waiting = (1..=RUNNING_CALLS_MAX as u64).flat_map(|sluid| [(sluid, Kind::Epilog), (sluid, Kind::Prolog)]);
        for (sluid, kind) in waiting.chain([(999, Kind::Prolog)]) {
            cluster.add_call(CallRow { sluid, kind: kind.into(), ..CallRow::default() });
        }
        assert!(cluster.calls.runnable().any(|row| row.sluid == 999));
    }
}
