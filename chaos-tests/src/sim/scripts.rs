//! The Lua scripts of a site. No Lua runs: a call takes a while, and some end their worker or never return.

use std::time::Duration;

use muster_channel::{BoxFuture, Random};
use muster_controller::Interpreter;
use muster_fields::script::ScriptValue;
use muster_lua::worker::{FromWorker, ToWorker};

/// Longest time of a call that returns.
const CALL_MS_MAX: u64 = 200;

pub(super) struct SimInterpreter {
    pub(super) random: Random,
}

impl Interpreter for SimInterpreter {
    fn exchange(&mut self, message: Option<ToWorker>) -> BoxFuture<'_, Result<FromWorker, String>> {
        Box::pin(async move {
            let Some(ToWorker::Call { .. }) = message else { return Ok(FromWorker::Done(Ok(Vec::new()))) };
            tokio::time::sleep(Duration::from_millis(self.random.below(CALL_MS_MAX))).await;
            match self.random.below(30) {
                0 => Err("its process has ended".to_owned()),
                1 => std::future::pending().await,
                _ => Ok(FromWorker::Done(Ok(vec![ScriptValue::Integer(0)]))),
            }
        })
    }
}
