//! Calls fence agents for the leader, if the committed state names this controller
//! (docs/internals/failures.md#fencing).
//!
//! A request may be arbitrarily old when it is read. So it counts only while its call is current, and its deadline is a
//! time on this process's own monotonic clock.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use muster_model::cluster::Cluster;
use muster_proto::durable::FenceRow;
use muster_proto::wire::{CallFenceAgents, FenceResult, MonotonicTime};
use tokio::time::Instant;

use crate::context::{ControllerContext, ReplicaContext};
use crate::services::fence_agents::{FenceLevel, probe};

/// See the module.
pub(super) struct FenceCaller {
    controller: Arc<ControllerContext>,
    /// The random name of this process's clock, and its zero.
    clock: OnceLock<(Bytes, Instant)>,
}

impl FenceCaller {
    pub(super) fn new(controller: Arc<ControllerContext>) -> Self {
        Self { controller, clock: OnceLock::new() }
    }

    pub(super) fn now(&self) -> MonotonicTime {
        let start = || (self.controller.platform.random.id().to_vec().into(), Instant::now());
        let (process, zero) = self.clock.get_or_init(start);
        MonotonicTime { process: process.clone(), ms: zero.elapsed().as_millis() as u64 }
    }

    /// No agent is at work for this request when this returns.
    pub(super) async fn call(&self, member: &ReplicaContext, request: &CallFenceAgents) -> FenceResult {
        let failed = |why: &str| FenceResult { off: false, word: why.to_owned(), ..FenceResult::default() };
        if !request.probed_node.is_empty() {
            let device = member.local.read(|it| it.fence_device(&request.probed_node, &request.probed_device).cloned());
            let Some(device) = device else { return failed("this controller does not know the device") };
            return probe(&*self.controller.settings.fence_agents, &request.probed_node, &device).await;
        }
        let Some(until) = request.until.as_ref().and_then(|time| self.instant_of(time)) else {
            return failed("the controller has restarted");
        };
        if member.local.replica.read_index().await.is_err() {
            return failed("no leader has confirmed the call");
        }
        let row = member.local.read(|cluster| current_row(cluster, request).cloned());
        let Some(row) = row.filter(|row| row.caller == member.local.identity.replica) else {
            return failed("the call is no longer current");
        };
        let config = member.config();
        let level = FenceLevel::new(&*self.controller.settings.fence_agents, config.as_deref(), &row);
        if request.power_on { level.power_on(until).await } else { level.power_off(until).await }
    }

    /// `None`: it is a time of another process.
    fn instant_of(&self, time: &MonotonicTime) -> Option<Instant> {
        let (_, zero) = self.clock.get().filter(|(process, _)| *process == time.process)?;
        zero.checked_add(Duration::from_millis(time.ms))
    }
}

fn current_row<'a>(cluster: &'a Cluster, request: &CallFenceAgents) -> Option<&'a FenceRow> {
    if request.power_on {
        return cluster.fences.get(request.fence).filter(|row| row.ended_ms != 0 && row.power_on);
    }
    cluster.fence_in_call(request.fence, request.call)
}
