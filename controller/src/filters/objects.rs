//! The arguments of one call of `job_submit.lua`, and the answers to what it reads and writes.

use std::sync::Arc;

use muster_fields::records::Job;
use muster_fields::script::ScriptValue::{self, Integer, Nil, Remote};
use muster_fields::script::{MEM_PER_CPU, NO_VAL, WriteError, filter_field, filter_record};
use muster_lua::Question;
use muster_proto::wire::ListJobs;

use super::chain::{Chain, Subject};
use super::records::{self, PARTITION, job_records};
use crate::services::filter_memory::Verdict;
use crate::services::script::{Objects, one_line};
use crate::views::queued_script;

/// Warnings about one request.
const WARNINGS_MAX: usize = 16;
const JOB: &str = "job_desc";

/// One plug-in and one component of a request.
pub(super) struct FilterCall<'a> {
    pub(super) chain: &'a Chain,
    pub(super) subject: &'a Subject,
    pub(super) verdict: &'a mut Verdict,
    /// The component.
    pub(super) at: usize,
    /// `slurm.jobs`, once the script has read it.
    pub(super) jobs: Arc<Vec<Job>>,
}

impl Objects for FilterCall<'_> {
    async fn answer(&mut self, Question { object, key, written }: Question) -> Result<ScriptValue, String> {
        let member = &self.chain.member;
        let answer = match (&*object, &*key, &written) {
            (JOB, "script", _) => self.script(written.as_ref())?,
            ("environment", _, _) => self.variable(&key, written.as_ref())?,
            (JOB, _, Some(value)) => self.write(&key, value)?,
            (_, _, Some(_)) => None,
            ("slurm", "jobs", _) => Some(self.job_ids().await?),
            ("jobs", _, _) => self.job_column(key.clone()).await?,
            ("job_script", _, _) => self.job_script(&key),
            ("slurm", "reservations", _) => Some(records::reservations(member)),
            ("qos_priority", _, _) => {
                Some(member.local.read(|it| it.accounting.qos.get(&key).map(|qos| qos.row.priority)).into())
            }
            (_, "nodes", _) => object.strip_prefix(PARTITION).map(|name| records::nodes_of_partition(member, name)),
            _ => None,
        };
        if answer.is_none() {
            let why = if written.is_some() { "cannot be written here, or does not exist" } else { "does not exist" };
            self.warn(format!("{object}.{key} {why}"));
        }
        Ok(answer.unwrap_or_default())
    }
}

impl FilterCall<'_> {
    pub(super) fn arguments(&self) -> Vec<ScriptValue> {
        let (Subject { sender_uid, owner, record, .. }, member) = (self.subject, &self.chain.member);
        let job = records::remote(JOB.to_owned(), self.fields());
        let all = [
            Some(job),
            record.as_ref().map(|job| filter_record(job, &self.chain.config.conf)),
            Some(records::partitions(member, owner)),
            Some((*sender_uid).into()),
        ];
        all.into_iter().flatten().collect()
    }

    pub(super) fn warn(&mut self, text: String) {
        if self.verdict.warnings.len() < WARNINGS_MAX {
            self.verdict.warnings.insert(one_line(text));
        }
    }

    fn fields(&self) -> Vec<(&'static str, ScriptValue)> {
        let (Subject { owner, host, .. }, job) = (self.subject, &self.verdict.parts[self.at]);
        let offset = Integer(if self.verdict.parts.len() > 1 || !job.is_new() { self.at as i64 } else { NO_VAL });
        let of_request = [
            ("alloc_node", host.as_str().into()),
            ("environment", Remote { name: "environment".to_owned(), known: Vec::new() }),
            ("group_id", owner.gid.into()),
            ("het_job_offset", offset.clone()),
            ("pack_job_offset", offset),
            ("user_id", owner.uid.into()),
            ("user_name", owner.user_name.as_str().into()),
        ];
        job.fields()
            .chain(of_request)
            .chain(records::of_accounts(&self.chain.member, owner, &job.spec.policy))
            .collect()
    }

    /// Returns the fields that read differently afterwards. `None`: the write is ignored.
    fn write(&mut self, name: &str, value: &ScriptValue) -> Result<Option<ScriptValue>, String> {
        let before = self.fields();
        match self.verdict.parts[self.at].write(name, value) {
            Ok(()) => {}
            Err(WriteError::Ignored) => return Ok(None),
            Err(WriteError::Invalid) => return Err(invalid(name, value)),
        }
        if name == "pn_min_memory" && value.number() == Some(MEM_PER_CPU) {
            self.warn(format!("{JOB}.{name} was rounded to 0, which means all memory: write min_mem_per_cpu"));
        }
        let changed = self.fields().into_iter().zip(before).filter(|(new, old)| new != old);
        Ok(Some(ScriptValue::Table(changed.map(|((name, new), _)| (name.into(), new)).collect())))
    }

    async fn job_ids(&mut self) -> Result<ScriptValue, String> {
        self.jobs = job_records(self.chain, ListJobs::default()).await.ok_or("this controller is stopping")?.into();
        Ok(ScriptValue::list(1, self.jobs.iter().map(|job| job.row.job_id.to_string().as_str().into())))
    }

    /// `index`: the place of the job in `slurm.jobs`.
    fn job_script(&self, index: &str) -> Option<ScriptValue> {
        let job = self.jobs.get(index.parse::<usize>().ok()?)?;
        let script = queued_script(&self.chain.member, job.row.sluid);
        Some(if script.is_empty() { Nil } else { ScriptValue::Text(script.to_vec()) })
    }

    async fn job_column(&self, name: String) -> Result<Option<ScriptValue>, String> {
        let (jobs, runtime) = (self.jobs.clone(), self.chain.controller.settings.listing_handle());
        let config = self.chain.config.clone();
        let column = runtime.spawn(async move {
            jobs.iter().map(|job| filter_field(job, &name, &config.conf)).collect::<Option<Vec<_>>>()
        });
        Ok(column.await.map_err(|why| why.to_string())?.map(|values| ScriptValue::list(1, values)))
    }
}

pub(super) fn invalid(name: &str, value: &ScriptValue) -> String {
    let shown = value.as_text().unwrap_or_else(|| if *value == Nil { "nil" } else { "this value" }.to_owned());
    format!("{JOB}.{name} cannot be {shown}")
}
