//! Converts the state to rows and back: stores the changes of a batch, and loads rows at a restart or from a snapshot.

use std::sync::Arc;

use muster_proto::durable::{MetaRow, NodeRow, StepProgress, StepRecord};
use prost::Message;

use crate::accounting::Usage;
use crate::cluster::tables::changes::{Changes, Row, RowError, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::node::Node;
use crate::cluster::tables::past_steps::StepKey;
use crate::cluster::tables::rows::RowKey;
use crate::config::{InForce, NodeLine};

impl Cluster {
    /// Moves the rows that the batch changed into `changes`.
    pub(crate) fn collect_changes(&mut self, changes: &mut Changes) {
        let disk_rows = self.changed.take_disk_rows();
        self.count_history(&disk_rows);
        changes.rows.extend(disk_rows);
        self.changed.touch(Table::Meta, Vec::new());
        for (table, key) in self.changed.take_dirty() {
            let row = Row { value: self.encode(table, &key), table, key };
            self.changed.record(&row);
            changes.rows.push(row);
        }
        changes.events.append(&mut self.events);
    }

    /// History rows are never changed, so their part of the digest is a running sum.
    fn count_history(&mut self, rows: &[Row]) {
        let mut sum = history_sum(&self.meta);
        for row in rows.iter().filter(|row| row.table.is_history() && row.value.is_some()) {
            sum = sum.wrapping_add(row.digest());
        }
        self.meta.history_digest = sum.to_be_bytes().to_vec().into();
    }

    /// For rows that are deleted.
    pub(crate) fn take_from_history_sum(&mut self, part: u128) {
        self.meta.history_digest = history_sum(&self.meta).wrapping_sub(part).to_be_bytes().to_vec().into();
    }

    fn encode(&self, table: Table, key: &[u8]) -> Option<Vec<u8>> {
        match table {
            Table::Meta => Some(self.meta.encode_to_vec()),
            Table::Config => self.configs.encode(key),
            Table::Replicas => self.replicas.encode(key),
            Table::JoinTokens => self.join_tokens.encode(key),
            Table::Trust => self.trust.encode(key),
            Table::Automation => self.automation.encode(key),
            Table::Nodes => Some(self.nodes.stored(u32::parse(key)?)?.encode_to_vec()),
            Table::PowerRules => self.power_rules.encode(key),
            Table::FenceProbes => self.fence_probes.encode(key),
            Table::Partitions => self.partitions.changes.encode(key),
            Table::Jobs => Some(self.jobs.rows.get(&u64::parse(key)?)?.encode()),
            Table::Requests => self.requests.encode(key),
            Table::Blobs => self.blobs.encode(key),
            Table::Work => self.work.encode(key),
            Table::Adoptions => self.adoptions.encode(key),
            Table::Fences => self.fences.rows.encode(key),
            Table::Outbox => self.outbox.rows.encode(key),
            Table::Crontabs => self.crontabs.rows.encode(key),
            Table::Triggers => self.triggers.encode(key),
            Table::ArrayMails => self.array_mails.encode(key),
            Table::Calls => self.calls.rows.encode(key),
            Table::Reservations => self.reservations.rows.encode(key),
            Table::Records => self.records.rows.encode(key),
            Table::Steps => Some(self.step_at(StepKey::parse(key)?)?.made().encode_to_vec()),
            Table::StepProgress => {
                let progress = &self.step_at(StepKey::parse(key)?)?.progress;
                (*progress != StepProgress::default()).then(|| progress.encode_to_vec())
            }
            Table::Accounts | Table::Users | Table::Associations | Table::Qos | Table::Resources => {
                self.encode_accounting(table, key)
            }
            Table::Usages => self.encode_usage(key),
            Table::UsagePeriods => Some(self.periods.0.get(key)?.row().encode_to_vec()),
            Table::BlobBytes
            | Table::Audit
            | Table::Feed
            | Table::History
            | Table::StepHistory
            | Table::HistoryIndex
            | Table::UsageReports
            | Table::ImportedReports
            | Table::JobAmendments => None,
        }
    }

    /// Loads a stored row. Rows may come in any order. Call [`Cluster::loaded`] after the last one.
    pub fn load(&mut self, row: Row) -> Result<(), RowError> {
        let Some(value) = row.value.as_deref() else { return Err(bad(&row, "deleted rows are not stored")) };
        self.take_row(&row, value).map_err(|why| bad(&row, why))?;
        if row.table.in_memory() {
            self.changed.record(&row);
        }
        Ok(())
    }

    fn take_row(&mut self, row: &Row, value: &[u8]) -> Result<(), String> {
        let key = &row.key;
        match row.table {
            Table::Meta => self.meta = decode::<MetaRow>(value)?,
            Table::Config => _ = self.configs.load(key, value)?,
            Table::Replicas => _ = self.replicas.load(key, value)?,
            Table::JoinTokens => _ = self.join_tokens.load(key, value)?,
            Table::Trust => _ = self.trust.load(key, value)?,
            Table::Automation => _ = self.automation.load(key, value)?,
            Table::PowerRules => _ = self.power_rules.load(key, value)?,
            Table::FenceProbes => _ = self.fence_probes.load(key, value)?,
            Table::Partitions => _ = self.partitions.changes.load(key, value)?,
            Table::Adoptions => _ = self.adoptions.load(key, value)?,
            Table::Work => _ = self.work.load(key, value)?,
            Table::Outbox => self.outbox.load(key, value)?,
            Table::Crontabs => self.crontabs.load(key, value)?,
            Table::Triggers => _ = self.triggers.load(key, value)?,
            Table::ArrayMails => _ = self.array_mails.load(key, value)?,
            Table::Calls => self.calls.load(key, value)?,
            Table::Requests => self.requests.load(key, value)?,
            Table::Blobs => self.blobs.load(key, value)?,
            Table::Fences => self.fences.load(key, value)?,
            Table::Reservations => self.reservations.load(key, value)?,
            Table::Nodes => {
                let row = decode::<NodeRow>(value)?;
                if row.deleted_ms == 0 {
                    self.nodes.names.insert(row.name.clone(), row.node);
                } else if row.is_transient {
                    self.nodes.deleted.insert(row);
                    return Ok(());
                }
                let node =
                    Node { line: NodeLine::default(), free: Default::default(), allocations: Default::default(), row };
                self.nodes.rows.insert(u32::parse(key).ok_or("key")?, Arc::new(node));
            }
            Table::Jobs => {
                let job = Job::stored(value, &mut self.jobs.specs)?;
                self.jobs.rows.insert(u64::parse(key).ok_or("key")?, Arc::new(job));
            }
            Table::Steps => {
                let made = decode::<StepRecord>(value)?;
                self.past_steps.load(StepKey::parse(key).ok_or("key")?, Some(made), None);
            }
            Table::StepProgress => {
                let progress = decode::<StepProgress>(value)?;
                self.past_steps.load(StepKey::parse(key).ok_or("key")?, None, Some(progress));
            }
            Table::Accounts | Table::Users | Table::Associations | Table::Qos | Table::Resources => {
                self.load_accounting(row.table, value)?;
            }
            Table::Usages => self.load_usage(key, value)?,
            Table::Records => self.records.load(key, value)?,
            Table::BlobBytes | Table::Audit | Table::Feed => {}
            Table::UsagePeriods => _ = self.periods.0.insert(key.clone(), Usage::of(&decode(value)?)),
            Table::History
            | Table::StepHistory
            | Table::HistoryIndex
            | Table::UsageReports
            | Table::ImportedReports
            | Table::JobAmendments => {
                self.changed.see_history(row, value);
            }
        }
        Ok(())
    }

    /// Rebuilds derived data after the last row: configuration, partitions, free resources and indexes.
    pub fn loaded(&mut self) -> Result<(), RowError> {
        let meta_row = |why: String| RowError { table: Table::Meta, key: Vec::new(), why };
        if self.changed.take_history_seen().is_some_and(|seen| seen != history_sum(&self.meta)) {
            return Err(meta_row("history does not add up to its digest".to_owned()));
        }
        let version = self.meta.config_version;
        if version != 0 {
            let row = self.configs.get(&version).ok_or_else(|| meta_row(format!("no configuration {version}")))?;
            let files = row.files.clone().unwrap_or_default();
            let in_force = InForce::parse_changed(
                version,
                &files,
                &self.meta.power_exclusions,
                &self.nodes.dynamic_lines(|_| true),
            );
            let (table, key) = (Table::Config, version.bytes());
            let in_force = in_force.map_err(|errors| RowError { table, key, why: errors.join("; ") })?;
            self.in_force = Some(Arc::new(in_force));
            self.forget_priorities();
            self.give_nodes_their_lines();
            self.rebuild_partitions();
        }
        self.give_jobs_their_steps().map_err(|key| RowError {
            table: Table::StepProgress,
            key: key.bytes(),
            why: "of a step that has no row".to_owned(),
        })?;
        let jobs: Vec<_> = self.jobs.iter().cloned().collect();
        self.index_jobs(&jobs);
        (self.loads, self.age_queue) = self.loads_anew();
        self.events.clear();
        Ok(())
    }

    /// All rows that are in memory, as stored.
    pub(crate) fn stored_rows(&self) -> impl Iterator<Item = Row> {
        let row = |table, key, value| Row { table, key, value: Some(value) };
        let meta = (self.meta != MetaRow::default()).then(|| row(Table::Meta, Vec::new(), self.meta.encode_to_vec()));
        let nodes = self.nodes.iter().map(|node| &node.row).chain(self.nodes.deleted.rows.values().map(|it| &**it));
        let nodes = nodes.map(move |node| row(Table::Nodes, node.node.bytes(), node.encode_to_vec()));
        let jobs =
            self.jobs.iter().map(move |job| row(Table::Jobs, job.sluid().bytes(), job.whole_row().encode_to_vec()));
        let steps = self.steps().flat_map(move |(key, step)| {
            let progress = (step.progress != StepProgress::default()).then(|| step.progress.encode_to_vec());
            let progress = progress.map(|progress| row(Table::StepProgress, key.bytes(), progress));
            std::iter::once(row(Table::Steps, key.bytes(), step.made().encode_to_vec())).chain(progress)
        });
        let rest = self.configs.stored().chain(self.replicas.stored()).chain(self.partitions.changes.stored());
        let rest = rest.chain(self.work.stored()).chain(self.outbox.rows.stored()).chain(self.fences.rows.stored());
        let rest = rest.chain(self.requests.stored()).chain(self.blobs.stored()).chain(self.stored_accounting());
        let rest = rest.chain(self.stored_usages()).chain(self.stored_periods()).chain(self.reservations.rows.stored());
        let rest = rest.chain(self.adoptions.stored());
        let rest = rest.chain(self.calls.rows.stored());
        let rest = rest.chain(self.join_tokens.stored());
        let rest = rest.chain(self.power_rules.stored()).chain(self.fence_probes.stored());
        let rest = rest.chain(self.trust.stored()).chain(self.automation.stored());
        let rest = rest.chain(self.array_mails.stored());
        let rest = rest.chain(self.triggers.stored());
        let rest = rest.chain(self.crontabs.rows.stored());
        meta.into_iter().chain(nodes).chain(jobs).chain(steps).chain(rest).chain(self.records.rows.stored())
    }
}

fn history_sum(meta: &MetaRow) -> u128 {
    <[u8; 16]>::try_from(&meta.history_digest[..]).map_or(0, u128::from_be_bytes)
}

fn decode<M: Message + Default>(value: &[u8]) -> Result<M, String> {
    M::decode(value).map_err(|error| error.to_string())
}

fn bad(row: &Row, why: impl Into<String>) -> RowError {
    RowError { table: row.table, key: row.key.clone(), why: why.into() }
}
