//! The column families of the rows: one for each table, and the default one for the applied record.
//!
//! RocksDB opens a database for writing only if all of its families are named. So a store has no family that the
//! previous release does not know, until a row is written to it.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::Arc;

use muster_model::cluster::Table;
use rocksdb::{BoundColumnFamily, ColumnFamilyDescriptor, Options};

use super::rocks_log::{Database, set_file_format};
use super::{Compactions, failure};

/// A handle of one family.
pub(super) type Family<'a> = Arc<BoundColumnFamily<'a>>;

const MEMTABLE_BYTES: usize = 64 << 20;
/// Tables that get their family with their first row, so that a store which this program refuses still opens in the
/// release that has written it. A new table belongs here.
const CREATED_WITH_FIRST_ROW: [Table; 6] =
    [Table::Resources, Table::Feed, Table::PowerRules, Table::Trust, Table::Automation, Table::FenceProbes];

/// The tables that a store has from its first start.
pub(super) fn created_at_start() -> Vec<Table> {
    Table::ALL.into_iter().filter(|table| !CREATED_WITH_FIRST_ROW.contains(table)).collect()
}

/// The names of the families that exist. None if there is no database.
pub(super) fn existing(directory: &Path) -> Result<Vec<String>, rocksdb::Error> {
    if directory.join("CURRENT").exists() { Database::list_cf(&Options::default(), directory) } else { Ok(Vec::new()) }
}

/// The families to open: those that exist, known or not, and those of `tables`.
pub(super) fn descriptors(
    directory: &Path,
    tables: &[Table],
    compactions: Compactions,
) -> Result<Vec<ColumnFamilyDescriptor>, rocksdb::Error> {
    let tables = tables.iter().copied().map(family_name);
    let mut names: BTreeSet<String> = tables.chain([rocksdb::DEFAULT_COLUMN_FAMILY_NAME]).map(str::to_owned).collect();
    names.extend(existing(directory)?);
    let mut options = family_options();
    options.set_disable_auto_compactions(compactions == Compactions::Off);
    Ok(names.into_iter().map(|name| ColumnFamilyDescriptor::new(name, options.clone())).collect())
}

/// `None`: the table has never had a row.
pub(super) fn family(db: &Database, table: Table) -> Option<Family<'_>> {
    db.cf_handle(family_name(table))
}

/// Creates the family if it does not exist. Only one thread at a time may call this.
pub(super) fn family_for_writing(db: &Database, table: Table) -> io::Result<Family<'_>> {
    if let Some(family) = family(db, table) {
        return Ok(family);
    }
    db.create_cf(family_name(table), &family_options()).map_err(failure)?;
    family(db, table).ok_or_else(|| failure(format!("no column family {}", family_name(table))))
}

fn family_options() -> Options {
    let mut options = Options::default();
    options.set_write_buffer_size(MEMTABLE_BYTES);
    set_file_format(&mut options);
    options
}

/// DURABLE: the name of each column family.
pub(super) fn family_name(table: Table) -> &'static str {
    match table {
        Table::Meta => "meta",
        Table::Config => "config",
        Table::Replicas => "replicas",
        Table::Nodes => "nodes",
        Table::Partitions => "partitions",
        Table::JoinTokens => "join_tokens",
        Table::Jobs => "jobs",
        Table::Requests => "requests",
        Table::Blobs => "blobs",
        Table::BlobBytes => "blob_bytes",
        Table::History => "history",
        Table::Work => "work",
        Table::Outbox => "outbox",
        Table::Crontabs => "crontabs",
        Table::Triggers => "triggers",
        Table::ArrayMails => "array_mails",
        Table::Calls => "calls",
        Table::Fences => "fences",
        Table::Steps => "steps",
        Table::StepProgress => "step_progress",
        Table::StepHistory => "step_history",
        Table::HistoryIndex => "history_index",
        Table::Reservations => "reservations",
        Table::Accounts => "accounts",
        Table::Users => "users",
        Table::Associations => "associations",
        Table::Qos => "qos",
        Table::Resources => "resources",
        Table::Usages => "usages",
        Table::UsagePeriods => "usage_periods",
        Table::UsageReports => "usage_reports",
        Table::ImportedReports => "imported_reports",
        Table::Adoptions => "adoptions",
        Table::Records => "records",
        Table::JobAmendments => "job_amendments",
        Table::Audit => "audit",
        Table::Feed => "feed",
        Table::PowerRules => "power_rules",
        Table::Trust => "trust",
        Table::Automation => "automation",
        Table::FenceProbes => "fence_probes",
    }
}
