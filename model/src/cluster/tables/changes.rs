//! The result of applying a batch: rows to store, and events that wake loops.

use thiserror::Error;

/// The tables of the replicated state. Their numbers are durable: each key in a snapshot begins with one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Table {
    /// One row, key empty: `MetaRow`.
    Meta = 1,
    /// Key: version, 8 bytes big endian: `ConfigRow`.
    Config = 2,
    /// Key: replica id, 8 bytes: `ReplicaRow`.
    Replicas = 3,
    /// Key: node index, 4 bytes: `NodeRow`.
    Nodes = 4,
    /// Key: name: `PartitionRow`.
    Partitions = 5,
    /// Key: sluid, 8 bytes: `JobRow` of jobs that are still in memory.
    Jobs = 6,
    /// Key: principal (4) and request id (16): `RequestRow`.
    Requests = 7,
    /// Key: uid of the owner (4) and hash (32): `BlobRow`. The bytes are in `BlobBytes`.
    Blobs = 8,
    /// Key: that of the blob (36) and offset (8): up to 512 KiB of raw bytes. Only on disk.
    BlobBytes = 9,
    /// Key: see `tables/history.rs`: the `JobRow` of one run that is over. Only on disk.
    History = 10,
    /// Key: work id, 8 bytes: `WorkRow`.
    Work = 11,
    /// Key: outbox id, 8 bytes: `OutboxRow`.
    Outbox = 12,
    /// Key: id of the operation, 8 bytes: `FenceRow`.
    Fences = 13,
    /// Key: sluid (8), attempt (4), step (4): `StepRecord` as created.
    Steps = 14,
    /// The same key: `StepProgress`; no row: no progress yet.
    StepProgress = 15,
    /// The same key: `StepRecord` with its progress, of attempts that are over. Only on disk.
    StepHistory = 16,
    /// Index of the history by job, user and account. Key: see `tables/history.rs`; the value is empty. Only on disk.
    HistoryIndex = 17,
    /// Key: name: `ReservationRow`.
    Reservations = 18,
    /// Key: name: `AccountRow`.
    Accounts = 19,
    /// Key: name: `UserRow`.
    Users = 20,
    /// Key: id, 4 bytes: `AssociationRow`.
    Associations = 21,
    /// Key: name: `QosRow`.
    Qos = 22,
    /// Key: kind (1: association, 2: QOS) and id (4): `UsageRow`.
    Usages = 24,
    /// Usage in hours, days and months that are not over. Key: see `accounting/period.rs`: `UsageRow`.
    UsagePeriods = 25,
    /// The same of periods that are over. Only on disk.
    UsageReports = 26,
    /// Key: `RecordRow.record`, 8 bytes: `RecordRow`.
    Records = 27,
    /// Key: see `tables/amendments.rs`: `JobAmendment`. Only on disk.
    JobAmendments = 28,
    /// Key: see `tables/audit.rs`: `AuditRow`. Only on disk.
    Audit = 35,
    /// Key: as in `UsageReports`, then the number of the import (8): `UsageRow`. Only on disk.
    ImportedReports = 38,
    /// Key: sluid, 8 bytes: `AdoptionRow`.
    Adoptions = 39,
    /// Key: id, 8 bytes: `CallRow`.
    Calls = 40,
    /// Key: sluid of the array, 8 bytes: `ArrayMailRow`.
    ArrayMails = 41,
    /// Key: id, 8 bytes: `TriggerRow`.
    Triggers = 42,
    /// Key: uid, 4 bytes: `CrontabRow`.
    Crontabs = 43,
    /// Key: id: `JoinTokenRow`.
    JoinTokens = 62,
    /// Key: `name@server`: `ResourceRow`.
    Resources = 70,
    /// Key: position in the feed, 8 bytes: the `JobRow` of a run that waits for its delivery. Only on disk.
    Feed = 83,
    /// Key: name: `PowerRule`.
    PowerRules = 104,
    /// At most one row, key empty: `Trust`.
    Trust = 124,
    /// At most one row, key empty: `AutomationRow`.
    Automation = 126,
    /// Key: name of the node: `FenceProbeRow`.
    FenceProbes = 156,
}

impl Table {
    /// Every table, in the order of a snapshot.
    pub const ALL: [Table; 41] = [
        Table::Meta,
        Table::Config,
        Table::Replicas,
        Table::Nodes,
        Table::Partitions,
        Table::Jobs,
        Table::Requests,
        Table::Blobs,
        Table::BlobBytes,
        Table::History,
        Table::Work,
        Table::Outbox,
        Table::Fences,
        Table::Steps,
        Table::StepProgress,
        Table::StepHistory,
        Table::HistoryIndex,
        Table::Reservations,
        Table::Accounts,
        Table::Users,
        Table::Associations,
        Table::Qos,
        Table::Usages,
        Table::UsagePeriods,
        Table::UsageReports,
        Table::Records,
        Table::JobAmendments,
        Table::Audit,
        Table::ImportedReports,
        Table::Adoptions,
        Table::Calls,
        Table::ArrayMails,
        Table::Triggers,
        Table::Crontabs,
        Table::JoinTokens,
        Table::Resources,
        Table::Feed,
        Table::PowerRules,
        Table::Trust,
        Table::Automation,
        Table::FenceProbes,
    ];

    /// The table with this number.
    pub fn of_number(number: u32) -> Option<Self> {
        Self::ALL.into_iter().find(|table| *table as u32 == number)
    }

    /// Whether the rows of this table are also in memory, and loaded at start.
    pub fn in_memory(self) -> bool {
        !matches!(self, Table::BlobBytes | Table::Audit | Table::Feed) && !self.is_history()
    }

    /// Whether rows of this table are never changed. Only `EditHistory` deletes them.
    pub fn is_history(self) -> bool {
        matches!(
            self,
            Table::History
                | Table::StepHistory
                | Table::HistoryIndex
                | Table::UsageReports
                | Table::ImportedReports
                | Table::JobAmendments
        )
    }
}

/// A stored row. `value` is `None` if it is deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The table that it belongs to.
    pub table: Table,
    /// See [`Table`] for its format.
    pub key: Vec<u8>,
    /// Canonical protobuf bytes of the row's message.
    pub value: Option<Vec<u8>>,
}

/// An event. It only wakes loops and watches: what they have to do follows from the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A job's record changed (made, started, ended, …).
    JobChanged {
        /// Its sluid.
        sluid: u64,
        /// Only its state on this node has changed, so its other nodes need no order.
        only_on: Option<u32>,
    },
    /// A step changed.
    StepChanged {
        /// Of this job.
        sluid: u64,
        /// Slurm's number of the step.
        step: u32,
        /// As for a job.
        only_on: Option<u32>,
    },
    /// A node's record changed.
    NodeChanged {
        /// Its index.
        node: u32,
    },
    /// Another configuration version is in force.
    ConfigChanged {
        /// Its number.
        version: u64,
    },
    /// Replicas were admitted or retired.
    ReplicasChanged,
    /// The scheduler may start more jobs: resources were freed, or jobs became eligible.
    ScheduleAgain,
}

/// Filled by apply. raft-store writes it to disk together with the applied index.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    /// In order. If a key occurs twice, the later row counts.
    pub rows: Vec<Row>,
    /// In order.
    pub events: Vec<Event>,
}

/// A stored row that cannot be decoded: it is damaged, or from a newer version.
#[derive(Debug, Error, PartialEq, Eq)]
#[error("row of table {table:?}, key {key:02x?}: {why}")]
pub struct RowError {
    /// Where it was found.
    pub table: Table,
    /// Its key.
    pub key: Vec<u8>,
    /// What is wrong with it.
    pub why: String,
}
