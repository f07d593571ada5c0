//! Burst buffers: the request of a new job, `scontrol show burst` and `scontrol show bbstat`.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use muster_dialect::burst_buffer::{directives, parse_size, script_copy, value};
use muster_dialect::conf::BufferConf;
use muster_dialect::conf::extensions::{BUFFER_CONF, BURST_BUFFER};
use muster_dialect::{errno, raw};
use muster_fields::records::Job;
use muster_fields::script::{ScriptValue, job_record};
use muster_proto::durable::{BufferRequest, JobRow, JobSpec, SubmitJob};
use muster_proto::wire::{JobInfo, ShowBuffers};

use super::call::{ApiResult, Call, done};
use crate::filters::with_message;
use crate::request::{Refusal, Visibility};
use crate::services::buffers::{BufferScript, JobFiles, Pool, result_of};
use crate::services::script::{NoObjects, shortened, time_limit};
use crate::views;

/// The burst buffer directives of one job. They are part of its record.
const DIRECTIVES_BYTES_MAX: usize = 8 * 1024;
/// The text of `scontrol show burst` or `bbstat` is cut here, so that it fits one answer.
const STATUS_BYTES_MAX: usize = 1 << 20;

impl Call<'_> {
    /// Gives each component its checked request, or none.
    pub(super) async fn admit_buffers(&self, job: &mut SubmitJob) -> Result<(), Refusal> {
        let Some(script) = self.member.local.read(BufferScript::in_force) else {
            self.check_no_script_is_missed(job)?;
            let mut requests = job.spec.iter_mut().chain(&mut job.components).filter_map(|it| it.burst_buffer.take());
            let is_asked = requests.any(|request| !request.directives.is_empty());
            return if is_asked { Err(invalid("this cluster has no burst buffers for --bb or --bbf")) } else { Ok(()) };
        };
        let bytes = self.batch_script(job)?;
        let (text, owner) = (raw::text(&bytes), job.spec.as_ref().map(|it| it.identity.clone()).unwrap_or_default());
        for (component, spec) in (0..).zip(job.spec.iter_mut().chain(&mut job.components)) {
            let option = spec.burst_buffer.take().unwrap_or_default().directives;
            let Some(lines) = all_directives(&option, &text, &script.conf.directive, component)? else { continue };
            if let Some(why) = script.conf.denial(owner.uid, &owner.user_name) {
                return Err(with_message(Refusal::slurm(errno::ESLURM_BURST_BUFFER_PERMISSION), why));
            }
            let copy = script_copy(&text, &script.conf.directive, component, &lines, str::to_owned);
            spec.burst_buffer = Some(Box::pin(self.buffer_request(&script, lines)).await?.into());
            let whole = Box::new(JobSpec { identity: owner.clone(), ..spec.clone() });
            Box::pin(self.process_job(&script, &copy, whole)).await.map_err(invalid)?;
        }
        Ok(())
    }

    pub(super) async fn show_buffers(&self, request: ShowBuffers) -> ApiResult {
        self.require_leader()?;
        self.read_index().await?;
        let Some(script) = self.member.local.read(BufferScript::in_force) else { return Ok(done(String::new(), 0, 0)) };
        let text = match request.asks_script {
            true => Ok(self.buffer_status(&script, request.words).await),
            false => self.buffer_list(&script).await,
        };
        let mut text = text.map_err(|why| Refusal::with(errno::SLURM_ERROR, why))?;
        text.truncate(text.floor_char_boundary(STATUS_BYTES_MAX));
        Ok(done(text, 0, 0))
    }

    /// A job with directives must not run without its data because the site's `burst_buffer.lua` is missing.
    fn check_no_script_is_missed(&self, job: &SubmitJob) -> Result<(), Refusal> {
        let Some(config) = self.member.config() else { return Ok(()) };
        if !config.conf.lacks(&BURST_BUFFER) {
            return Ok(());
        }
        let text = config.conf.extension(&BUFFER_CONF).map_or("", |file| &file.text);
        let Ok(conf) = BufferConf::parse(BUFFER_CONF.name, text) else { return Ok(()) };
        let bytes = self.batch_script(job)?;
        let script = raw::text(&bytes);
        for component in (0..).take(1 + job.components.len()) {
            if all_directives("", &script, &conf.directive, component)?.is_some() {
                return Err(invalid(format!("the site's {} is missing", BURST_BUFFER.name)));
            }
        }
        Ok(())
    }

    /// A large script was stored ahead of its job.
    fn batch_script(&self, job: &SubmitJob) -> Result<Bytes, Refusal> {
        match &job.spec {
            Some(spec) if job.script.is_empty() => {
                views::stored(self.member, spec.identity.uid, spec.script.as_ref()).map_err(invalid)
            }
            _ => Ok(job.script.clone()),
        }
    }

    /// As in Slurm, a job may ask for more than its pool has.
    async fn buffer_request(&self, script: &BufferScript, directives: String) -> Result<BufferRequest, Refusal> {
        let refused = || Refusal::slurm(errno::ESLURM_INVALID_BURST_BUFFER_REQUEST);
        let (name, capacity) = (value(&directives, "pool="), value(&directives, "capacity="));
        if name.is_none() && capacity.is_none() {
            return Ok(BufferRequest { directives, ..BufferRequest::default() });
        }
        let pools = self.pools(script).await.map_err(invalid)?;
        let pool = pools.into_iter().find(|it| Some(it.id.as_str()) == name).ok_or_else(refused)?;
        let size = capacity.map_or(Some(0), parse_size).and_then(|it| it.checked_next_multiple_of(pool.granularity()));
        Ok(BufferRequest { directives, pool: pool.id, size: size.ok_or_else(refused)? })
    }

    async fn process_job(&self, script: &BufferScript, copy: &str, spec: Box<JobSpec>) -> Result<String, String> {
        let files = JobFiles::write(&*self.controller.settings.programs, copy).await?;
        let [uid, gid] = [spec.identity.uid, spec.identity.gid].map(|id| ScriptValue::text(&id.to_string()));
        let ([path, _], effective_time_limit_s) = (files.paths(), spec.timing.time_limit_s.unwrap_or(u32::MAX));
        let row = Some(JobRow { spec: Some(spec), ..JobRow::default() });
        let info = JobInfo { row, effective_time_limit_s, ..JobInfo::default() };
        let info = job_record(&Job::new(info, self.member.now_ms(), &script.config.conf.cluster_name.as_str().into()));
        self.call_buffer_script(script, "slurm_bb_job_process", vec![path, uid, gid, info]).await
    }

    /// As in Slurm, only the log has the text of an error.
    async fn buffer_status(&self, script: &BufferScript, words: Vec<String>) -> String {
        let words = [self.caller.uid, self.caller.gid].map(|id| id.to_string()).into_iter().chain(words);
        let arguments = words.map(|word| word.as_str().into()).collect();
        self.call_buffer_script(script, "slurm_bb_get_status", arguments).await.unwrap_or_else(|why| {
            tracing::warn!(why = shortened(why), "slurm_bb_get_status failed");
            "Error running slurm_bb_get_status\n".to_owned()
        })
    }

    async fn buffer_list(&self, script: &BufferScript) -> Result<String, String> {
        let (pools, name) = (self.pools(script).await?, self.caller_name().await);
        let is_private =
            script.conf.flags.contains(&"PrivateData") || script.config.conf.private_data.iter().any(|it| it == "jobs");
        let sees_all =
            self.member.local.read(|it| !is_private || Visibility::sees_all(self.caller, &name, &it.accounting));
        Ok(views::buffers(self.member, &script.conf, &pools, (!sees_all).then_some(self.caller.uid)))
    }

    async fn pools(&self, script: &BufferScript) -> Result<Vec<Pool>, String> {
        self.member.buffer_pools.get(script, &*self.controller.settings.programs).await
    }

    /// A user waits for this call. It has the limits of a submit filter.
    async fn call_buffer_script(
        &self,
        script: &BufferScript,
        function: &str,
        arguments: Vec<ScriptValue>,
    ) -> Result<String, String> {
        let (mut slot, _share) = self.member.buffer_workers.take(self.caller.uid).await;
        let edition = [script.config.version, self.member.filter_workers.reloads.load(Ordering::Relaxed)];
        let worker = match slot.take().filter(|(loaded, worker)| *loaded == edition && worker.is_alive()) {
            Some((_, worker)) => worker,
            None => script.start(&*self.controller.settings.programs).await?,
        };
        let (_, worker) = slot.insert((edition, worker));
        result_of(&worker.call(function, arguments, &mut NoObjects, time_limit(&script.config.conf)).await?)
    }
}

/// Those of `--bb` or `--bbf`, then those of the script. `None`: the component needs no buffer.
fn all_directives(option: &str, script: &str, prefix: &str, component: u32) -> Result<Option<String>, Refusal> {
    let mut lines = Vec::from_iter(option.lines().map(str::trim).filter(|line| line.starts_with(prefix)));
    if lines.is_empty() && !option.is_empty() {
        return Err(invalid(format!("--bb and --bbf need a line that begins with {prefix}")));
    }
    lines.extend(directives(script, prefix, component));
    match lines.join("\n") {
        all if all.len() <= DIRECTIVES_BYTES_MAX => Ok(Some(all).filter(|all| !all.is_empty())),
        _ => Err(invalid(format!("the directives have more than {DIRECTIVES_BYTES_MAX} bytes"))),
    }
}

fn invalid(why: impl std::fmt::Display) -> Refusal {
    let message = shortened(format!("burst_buffer/lua: {why}"));
    with_message(Refusal::slurm(errno::ESLURM_INVALID_BURST_BUFFER_REQUEST), &message)
}
