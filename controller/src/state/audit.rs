//! Reads entries of the audit, which are only on disk.

use std::ops::Range;

use muster_model::cluster::Table;
use muster_model::cluster::tables::audit::AuditSeries;
use muster_proto::durable::AuditRow;
use muster_raft_store::ReadError;
use prost::Message;

use super::local_replica::LocalReplica;

impl LocalReplica {
    /// The entries at these positions, the oldest first.
    pub(crate) fn audit(&self, series: AuditSeries, positions: Range<u64>) -> Result<Vec<AuditRow>, ReadError> {
        self.audit_rows(series, positions, usize::MAX)
    }

    /// The entry at `position`, or the first one after it.
    pub(crate) fn first_of_audit(&self, series: AuditSeries, position: u64) -> Result<Option<AuditRow>, ReadError> {
        Ok(self.audit_rows(series, position..u64::MAX, 1)?.pop())
    }

    fn audit_rows(&self, series: AuditSeries, at: Range<u64>, limit: usize) -> Result<Vec<AuditRow>, ReadError> {
        if at.is_empty() {
            return Ok(Vec::new());
        }
        let rows = self.replica.rows(Table::Audit, &series.key(at.start), Some(&series.key(at.end)), limit)?;
        let damaged = |key: &[u8]| {
            let key = key.escape_ascii();
            ReadError(format!("the row \"{key}\" of the audit is damaged on this controller: ask another one"))
        };
        rows.iter().map(|(key, value)| AuditRow::decode(&value[..]).map_err(|_| damaged(key))).collect()
    }
}
