//! The Lua scripts of a site. No Lua runs: a call takes a while, and some end their worker or never return.

use std::time::Duration;

use muster_channel::{BoxFuture, Random};
use muster_controller::Interpreter;
use muster_fields::script::ScriptValue;
use muster_lua::worker::{FromWorker, ToWorker};

/// Longest time of a call that returns.
const CALL_MS_MAX: u64 = 30;
/// Of so many calls, one ends its worker and one never returns.
const FAULTS_EVERY: u64 = 16;

pub(super) struct SimInterpreter {
    pub(super) random: Random,
}

impl Interpreter for SimInterpreter {
    fn exchange(&mut self, message: Option<ToWorker>) -> BoxFuture<'_, Result<FromWorker, String>> {
        Box::pin(async move {
            let Some(ToWorker::Call { arguments, .. }) = message else { return Ok(FromWorker::Done(Ok(Vec::new()))) };
            tokio::time::sleep(Duration::from_millis(self.random.below(CALL_MS_MAX))).await;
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
