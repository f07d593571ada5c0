//! `EditHistory`: deletes rows of the history, and puts archived ones back (docs/internals/accounting.md#purges).
//!
//! The digest has the history as a sum. So no row may be deleted twice, and none written twice.

use muster_dialect::errno;
use muster_proto::durable::{Answer, EditHistory, MetaRow, RecordRow, StoredRow};
use prost::Message;

use crate::accounting::{Period, Span, month_of};
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::audit::AuditSeries;
use crate::cluster::tables::blobs::BlobKey;
use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::history::run_of_key;
use crate::cluster::tables::past_steps::StepKey;

/// Changes whenever rows are deleted from the history, or added with keys of the past.
pub fn history_version(meta: &MetaRow) -> u64 {
    meta.history_edits + meta.imported_runs + meta.imports
}

impl Cluster {
    pub(crate) fn edit_history(&mut self, command: &EditHistory) -> CommandResult {
        if command.version != history_version(&self.meta) {
            return Err(Refusal::new(errno::ESLURM_TRANSITION_STATE_NO_UPDATE, "the history has changed meanwhile"));
        }
        self.meta.history_edits += 1;
        // An import that has read the history before this command must read it again.
        self.meta.imported_runs += u64::from(!command.loaded.is_empty());
        self.take_from_history_sum(<[u8; 16]>::try_from(&command.deleted_sum[..]).map_or(0, u128::from_be_bytes));
        command.deleted.iter().for_each(|row| self.delete_past_row(row));
        let steps = command.deleted.iter().filter(|row| row.table == Table::StepHistory as u32);
        self.past_steps.forget_moved(&steps.filter_map(|row| StepKey::parse(&row.key)).collect());
        command.blanked.iter().for_each(|row| self.blank_audit_entry(row));
        let count = command.loaded.iter().filter(|row| self.load_past_row(row)).count();
        Ok(Answer { count: count as u32, ..done() })
    }

    /// Whether this run is over, and has written all its rows of the history.
    pub fn is_past_run(&self, sluid: u64, attempt: u32) -> bool {
        self.jobs.get(sluid).is_none_or(|job| attempt <= job.row.restarts) && !self.past_steps.has_aside(sluid, attempt)
    }

    fn delete_past_row(&mut self, row: &StoredRow) {
        match Table::of_number(row.table) {
            Some(Table::Records) => {
                let record = number_at(&row.key, 0).unwrap_or(0);
                self.records.purge(record, &mut self.changed);
            }
            Some(Table::Blobs) => {
                BlobKey::from_bytes(&row.key).iter().for_each(|key| self.blobs.let_go(key, &mut self.changed));
            }
            Some(Table::UsagePeriods) => _ = self.take_period(&row.key),
            Some(table) if table.is_history() => {
                self.changed.write_to_disk(Row { table, key: row.key.to_vec(), value: None });
            }
            _ => {}
        }
    }

    fn blank_audit_entry(&mut self, row: &StoredRow) {
        let position = number_at(&row.key, 1).unwrap_or(u64::MAX);
        let is_kept =
            |series: AuditSeries| series.key(position) == row.key && self.audit_positions(series).contains(&position);
        if AuditSeries::OF_USERS.into_iter().any(is_kept) {
            let (key, value) = (row.key.to_vec(), Some(row.value.to_vec()));
            self.changed.write_to_disk(Row { table: Table::Audit, key, value });
        }
    }

    /// Returns whether the row was stored.
    fn load_past_row(&mut self, row: &StoredRow) -> bool {
        match Table::of_number(row.table) {
            Some(Table::Records) => {
                RecordRow::decode(&row.value[..]).is_ok_and(|record| self.records.put_back(record, &mut self.changed))
            }
            Some(table) if self.is_key_of_past(table, &row.key) => {
                self.changed.write_to_disk(Row { table, key: row.key.to_vec(), value: Some(row.value.to_vec()) });
                true
            }
            _ => false,
        }
    }

    /// Whether no command will write this key. After a restore, an archive may be newer than the state.
    fn is_key_of_past(&self, table: Table, key: &[u8]) -> bool {
        let last_number = number_at(key, key.len().saturating_sub(8));
        match table {
            Table::History | Table::HistoryIndex => run_of_key(key).is_some_and(|(it, run)| self.is_past_run(it, run)),
            Table::StepHistory => StepKey::parse(key).is_some_and(|key| self.is_past_run(key.sluid, key.attempt)),
            Table::JobAmendments => last_number.is_some_and(|inverted| !inverted <= self.meta.amendments),
            Table::ImportedReports => last_number.is_some_and(|import| import <= self.meta.imports),
            Table::UsageReports => Period::parse(key).is_some_and(|period| {
                let open = self.report_horizon();
                period.start
                    < match period.span {
                        Span::Hour => open.hour_s,
                        Span::Day => open.day,
                        Span::Month => month_of(open.day),
                    }
            }),
            _ => false,
        }
    }
}

fn number_at(key: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*key.get(at..)?.first_chunk()?))
}
