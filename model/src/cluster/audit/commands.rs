//! What the audit says about each command of the log. The `match` has no wildcard arm, and no arm prints a whole
//! message: a new command or field is not in the audit until it is named here.

use muster_proto::durable::command::Body;
use muster_proto::durable::set_automation::Change;
use muster_proto::durable::{AutomaticRule, JoinRole};
use muster_proto::join_token::id_of;

use super::{accounts, controllers, jobs, site};
use crate::cluster::description::Description;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// As of the state before the command. `None`: it has no entry.
    pub(super) fn describe(&self, body: &Body) -> Option<Description> {
        let of = Description::of;
        Some(match body {
            Body::FoundCluster(it) => of("init").field("cluster", &it.cluster_name).without_reason(),
            Body::ApplyConfig(it) => site::reconfigure(self, it),
            Body::RaiseFeatureLevel(it) => of("raise-feature-level").field("level", it.level),
            Body::AdmitReplica(it) => {
                of("admit-replica").field("name", &it.name).field("address", &it.address).field("version", &it.version)
            }
            Body::RetireReplica(it) => {
                of("remove-replica").optional("name", self.replicas.get(&it.replica).map(|row| &row.name))
            }
            Body::RetireForRepair(it) => controllers::repair(self, it)?,
            Body::RecordReplicaHealth(it) => controllers::health(self, it)?,
            Body::BeginGeneration(it) => of("restore").field("generation", it.generation).field("replica", &it.name),
            Body::AdoptAttempts(it) => of("adopt").node(self, it.node).field("attempts", it.attempts.len()),
            Body::EndAdoption(it) => of("end-adoption").why(&it.why),
            // An import has thousands of parts. The last one has the next job id.
            Body::Import(it) => of("import").field("next_job_id", Some(it.next_job_id).filter(|id| *id != 0)?),
            Body::SkipEntry(_) => of("skip-entry"),
            Body::CreateJoinToken(it) => {
                let token = of("create-token").field("id", id_of(&it.hash)).field("ttl_s", it.ttl_s);
                token.flag("for_controllers", it.role() == JoinRole::Controller)
            }
            Body::RevokeJoinToken(it) => of("revoke-token").field("id", &it.id),
            Body::RevokeHost(it) => of("revoke-host").field("name", &it.name),
            Body::EnterAuthorityStage(it) => of("replace-ca").field("stage", it.stage().word()),
            Body::RestoreTrust(_) => of("restore-ca"),
            Body::EnrollHost(it) => {
                let host = of("join").field("host", &it.host).field("token", id_of(&it.token_hash));
                let (node, controller) = (Some(&it.node), Some(&it.controller));
                host.optional("node", node.filter(|it| !it.is_empty()))
                    .optional("controller", controller.filter(|it| !it.is_empty()))
            }
            Body::RecordAudit(it) => of(&it.action).flag(&it.detail, true),
            Body::SetLogging(it) => site::logging(it),

            Body::SubmitJob(it) => jobs::submit(it.spec.as_ref()?).filtered(it.filtered.as_ref()),
            Body::UpdateJob(it) => jobs::update(it).filtered(it.filtered.as_ref()).targets(self, &it.target),
            Body::CancelJobs(it) => jobs::cancel(it).targets(self, &it.targets),
            Body::RequeueJob(it) => of("requeue").flag("hold", it.hold).targets(self, &it.target),
            Body::SuspendJob(it) => of(if it.resume { "resume" } else { "suspend" }).targets(self, &it.target),
            Body::NotifyJob(it) => of("notify").targets(self, &it.target),
            Body::TopJobs(it) => of("top").targets(self, &it.targets),
            Body::EndAllocation(it) => of("end-allocation").job(self, it.sluid),
            Body::ActOnIdleGpus(it) if it.ends => of("cancel-for-idle-gpus").job(self, it.sluid),
            Body::CreateStep(it) => of("create-step").job(self, it.sluid),
            Body::UpdateStep(it) => {
                of("update-step").step(it.step_id).field("time_limit_s", it.time_limit_s).job(self, it.sluid)
            }
            Body::SignalStep(it) => of("signal-step").step(it.step_id).field("signal", it.signal).job(self, it.sluid),
            Body::PutCrontab(it) => of("crontab")
                .field("uid", it.user)
                .field("entries", it.jobs.len())
                .filtered(it.jobs.iter().find_map(|it| it.job.as_ref()?.filtered.as_ref())),

            Body::UpdateNode(it) => site::update_node(it),
            Body::CreateNodes(it) => of("create-nodes").keys(&it.keys),
            Body::DeleteNodes(it) => of("delete-nodes").field("nodes", &it.names),
            Body::ResumeNodes(_) => site::resumed(self)?,
            Body::UpdatePowerExclusions(it) => site::power_exclusions(it),
            Body::SetPowerRule(it) => site::power_rule(it),
            Body::DeletePowerRule(it) => of("delete-power-rule").field("name", &it.name),
            Body::RebootNodes(it) => of("reboot").field("nodes", &it.names).flag("asap", it.asap).why(&it.reason),
            Body::ConfirmNodeDead(it) => of("confirm-dead").field("node", &it.name).why(&it.why),
            Body::RegisterNode(it) => site::registration(self, it)?,
            Body::LoseNode(it) => of("lose-node").node(self, it.node).why(&it.why),
            Body::ReturnNode(it) => of("return-node").node(self, it.node),
            Body::ProveNodeDead(it) => of("prove-dead").node(self, it.node),
            Body::RecordGpuHealth(it) => {
                let health = it.health.clone().unwrap_or_default();
                of("gpu-health")
                    .node(self, it.node)
                    .optional("lost", Some(&health.lost))
                    .optional("error", Some(&health.error))
            }
            Body::RecordNodeHealth(it) => of("node-health").node(self, it.node).optional("problem", Some(&it.problem)),
            Body::AdvancePower(command) => site::power(self, command)?,

            Body::SetAutomation(it) => match it.change.as_ref()? {
                Change::Pause(why) => of("pause-automation").why(why),
                Change::Resume(_) => of("resume-automation"),
                Change::ReportOnly(rule) => {
                    of("report-only").field("rule", AutomaticRule::try_from(*rule).ok()?.word())
                }
                Change::Enforce(rule) => of("enforce").field("rule", AutomaticRule::try_from(*rule).ok()?.word()),
            },
            Body::ThawAttempt(it) => {
                of("thaw").node(self, it.node).field("frozen_s", it.frozen_ms / 1_000).job(self, it.sluid)
            }
            // Each decision writes its own entry.
            Body::RecordRestraint(_) => return None,

            Body::RequestFence(it) => of("fence").field("node", &it.name).flag("force", it.force).why(&it.why),
            Body::CancelFence(it) => of("cancel-fence").field("node", &it.name).why(&it.why),
            Body::BeginFenceCall(it) => of("call-fence-agents").fence(self, it.fence).field("call", it.call),
            // The words of agents may quote their parameters.
            Body::EndFenceCall(it) => of("fence-result").fence(self, it.fence).field("off", it.off),
            Body::RecordFenceProbe(it) => site::fence_probe(self, it)?,
            Body::CloseFence(it) => of("close-fence").fence(self, it.fence).flag("powered_on", it.powered_on),

            Body::UpdatePartition(it) => site::partition(it),
            Body::PutReservation(it) => site::reservation(it),
            Body::DeleteReservation(it) => of("delete-reservation").field("name", &it.name),
            Body::SetTrigger(it) => site::trigger(it.trigger.as_ref()?),
            Body::ClearTriggers(it) => {
                of("clear-triggers").optional("id", it.id).optional("job", it.job_id).optional("uid", it.user)
            }
            Body::ChangeAccounting(it) => accounts::changes(it),

            // Parts of a request that has an entry of its own.
            Body::PutBlobChunk(_) | Body::ContinueWork(_) | Body::ResetStatistics(_) => return None,
            // The course of jobs, which `sacct` shows.
            Body::CommitPlan(_)
            | Body::ExpireJobs(_)
            | Body::GiveTurns(_)
            | Body::ChooseAlternatives(_)
            | Body::FollowLimits(_)
            | Body::RepeatCronJobs(_)
            | Body::RecordPrepared(_)
            | Body::RecordRefused(_)
            | Body::RecordStepStarted(_)
            | Body::RecordStepExit(_)
            | Body::RecordReleased(_)
            | Body::RecordSignalled(_) => return None,
            // The leader's housekeeping.
            Body::PurgeJobs(_)
            | Body::PurgeRequests(_)
            | Body::EditHistory(_)
            | Body::RecordFeatures(_)
            | Body::RecordReadings(_)
            | Body::RecordControllerKey(_)
            | Body::EndHungJob(_)
            | Body::EndInactiveJob(_)
            | Body::ActOnIdleGpus(_)
            | Body::AdvanceFeed(_)
            | Body::BeginStageIn(_)
            | Body::FinishBufferCall(_)
            | Body::SetTimeBack(_)
            | Body::SuspectNode(_)
            | Body::FinishCall(_)
            | Body::FireTriggers(_)
            | Body::AdvanceReboots(_)
            | Body::FinishOutbox(_)
            | Body::AdvanceReservations(_)
            | Body::AdvanceUsage(_) => return None,
        })
    }
}
