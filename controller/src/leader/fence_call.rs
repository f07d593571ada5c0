//! Has the agents of one level called by the controller that the operation names (docs/internals/failures.md#fencing).

use std::time::Duration;

use muster_proto::durable::FenceRow;
use muster_proto::wire::{CallFenceAgents, FenceResult};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::term::Term;
use crate::services::fence_agents::FenceLevel;

/// The answer of another controller may take so long after the deadline.
const ANSWER_WAIT: Duration = Duration::from_secs(1);

/// No agent is at work after `until`, or when this returns.
pub(super) async fn power_off(term: &Term, row: &FenceRow, until: Instant) -> FenceResult {
    if is_own_call(term, row) {
        let config = term.member.config();
        return FenceLevel::new(&*term.controller.settings.fence_agents, config.as_deref(), row).power_off(until).await;
    }
    let request = CallFenceAgents { fence: row.fence, call: row.call, ..CallFenceAgents::default() };
    let silent = || FenceResult {
        off: false,
        word: format!("{} did not answer", term.member.name_of(row.caller)),
        ..FenceResult::default()
    };
    ask_caller(term, row, request, until).await.unwrap_or_else(silent)
}

/// The controller that has switched the node off is known to reach its devices. Returns their answers, for operators.
pub(super) async fn power_on(term: &Term, row: &FenceRow) -> String {
    let until = || Instant::now() + Duration::from_millis(row.deadline_ms);
    let request = CallFenceAgents { fence: row.fence, power_on: true, ..CallFenceAgents::default() };
    if !is_own_call(term, row)
        && let Some(result) = ask_caller(term, row, request, until()).await
    {
        return result.word;
    }
    let config = term.member.config();
    FenceLevel::new(&*term.controller.settings.fence_agents, config.as_deref(), row).power_on(until()).await.word
}

fn is_own_call(term: &Term, row: &FenceRow) -> bool {
    row.caller == 0 || row.caller == term.member.local.identity.replica
}

/// `None`: the row's caller did not answer, and is no longer at work.
async fn ask_caller(term: &Term, row: &FenceRow, request: CallFenceAgents, until: Instant) -> Option<FenceResult> {
    let transport = &term.member.transport;
    let peer = term.member.peers().into_iter().find(|peer| peer.replica == row.caller)?;
    let request = CallFenceAgents { until: Some(transport.deadline_at(&peer, until).await?), ..request };
    let Ok(Some(result)) = timeout_at(until + ANSWER_WAIT, transport.call_fence_agents(&peer, &request)).await else {
        // The request may have arrived, or may still arrive.
        sleep_until(until).await;
        return None;
    };
    Some(FenceResult { word: format!("from {}: {}", term.member.name_of(row.caller), result.word), ..result })
}
