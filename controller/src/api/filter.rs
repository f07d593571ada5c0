//! Has the site's submit filters judge a request once, however often it is repeated.

use std::sync::atomic::Ordering;

use futures::FutureExt;
use muster_dialect::conf::extensions::JOB_SUBMIT;
use muster_dialect::conf::parameters::EXPEDITED_REQUEUE;
use muster_dialect::{errno, raw};
use muster_fields::records::Job;
use muster_fields::script::JobDescription;
use muster_model::cluster::Outcome;
use muster_proto::durable::{Answer, JobSpec, JobTarget, SubmitJob, UpdateJob};
use muster_proto::wire::ListJobs;

use super::call::Call;
use super::change::answer_of;
use crate::filters::{Chain, Subject, job_records};
use crate::join::await_saved_filter;
use crate::request::Refusal;
use crate::services::buffers::BufferScript;
use crate::services::filter_memory::Verdict;
use crate::views::queued_script;

/// Records of an array among which a change looks for one that has not ended.
const RECORDS_MAX: u32 = 1_000;

impl Call<'_> {
    /// `number`: of the job within its request.
    pub(super) async fn filter_job(&self, job: SubmitJob, number: usize) -> Result<SubmitJob, Refusal> {
        self.member.filter_memory.add_submission(self.caller.uid, &job);
        let Some(chain) = self.newest_filters().await? else { return Ok(job) };
        let config = chain.config.clone();
        let verdict = self.verdict(chain, Subject::of_job(self.caller.uid, &job), number).await?;
        // A value from a filter that the site forbids would make the leader refuse each job.
        let has_asked = |is_set: fn(&JobSpec) -> bool| job.spec.iter().chain(&job.components).any(is_set);
        let may_expedite = config.conf.has_word(&EXPEDITED_REQUEUE) || has_asked(|it| it.expedite);
        let mut job = verdict.into_job(job, &config.conf.gres_types)?;
        for spec in job.spec.iter_mut().chain(&mut job.components) {
            spec.expedite &= may_expedite;
        }
        Ok(job)
    }

    pub(super) async fn filter_update(&self, update: UpdateJob) -> Result<UpdateJob, Refusal> {
        let Some(chain) = self.newest_filters().await? else { return Ok(update) };
        let record = self.changed_record(&chain, update.target.clone().unwrap_or_default()).await?;
        let subject = Subject {
            sender_uid: self.caller.uid,
            owner: record.spec.identity.clone(),
            host: self.caller.host.clone(),
            parts: vec![JobDescription::of_update(update.clone(), record.info.effective_time_limit_s)],
            files: Default::default(),
            record: Some(record),
        };
        self.verdict(chain, subject, 0).await?.into_update(&update)
    }

    /// The filters, with a script that was just saved on this host.
    async fn newest_filters(&self) -> Result<Option<Chain>, Refusal> {
        let Some(chain) = self.filters().await? else { return Ok(None) };
        if !chain.config.conf.uses(&JOB_SUBMIT) {
            return Ok(Some(chain));
        }
        await_saved_filter(self.controller).await;
        Ok(Chain::in_force(self.controller, self.member))
    }

    /// `None`: there are none.
    async fn filters(&self) -> Result<Option<Chain>, Refusal> {
        self.require_current_leader().await?;
        Ok(Chain::in_force(self.controller, self.member))
    }

    /// The answer that apply has given to this request, if there are filters or burst buffers. They must not judge it again.
    pub(super) async fn first_answer(&self) -> Result<Option<Answer>, Refusal> {
        let has_filters = self.filters().await?.is_some() || self.member.local.read(BufferScript::in_force).is_some();
        let known = || self.member.local.read(|cluster| cluster.requests.answer_to(self.caller.uid, &self.caller.key));
        let first = has_filters.then(known).flatten().inspect(|_| self.proposed.store(true, Ordering::Relaxed));
        first.map(|answer| answer_of(Outcome::Repeated(answer))).transpose()
    }

    async fn verdict(&self, chain: Chain, subject: Subject, number: usize) -> Result<Verdict, Refusal> {
        let verdict = self.judged_once(chain, subject, number).await?;
        if verdict.refusal.is_some() {
            self.confirm_refusal().await?;
        }
        Ok(verdict)
    }

    /// Another controller may lead by now, and its scripts may have taken an earlier try.
    pub(super) async fn confirm_refusal(&self) -> Result<(), Refusal> {
        let term = self.member.current_term.load(Ordering::Relaxed);
        self.read_index().await?;
        if !self.member.local.leads_in(term) || self.first_answer().await?.is_some() {
            return Err(self.redirect());
        }
        Ok(())
    }

    /// A call that has begun goes on if its client leaves, because the client may come back for the result.
    async fn judged_once(&self, chain: Chain, subject: Subject, number: usize) -> Result<Verdict, Refusal> {
        let memory = &self.member.filter_memory;
        let key = (self.caller.uid, self.caller.key.id.clone(), self.caller.key.hash.clone(), number);
        if let Some(known) = memory.verdict(&key) {
            return known.await.ok_or_else(Refusal::any_controller);
        }
        let (mut slot, share) = self.member.filter_workers.take(self.caller.uid).await;
        let judging = async move {
            let _share = share;
            chain.judge(subject, &mut slot).await
        };
        let pending = memory.verdict_or(key, || muster_channel::spawn(judging).map(Result::ok).boxed().shared());
        let verdict = pending.await.ok_or_else(Refusal::any_controller)?;
        for warning in verdict.warnings.iter().filter(|it| memory.is_new_warning(it)) {
            tracing::warn!("job_submit.lua: {warning}");
        }
        Ok(verdict)
    }

    /// The record that stands for all that a change means. As in Slurm, the filters see no change by a stranger.
    async fn changed_record(&self, chain: &Chain, target: JobTarget) -> Result<Job, Refusal> {
        let (origin, unknown) =
            (self.caller.origin(&self.caller_name().await), Refusal::slurm(errno::ESLURM_INVALID_JOB_ID));
        self.read_index().await?;
        if !self.member.local.read(|cluster| cluster.may_update(&origin, &target)).ok_or(unknown.clone())? {
            return Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING));
        }
        let task = target.array_task;
        let question = ListJobs { targets: vec![target], max_rows: RECORDS_MAX, ..ListJobs::default() };
        let all = job_records(chain, question).await.ok_or_else(Refusal::any_controller)?;
        let mut job = all.into_iter().min_by_key(|job| job.row.state).ok_or(unknown)?;
        if task.is_some() {
            (job.row.array_task, job.row.pending_tasks) = (task, Vec::new());
        }
        let script = queued_script(self.member, job.row.sluid);
        job.stored_script = raw::text(&script).into_owned();
        Ok(job)
    }
}
