//! Operators fence nodes, or see first what would be done (`--dry-run`).

use std::time::Duration;

use futures::future::join_all;
use muster_dialect::conf::{FenceDevice, HIDDEN_PASSWORD};
use muster_dialect::errno;
use muster_model::cluster::{ProbedDevice, device_id};
use muster_proto::durable::{ProbeAnswer, RecordFenceProbe, RequestFence, command};
use muster_proto::wire::{FencePlan, FencePlanStep, PlanFence, reply};

use super::call::{ApiResult, Call, done};
use crate::request::Refusal;
use crate::services::fence_agents::{FenceAction, FenceCall, FenceSaid};
use crate::views;

/// Longest wait for one agent in a dry run. The client waits for all of them.
const ASK_MAX: Duration = Duration::from_secs(10);

impl Call<'_> {
    /// The epoch is left out: only the leader itself sets it.
    pub(super) async fn request_fence(&self, request: RequestFence) -> ApiResult {
        let name = request.name.clone();
        let body = command::Body::RequestFence(RequestFence { epoch: 0, ..request });
        let answer = self.propose(body).await?;
        Ok(done(format!("fence operation {} of {name} was requested", answer.version), 1, answer.version))
    }

    /// Shows how the node would be fenced, and whether the agents answer. Nothing is switched.
    pub(super) async fn plan_fence(&self, request: &PlanFence) -> ApiResult {
        self.caller.require_admin()?;
        // Each controller may have to fence one day, so `muster doctor --deep` asks them one by one.
        if !self.caller.local {
            self.require_leader()?;
        }
        self.read_index().await?;
        let (voters, answering) = self.member.voters();
        let own = self.member.local.identity.replica;
        let (known, devices, obstacle) = self.member.local.read(|cluster| {
            (
                cluster.nodes.by_name(&request.name).is_some(),
                views::fence_plan(cluster, &request.name),
                cluster.fence_obstacle(&request.name, request.force, own, &voters, &answering),
            )
        });
        if !known {
            return Err(Refusal::slurm(errno::ESLURM_INVALID_NODE_NAME));
        }
        let steps = join_all(devices.into_iter().map(|device| self.step(&request.name, device))).await;
        Ok(reply::Body::FencePlan(FencePlan { steps, obstacle: obstacle.unwrap_or_default() }))
    }

    async fn step(&self, name: &str, device: FenceDevice) -> FencePlanStep {
        let limit = Duration::from_secs(u64::from(device.timeout_s)).min(ASK_MAX);
        let call = FenceCall { node: name.to_owned(), device, action: FenceAction::Status };
        let answers = self.member.local.read(|cluster| cluster.nodes.by_name(name).is_some_and(|it| it.is_reachable()));
        let said = self.controller.settings.fence_agents.call(&call, limit).await;
        if let Ok(said) = said {
            self.record_answer(&call, said).await;
        }
        let state = match said {
            // Some agents call an outlet off that does not exist. A fence would then prove nothing.
            Ok(FenceSaid::IsOff) if answers => "off, but the node answers: is this its device?".to_owned(),
            Ok(FenceSaid::IsOff) => "off".to_owned(),
            Ok(FenceSaid::IsOn) => "on".to_owned(),
            Ok(FenceSaid::Acknowledged) => "unknown".to_owned(),
            Err(why) => why,
        };
        let gets_secrets = views::gets_secrets(self.controller, self.member, self.caller);
        let shown = |(name, value): (String, String)| {
            format!("{name}={}", if gets_secrets { value.as_str() } else { HIDDEN_PASSWORD })
        };
        let parameters = call.parameters().into_iter().map(shown);
        FencePlanStep {
            level: call.device.level,
            parameters: parameters.collect::<Vec<_>>().join(" "),
            agent: call.device.agent,
            password: call.device.password_file.is_some(),
            timeout_s: call.device.timeout_s,
            power_on: call.device.power_on,
            state,
        }
    }

    /// Ends the finding about a device that an operator has mended. The daily probe would do so a day later.
    async fn record_answer(&self, call: &FenceCall, said: FenceSaid) {
        let answer = match said {
            FenceSaid::IsOn => ProbeAnswer::On,
            FenceSaid::IsOff => ProbeAnswer::Off,
            FenceSaid::Acknowledged => return,
        };
        let is_failing = |it: &ProbedDevice<'_>| it.node.name() == call.node && *it.device == call.device;
        if self.member.local.read(|cluster| cluster.failing_fence_devices().iter().any(is_failing)) {
            let (node, device) = (call.node.clone(), device_id(&call.device).into());
            let record = RecordFenceProbe { node, device, answer: answer.into(), error: String::new() };
            // Only the leader can, and the operator sees whether the finding has gone.
            let _ = self.member.proposer.propose_as_leader(command::Body::RecordFenceProbe(record)).await;
        }
    }
}
