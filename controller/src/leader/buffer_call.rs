//! Calls the function for the phase of one burst buffer, and commits its result.

use std::sync::Arc;
use std::time::Duration;

use muster_dialect::burst_buffer::{parse_size, replace_symbols, script_copy};
use muster_dialect::conf::BufferConf;
use muster_dialect::raw;
use muster_fields::script::{NO_VAL, ScriptValue, job_record};
use muster_model::cluster::Job;
use muster_proto::durable::{Buffer, BufferPhase, FinishBufferCall, command::Body};
use tokio::time::{sleep, timeout};

use super::term::Term;
use crate::services::buffers::{BufferScript, JobFiles};
use crate::services::script::one_line;
use crate::views;

/// Tries of `slurm_bb_job_teardown`, as in Slurm.
const TEARDOWNS_MAX: u32 = 3;
const TEARDOWN_PAUSE: Duration = Duration::from_secs(5);

pub(super) async fn carry_out(term: Term, job: Arc<Job>) {
    let Some(buffer) = job.row.buffer.as_deref() else { return };
    let call = BufferCall { term: &term, job: &job, buffer };
    let finish = FinishBufferCall { sluid: job.sluid(), call: buffer.call, ..call.result().await };
    if let Some(why) = &finish.error {
        tracing::error!(job = %job.row.job_text(), function = buffer.phase().function(), why, "a burst buffer failed");
    }
    while term.member.proposer.propose_as_leader(Body::FinishBufferCall(finish.clone())).await.is_err() {
        sleep(term.controller.settings.timers.look_again).await;
    }
}

struct BufferCall<'a> {
    term: &'a Term,
    job: &'a Job,
    buffer: &'a Buffer,
}

impl BufferCall<'_> {
    async fn result(&self) -> FinishBufferCall {
        let mut repeats = 1..TEARDOWNS_MAX;
        while let Some(script) = self.script().await {
            let limit_s = time_limit_s(&script.conf, self.buffer.phase());
            let result = match timeout(Duration::from_secs(limit_s.into()), self.until_done(&script)).await {
                Ok(result) => result.unwrap_or_else(failed),
                Err(_) => FinishBufferCall { timed_out: true, ..failed(format!("it was stopped after {limit_s} s")) },
            };
            if result.error.is_none() || self.buffer.phase() != BufferPhase::Teardown || repeats.next().is_none() {
                return FinishBufferCall { tears_down: script.conf.flags.contains(&"TeardownFailure"), ..result };
            }
            sleep(TEARDOWN_PAUSE).await;
        }
        failed("the configuration has no burst_buffer.lua".to_owned())
    }

    /// Staging waits until the script is configured again. Nodes and cancelled jobs do not.
    async fn script(&self) -> Option<BufferScript> {
        loop {
            let (script, phase) = (self.term.member.local.read(BufferScript::in_force), self.buffer.phase());
            if script.is_some() || !(phase.is_stage_in() || phase.is_stage_out()) {
                return script;
            }
            sleep(self.term.controller.settings.timers.look_again).await;
        }
    }

    async fn until_done(&self, script: &BufferScript) -> Result<FinishBufferCall, String> {
        let (phase, programs) = (self.buffer.phase(), &*self.term.controller.settings.programs);
        let (function, files) = (phase.function().unwrap_or_default(), self.files(&script.conf).await?);
        loop {
            let text = script.call(programs, function, self.arguments(script, &files), Duration::MAX).await?;
            match phase {
                BufferPhase::TestDataIn | BufferPhase::TestDataOut if text == muster_lua::BUFFER_BUSY => {}
                BufferPhase::Paths => {
                    return Ok(FinishBufferCall { variables: files.variables().await?, ..Default::default() });
                }
                BufferPhase::RealSize if !text.is_empty() => return self.real_size(script, &text).await,
                _ => return Ok(FinishBufferCall::default()),
            }
            sleep(Duration::from_secs(script.conf.poll_s.into())).await;
        }
    }

    async fn real_size(&self, script: &BufferScript, text: &str) -> Result<FinishBufferCall, String> {
        let real_size = parse_size(text.trim()).ok_or_else(|| format!("{text} is no size"))?;
        let pools = self.term.member.buffer_pools.get(script, &*self.term.controller.settings.programs).await?;
        let pool_size = pools.iter().find(|it| it.id == self.job.spec().buffer_pool()).map_or(0, |it| it.size());
        Ok(FinishBufferCall { real_size, pool_size, ..FinishBufferCall::default() })
    }

    async fn files(&self, conf: &BufferConf) -> Result<JobFiles, String> {
        let (spec, component) = (self.job.spec(), self.job.row.het_offset);
        let script = views::stored(&self.term.member, spec.identity.uid, spec.script.as_ref())?;
        let fill = |line: &str| replace_symbols(line, |letter| symbol(self.job, letter));
        let copy = script_copy(&raw::text(&script), &conf.directive, component, spec.buffer_directives(), fill);
        JobFiles::write(&*self.term.controller.settings.programs, &copy).await
    }

    fn arguments(&self, script: &BufferScript, files: &JobFiles) -> Vec<ScriptValue> {
        let (spec, [copy, variables]) = (self.job.spec(), files.paths());
        let text = |value: &dyn ToString| ScriptValue::text(&value.to_string());
        let [id, uid, gid] = [self.job.row.job_id, spec.identity.uid, spec.identity.gid].map(|it| text(&it));
        let info = job_record(&views::job_record(&self.term.member, self.job, &script.config.conf.cluster_name));
        let pool = if spec.buffer_pool().is_empty() { "(null)" } else { spec.buffer_pool() };
        match self.buffer.phase() {
            BufferPhase::Setup => vec![id, uid, gid, pool.into(), text(&self.buffer.size), copy, info],
            BufferPhase::RealSize => vec![id, uid, gid, info],
            BufferPhase::Paths => vec![id, copy, variables, uid, gid, info],
            BufferPhase::Teardown => vec![id, copy, text(&self.buffer.hurry), uid, gid],
            _ => vec![id, copy, uid, gid, info],
        }
    }
}

fn failed(why: String) -> FinishBufferCall {
    FinishBufferCall { error: Some(one_line(why).trim_end().to_owned()), ..FinishBufferCall::default() }
}

fn time_limit_s(conf: &BufferConf, phase: BufferPhase) -> u32 {
    match phase {
        BufferPhase::DataIn | BufferPhase::TestDataIn => conf.stage_in_s,
        BufferPhase::DataOut | BufferPhase::TestDataOut => conf.stage_out_s,
        _ => conf.other_s,
    }
}

fn symbol(job: &Job, letter: char) -> Option<String> {
    Some(match letter {
        'A' => job.row.array_job_id.to_string(),
        'a' => job.row.array_task.map_or(NO_VAL, i64::from).to_string(),
        'd' => job.spec().exec.work_dir.clone(),
        'j' => job.row.job_id.to_string(),
        'u' => job.spec().identity.user_name.clone(),
        'x' => job.spec().name.clone(),
        _ => return None,
    })
}
