//! Converts the rows of format 1, table by table.

use std::collections::BTreeMap;

use muster_dialect::mail;
use muster_model::cluster::{Row, Table, history_rows, is_over, step_id_of};
use muster_proto::durable::{
    BlobRow, Hardware, JobRow, MailFacts, MetaRow, NodeRow, OutboxRow, StepProgress, StepRecord, StepState,
};
use prost::Message;

use crate::blobs::BlobOwners;
use crate::{jobs, old, steps};

/// Job ids that a message names.
const NAMED_JOBS_MAX: usize = 10;

/// What the rows of later tables need to know about a job in the queue.
struct QueuedJob {
    user: u32,
    /// The attempt whose steps are in the queue. They move to the history when the job is purged.
    steps_of: Option<u32>,
    mail: MailFacts,
}

/// Takes the rows in the order of their tables. Jobs come before their scripts, their history and their mails.
#[derive(Default)]
pub(crate) struct RowConverter {
    force: bool,
    meta: Option<old::MetaRow>,
    jobs: BTreeMap<u64, QueuedJob>,
    blobs: BlobOwners,
    running: Vec<u32>,
    unfinished_commands: usize,
    old_history_sum: u128,
    new_history_sum: u128,
    warnings: Vec<String>,
}

impl RowConverter {
    /// `force`: running jobs and unfinished commands are no reason to refuse.
    pub(crate) fn new(force: bool) -> Self {
        Self { force, ..Self::default() }
    }

    /// See [`muster_raft_store::Converter`].
    pub(crate) fn take(&mut self, row: Option<Row>) -> Result<Vec<Row>, String> {
        let Some(row) = row else { return self.finish() };
        let rows = self.convert(&row).map_err(|why| format!("row {:02x?} of table {:?}: {why}", row.key, row.table))?;
        let history = rows.iter().filter(|row| row.table.is_history());
        self.new_history_sum = history.map(Row::digest).fold(self.new_history_sum, u128::wrapping_add);
        Ok(rows)
    }

    /// What was not converted as it was.
    pub(crate) fn warnings(&self) -> &[String] {
        &self.warnings
    }

    fn convert(&mut self, row: &Row) -> Result<Vec<Row>, prost::DecodeError> {
        let value = row.value.as_deref().unwrap_or_default();
        Ok(match row.table {
            Table::Meta => {
                self.meta = Some(old::MetaRow::decode(value)?);
                Vec::new()
            }
            Table::Nodes => vec![stored(Table::Nodes, row.key.clone(), &self.node(old::NodeRow::decode(value)?))],
            Table::Jobs => self.job(old::JobRow::decode(value)?),
            Table::Blobs => self.blobs.rows(&row.key, &BlobRow::decode(value)?),
            Table::BlobBytes => self.blobs.parts(&row.key, value),
            Table::History => {
                self.old_history_sum = self.old_history_sum.wrapping_add(row.digest());
                self.past_run(&row.key, old::HistoryRow::decode(value)?)
            }
            Table::Work => {
                self.unfinished_commands += 1;
                Vec::new()
            }
            Table::Outbox => vec![stored(Table::Outbox, row.key.clone(), &self.mail(old::OutboxRow::decode(value)?))],
            // The other tables of format 1 have the same rows in format 2.
            _ => vec![row.clone()],
        })
    }

    fn job(&mut self, mut old: old::JobRow) -> Vec<Row> {
        if old.spec.as_ref().is_some_and(|spec| !jobs::is_mail_user(&spec.mail_user)) {
            self.warnings.push(format!("the --mail-user of job {} is no address: its user gets the mail", old.job_id));
        }
        let old_steps = std::mem::take(&mut old.steps);
        let job = jobs::job(old);
        let spec = job.spec.as_deref().expect("it was just set");
        let (user, attempt) = (spec.identity.uid, job.attempts.last());
        self.blobs.add(user, spec.script.as_ref());
        self.blobs.add(user, spec.exec.environment.as_ref());
        self.running.extend(attempt.is_some_and(|attempt| !is_over(attempt)).then_some(job.job_id));
        let steps_of = attempt.map(|attempt| attempt.number).filter(|_| !old_steps.is_empty());
        self.jobs.insert(job.sluid, QueuedJob { user, steps_of, mail: mail_facts(&job) });

        let mut rows = vec![stored(Table::Jobs, job.sluid.to_be_bytes().to_vec(), &job)];
        for mut step in old_steps.into_iter().map(|step| steps::step(step, user)) {
            let (key, progress) = (step_key(&job, &step), step.progress.take().unwrap_or_default());
            if progress.state() != StepState::Ended {
                self.blobs.add(user, step.spec.as_ref().and_then(|spec| spec.exec.environment.as_ref()));
            }
            rows.extend(
                (progress != StepProgress::default()).then(|| stored(Table::StepProgress, key.clone(), &progress)),
            );
            rows.push(stored(Table::Steps, key, &step));
        }
        rows
    }

    /// `key` ends with the number that tells the runs of a job apart.
    fn past_run(&self, key: &[u8], old: old::HistoryRow) -> Vec<Row> {
        let mut old_job = old.job.unwrap_or_default();
        let (old_steps, priority) = (std::mem::take(&mut old_job.steps), old_job.priority);
        let job = JobRow { end_ms: old.end_ms, priority, priority_fixed: true, ..jobs::job(old_job) };
        let user = job.spec.as_ref().map_or(0, |spec| spec.identity.uid);
        let attempt = job.attempts.last().map(|attempt| attempt.number);
        let are_queued = self.jobs.get(&job.sluid).is_some_and(|queued| queued.steps_of == attempt);
        let past_steps = old_steps.into_iter().filter(|_| !are_queued).map(|step| steps::step(step, user));
        let mut rows: Vec<Row> =
            past_steps.map(|step| stored(Table::StepHistory, step_key(&job, &step), &step)).collect();
        rows.extend(history_rows(job, key.last_chunk().map_or(0, |number| u32::from_be_bytes(*number))));
        rows
    }

    fn mail(&self, old: old::OutboxRow) -> OutboxRow {
        let event = match old.kind.as_str() {
            "mail:begin" => mail::BEGIN,
            "mail:requeue" => mail::REQUEUE,
            "mail:time_limit" => mail::TIME_LIMIT,
            "mail:fail" => mail::FAIL,
            _ => mail::END,
        };
        let job = self.jobs.get(&old.uid);
        let facts = MailFacts { event, ..job.map(|job| job.mail).unwrap_or_default() };
        OutboxRow {
            id: old.id,
            facts: Some(facts),
            text: old.text,
            sluid: old.uid,
            user: job.map_or(0, |job| job.user),
            interruption: None,
            warning: String::new(),
        }
    }

    fn node(&mut self, old: old::NodeRow) -> NodeRow {
        if let Some(gres) = &old.gres {
            self.warnings.push(format!("scontrol has set Gres={gres} for node {}: put it into slurm.conf", old.name));
        }
        let hardware = |old: old::Hardware| Hardware {
            cpus: old.cpus,
            sockets: old.sockets,
            cores_per_socket: old.cores_per_socket,
            threads_per_core: old.threads_per_core,
            real_memory_mib: old.real_memory_mib,
            tmp_disk_mib: old.tmp_disk_mib,
            arch: old.arch,
            os: old.os,
            ..Hardware::default()
        };
        NodeRow {
            hardware: old.hardware.map(hardware),
            node: old.node,
            name: old.name,
            machine: old.machine,
            epoch: old.epoch,
            boot_id: old.boot_id,
            spool_id: old.spool_id,
            version: old.version,
            boot_ms: old.boot_ms,
            start_ms: old.start_ms,
            address: old.address,
            base: old.base,
            drain: old.drain,
            not_responding: old.not_responding,
            fail: old.fail,
            maint: old.maint,
            reason: old.reason,
            reason_uid: old.reason_uid,
            reason_ms: old.reason_ms,
            last_busy_ms: old.last_busy_ms,
            superseded_boots: old.superseded_boots,
            weight: old.weight,
            features: old.features,
            active_features: old.active_features,
            comment: old.comment,
            extra: old.extra,
            removed: old.removed,
            registered_ms: old.registered_ms,
            drain_auto: old.drain_auto,
            lease_ms: old.lease_ms,
            fencing: old.fencing,
            ..NodeRow::default()
        }
    }

    /// The row of `Meta` comes last, because it has the sum of the history.
    fn finish(&mut self) -> Result<Vec<Row>, String> {
        let old = self.meta.take().ok_or("it has no cluster")?;
        if old.history_digest[..] != self.old_history_sum.to_be_bytes() {
            return Err("its history does not add up to its digest".to_owned());
        }
        match self.unfinished() {
            Some(what) if self.force => self.warnings.push(what),
            Some(what) => return Err(format!("{what}. Wait for that with the old version, or add --force")),
            None => {}
        }
        let meta = MetaRow {
            next_sluid: old.next_uid,
            history_digest: self.new_history_sum.to_be_bytes().to_vec().into(),
            cluster_id: old.cluster_id,
            cluster_name: old.cluster_name,
            generation: old.generation,
            feature_level: old.feature_level,
            cluster_ms: old.cluster_ms,
            next_job_id: old.next_job_id,
            next_node: old.next_node,
            next_epoch: old.next_epoch,
            next_replica: old.next_replica,
            next_signal: old.next_signal,
            next_outbox: old.next_outbox,
            next_work: old.next_work,
            config_version: old.config_version,
            counters: old.counters,
            next_priority: old.next_priority,
            next_fence: old.next_fence,
            ..MetaRow::default()
        };
        Ok(vec![stored(Table::Meta, Vec::new(), &meta)])
    }

    /// What only the old version can bring to its end.
    fn unfinished(&self) -> Option<String> {
        let mut ids: Vec<String> = self.running.iter().take(NAMED_JOBS_MAX).map(u32::to_string).collect();
        ids.extend(self.running.len().checked_sub(NAMED_JOBS_MAX + 1).map(|more| format!("and {} more", more + 1)));
        let jobs = (!ids.is_empty()).then(|| format!("jobs have not ended: {}", ids.join(", ")));
        let count = self.unfinished_commands;
        let commands = (count > 0).then(|| format!("{count} commands for many jobs, such as scancel, have not ended"));
        let reasons: Vec<String> = jobs.into_iter().chain(commands).collect();
        (!reasons.is_empty()).then(|| reasons.join("; "))
    }
}

fn stored(table: Table, key: Vec<u8>, row: &impl Message) -> Row {
    Row { table, key, value: Some(row.encode_to_vec()) }
}

fn step_key(job: &JobRow, step: &StepRecord) -> Vec<u8> {
    let attempt = job.attempts.last().map_or(0, |attempt| attempt.number);
    [&job.sluid.to_be_bytes()[..], &attempt.to_be_bytes(), &step_id_of(step).to_be_bytes()].concat()
}

fn mail_facts(job: &JobRow) -> MailFacts {
    let run_ms = job.attempts.last().map_or(0, |attempt| attempt.end_ms.saturating_sub(attempt.start_ms));
    MailFacts { state: job.state, wait_status: job.exit_status, seconds: run_ms / 1_000, ..MailFacts::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finished_job(steps: &[u32]) -> old::JobRow {
        let step = |id: &u32| old::StepRecord {
            spec: Some(old::StepSpec { step_id: *id, ..old::StepSpec::default() }),
            state: StepState::Ended.into(),
            ..old::StepRecord::default()
        };
        old::JobRow {
            uid: 7,
            job_id: 70,
            exit_status: 0x0500,
            spec: Some(old::JobSpec { uid: 1_001, ..old::JobSpec::default() }),
            attempts: vec![old::Attempt { number: 1, start_ms: 1_000, end_ms: 9_000, ..old::Attempt::default() }],
            steps: steps.iter().map(step).collect(),
            ..old::JobRow::default()
        }
    }

    fn history_tables(converter: &mut RowConverter) -> Vec<Table> {
        let run = old::HistoryRow { job: Some(finished_job(&[0, 1])), end_ms: 9_000 };
        let rows = converter.take(Some(stored(Table::History, 1u32.to_be_bytes().to_vec(), &run))).unwrap();
        rows.into_iter().map(|row| row.table).filter(|table| *table != Table::HistoryIndex).collect()
    }

    #[test]
    fn steps_go_to_the_history_unless_their_job_is_still_in_the_queue() {
        let mut converter = RowConverter::new(false);
        assert_eq!(history_tables(&mut converter), [Table::StepHistory, Table::StepHistory, Table::History]);
        converter.job(finished_job(&[0, 1]));
        assert_eq!(history_tables(&mut converter), [Table::History]);
    }

    #[test]
    fn an_unsent_mail_gets_the_facts_of_its_job() {
        let mut converter = RowConverter::new(false);
        converter.job(finished_job(&[]));
        let old = old::OutboxRow { id: 3, kind: "mail:fail".into(), text: "alice".into(), uid: 7, created_ms: 0 };
        let facts = MailFacts { event: mail::FAIL, wait_status: 0x0500, seconds: 8, ..MailFacts::default() };
        assert_eq!(
            converter.mail(old),
            OutboxRow {
                id: 3,
                facts: Some(facts),
                text: "alice".into(),
                sluid: 7,
                user: 1_001,
                ..OutboxRow::default()
            }
        );
    }

    #[test]
    fn a_history_with_a_missing_row_is_refused() {
        let mut converter = RowConverter::new(true);
        let meta = old::MetaRow { history_digest: 5u128.to_be_bytes().to_vec().into(), ..old::MetaRow::default() };
        converter.take(Some(stored(Table::Meta, Vec::new(), &meta))).unwrap();
        assert_eq!(converter.take(None), Err("its history does not add up to its digest".to_owned()));
    }
}
