//! Which function answers which request.

use std::sync::Arc;

use muster_proto::durable::command;
use muster_proto::wire::{Pong, reply, request};

use super::audit::Checked;
use super::call::{ApiReply, Call};
use super::init;
use super::state_check::require_current_state;
use crate::context::ControllerContext;
use crate::request::{Caller, Refusal};
use crate::services::health::StateStatus;
use crate::settings::VERSION;

/// A controller that is not a member of a cluster yet answers only the first of these.
pub(super) async fn route(
    controller: &Arc<ControllerContext>,
    caller: &Caller,
    body: request::Body,
) -> Result<ApiReply, Refusal> {
    use request::Body;
    let result = match body {
        Body::Ping(_) => Ok(pong(controller)),
        Body::InitCluster(request) => Box::pin(init::found(controller, caller, request)).await,
        body => {
            let member = controller.member().ok_or_else(|| not_a_member(controller))?;
            let call = Call { controller, member: &member, caller, proposed: false.into() };
            let status = controller.health.state_check.status();
            if status == StateStatus::Copy {
                return Box::pin(call.read_copy(body)).await;
            }
            // The answer to a stale read says that it may be old.
            if caller.stale && status != StateStatus::Current {
                return Box::pin(call.read(body)).await;
            }
            require_current_state(controller, &body).await?;
            let (checked, result) = (Checked::of(&body), call.route(body).await);
            return if let Some(checked) = checked { call.audit(checked, result).await } else { result };
        }
    };
    result.map(ApiReply::from)
}

/// Another controller may be a member: the client asks the next one.
pub(super) fn not_a_member(controller: &ControllerContext) -> Refusal {
    tracing::debug!(name = controller.name(), "a request came before this controller was a member of the cluster");
    Refusal::any_controller()
}

fn pong(controller: &ControllerContext) -> reply::Body {
    let member = controller.member();
    let cluster_id = controller.auth.cluster_id.get().map(|id| id.to_vec().into());
    let peers = member.as_deref().map(crate::views::peer_answers).unwrap_or_default();
    let named = |answered: bool| peers.iter().filter(|(_, it)| *it == answered).map(|(name, _)| name.clone()).collect();
    reply::Body::Pong(Pong {
        cluster_id: cluster_id.unwrap_or_default(),
        leader: member.as_ref().is_some_and(|member| member.leads()),
        version: VERSION.to_owned(),
        certificates_end_s: controller.platform.net.certificates_end_s().unwrap_or(0),
        now_s: (controller.platform.wall_ms)() / 1000,
        problems: controller.health.problems(),
        troubles: controller.health.troubles.list(),
        leases: member.as_deref().and_then(crate::views::lease_terms),
        heard: named(true),
        unheard: named(false),
        removed: member.as_deref().map(crate::views::removed_controllers).unwrap_or_default(),
    })
}

impl Call<'_> {
    async fn route(&self, mut body: request::Body) -> Result<ApiReply, Refusal> {
        use command::Body as Command;
        use request::Body;
        self.check_not_revoked()?;
        self.expand_host_lists(&mut body);
        let result = match body {
            Body::Submit(request) => Box::pin(self.submit(request)).await,
            Body::MakeStep(request) => self.make_step(request).await,
            Body::PutBlob(request) => self.put_blob(request).await,
            Body::Reconfigure(request) => Box::pin(self.reconfigure(request)).await,
            Body::TransferLeader(request) => self.transfer(&request.to).await,
            Body::ChangeReplica(request) => self.change_replica(request).await,
            Body::Import(request) => self.import(request).await,
            Body::PurgeHistory(request) => self.purge_history(request).await,
            Body::LoadArchive(part) => self.load_archive(part).await,
            Body::EndAdoption(request) => self.change(Command::EndAdoption(request)).await,
            Body::ListSnapshots(_) => self.list_snapshots(),
            Body::FinishUpgrade(_) => self.finish_upgrade().await,
            Body::CorrectTime(_) => self.correct_time().await,
            Body::Shutdown(request) => self.shut_down(request),
            Body::CreateWebToken(request) => self.create_web_token(request).await,
            Body::TestFilter(request) => Box::pin(self.test_filter(request)).await,
            Body::ShowBuffers(request) => Box::pin(self.show_buffers(request)).await,
            Body::JoinCluster(request) => self.join(request).await,
            Body::Enroll(request) => self.enroll(request).await,
            Body::CreateJoinToken(request) => self.create_join_token(request).await,
            Body::RevokeJoinToken(request) => self.change(Command::RevokeJoinToken(request)).await,
            Body::ListJoinTokens(_) => self.list_join_tokens().await,
            Body::RevokeHost(request) => Box::pin(self.revoke_host(request)).await,
            Body::AdvanceAuthority(request) => Box::pin(self.advance_authority(request)).await,
            Body::ShowTrust(_) => self.show_trust().await,
            Body::ReportTrust(request) => self.report_trust(request).await,
            Body::FetchAuthorityKey(request) => self.fetch_authority_key(request).await,

            Body::UpdateJob(request) => Box::pin(self.update_job(request)).await,
            Body::ForEachJob(request) => Box::pin(self.for_each_job(request)).await,
            Body::CancelJobs(request) => self.cancel_jobs(request).await,
            Body::RequeueJob(request) => self.change(Command::RequeueJob(request)).await,
            Body::EndAllocation(request) => self.change(Command::EndAllocation(request)).await,
            Body::SignalStep(request) => self.change(command::Body::SignalStep(request)).await,
            Body::UpdateStep(request) => self.change(Command::UpdateStep(request)).await,
            Body::CreateNodes(request) => self.change(Command::CreateNodes(request)).await,
            Body::DeleteNodes(request) => self.change(Command::DeleteNodes(request)).await,
            Body::UpdateNode(request) => self.change(Command::UpdateNode(request)).await,
            Body::UpdatePartition(request) => self.change(Command::UpdatePartition(request)).await,
            Body::ConfirmNodeDead(request) => self.change(Command::ConfirmNodeDead(request)).await,
            Body::RequestFence(request) => self.request_fence(request).await,
            Body::SetAutomation(request) => self.change(Command::SetAutomation(request)).await,
            Body::CancelFence(request) => self.change(Command::CancelFence(request)).await,
            Body::PlanFence(request) => self.plan_fence(&request).await,
            Body::RebootNodes(request) => self.change(Command::RebootNodes(request)).await,
            Body::PutCrontab(request) => Box::pin(self.put_crontab(request)).await,
            Body::SetTrigger(request) => self.set_trigger(request).await,
            Body::ClearTriggers(request) => self.change(Command::ClearTriggers(request)).await,
            Body::SuspendJob(request) => self.change(Command::SuspendJob(request)).await,
            Body::TopJobs(request) => self.change(Command::TopJobs(request)).await,
            Body::UpdatePowerExclusions(request) => self.change(Command::UpdatePowerExclusions(request)).await,
            Body::SetPowerRule(request) => self.change(Command::SetPowerRule(request)).await,
            Body::DeletePowerRule(request) => self.change(Command::DeletePowerRule(request)).await,
            Body::SetLogging(request) => self.change(Command::SetLogging(request)).await,
            Body::PutReservation(request) => self.put_reservation(request).await,
            Body::DeleteReservation(request) => self.delete_reservation(request).await,
            Body::ChangeAccounting(request) => self.change(command::Body::ChangeAccounting(request)).await,
            Body::NotifyJob(request) => self.change(Command::NotifyJob(request)).await,

            Body::ListHostConfigs(request) => self.host_configs(request).await,
            Body::MeasureJobs(request) => Box::pin(self.measure_jobs(request)).await,
            Body::WaitJob(request) => self.wait_job(request).await,
            Body::WaitStep(request) => self.wait_step(request).await,
            Body::Ping(_) | Body::InitCluster(_) => Ok(pong(self.controller)),
            read => return self.read(read).await,
        };
        result.map(ApiReply::from)
    }
}
