//! The Lua scripts of a site. No Lua runs: a call takes a while, and some end their worker or never return.

use std::time::Duration;

use muster_channel::{BoxFuture, Random};
use muster_controller::Interpreter;
use muster_fields::script::ScriptValue;
use muster_lua::worker::{FromWorker, ToWorker};

use super::clock::now_ms;
use crate::oracle::Oracle;
use crate::oracle::site::{Call, POOL_BUFFERS};

/// Longest time in which a burst buffer is copied.
const COPY_MS_MAX: u64 = 800;
/// One of so many tests finds a burst buffer busy.
const BUSY_EVERY: u64 = 5;
/// Longest time of a call that returns.
const CALL_MS_MAX: u64 = 30;
/// Of so many calls, one ends its worker and one never returns.
const FAULTS_EVERY: u64 = 16;

pub(super) struct SimInterpreter {
    pub(super) oracle: Oracle,
    pub(super) random: Random,
}

impl SimInterpreter {
    /// Returns the text of a function of `burst_buffer.lua`.
    async fn call_for_buffer(&self, function: String, arguments: &[ScriptValue]) -> String {
        if function == "slurm_bb_pools" {
            return format!(r#"{{"pools":[{{"id":"fast","quantity":{POOL_BUFFERS}}}]}}"#);
        }
        if function.starts_with("slurm_bb_test_") && self.random.below(BUSY_EVERY) == 0 {
            return muster_lua::BUFFER_BUSY.to_owned();
        }
        if function.starts_with("slurm_bb_data_") {
            tokio::time::sleep(Duration::from_millis(self.random.below(COPY_MS_MAX))).await;
        }
        let job_id = arguments.first().and_then(|id| id.as_text()?.parse().ok());
        self.oracle.seen().site.calls.push(Call { program: function, job_id, ended_ms: now_ms() });
        String::new()
    }
}

impl Interpreter for SimInterpreter {
    fn exchange(&mut self, message: Option<ToWorker>) -> BoxFuture<'_, Result<FromWorker, String>> {
        Box::pin(async move {
            let Some(ToWorker::Call { function, arguments }) = message else {
                return Ok(FromWorker::Done(Ok(Vec::new())));
            };
            tokio::time::sleep(Duration::from_millis(self.random.below(CALL_MS_MAX))).await;
            if function.starts_with("slurm_bb_") {
                let text = self.call_for_buffer(function, &arguments).await;
                return Ok(FromWorker::Done(Ok(vec![ScriptValue::Integer(0), ScriptValue::text(&text)])));
            }
            match self.random.below(FAULTS_EVERY) {
                0 if may_fail(&arguments) => Err("its process has ended".to_owned()),
                1 if may_fail(&arguments) => std::future::pending().await,
                _ => Ok(FromWorker::Done(Ok(vec![ScriptValue::Integer(0)]))),
            }
        })
    }
}

/// Only the submitters expect a refusal. Their jobs have names such as `u1-7`.
fn may_fail(arguments: &[ScriptValue]) -> bool {
    let [ScriptValue::Remote { known, .. }, ..] = arguments else { return false };
    let name = known.iter().find(|(field, _)| field == "name").and_then(|(_, name)| name.as_text());
    name.is_some_and(|name| matches!(name.as_bytes(), [b'u', b'0'..=b'9', ..]))
}
