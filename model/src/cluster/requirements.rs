//! What each command of the log requires: a kind of connection, and rights.

use muster_proto::durable::{AdminLevel, command::Body};

/// The kind of connection from which a command may come.
pub(super) enum CommandSource {
    Leader,
    Node,
    Client,
}

/// The requirements of one kind of command.
pub(super) struct Requirements {
    pub(super) source: CommandSource,
    /// The lowest `AdminLevel` with which a user has the rights of root in this command.
    pub(super) acts_as_root: AdminLevel,
}

/// The `match` has no wildcard, so a new command does not compile until it has a line here.
pub(super) fn requirements(body: &Body) -> Requirements {
    let (source, acts_as_root) = match body {
        Body::CommitPlan(_)
        | Body::ExpireJobs(_)
        | Body::GiveTurns(_)
        | Body::PurgeJobs(_)
        | Body::PurgeRequests(_)
        | Body::ContinueWork(_)
        | Body::SuspectNode(_)
        | Body::LoseNode(_)
        | Body::ReturnNode(_)
        | Body::RecordNodeHealth(_)
        | Body::RaiseFeatureLevel(_)
        | Body::AdmitReplica(_)
        | Body::RetireForRepair(_)
        | Body::RecordReplicaHealth(_)
        | Body::RecordFenceProbe(_)
        | Body::EnrollHost(_)
        | Body::BeginGeneration(_)
        | Body::SkipEntry(_)
        | Body::BeginFenceCall(_)
        | Body::EndFenceCall(_)
        | Body::CloseFence(_)
        | Body::FinishCall(_)
        | Body::FireTriggers(_)
        | Body::RepeatCronJobs(_)
        | Body::AdvanceReboots(_)
        | Body::AdvancePower(_)
        | Body::ResetStatistics(_)
        | Body::FinishOutbox(_)
        | Body::RecordFeatures(_)
        | Body::RecordReadings(_)
        | Body::RecordGpuHealth(_)
        | Body::EndHungJob(_)
        | Body::ActOnIdleGpus(_)
        | Body::RecordRestraint(_)
        | Body::EndInactiveJob(_)
        | Body::ThawAttempt(_)
        | Body::ProveNodeDead(_)
        | Body::BeginStageIn(_)
        | Body::FinishBufferCall(_)
        | Body::AdvanceFeed(_)
        | Body::EditHistory(_)
        | Body::SetTimeBack(_)
        | Body::ChooseAlternatives(_)
        | Body::FollowLimits(_)
        | Body::ResumeNodes(_)
        | Body::RecordControllerKey(_)
        | Body::RestoreTrust(_)
        | Body::AdvanceUsage(_)
        | Body::AdvanceReservations(_) => (CommandSource::Leader, AdminLevel::Operator),
        Body::SetAutomation(_)
        | Body::SetPowerRule(_)
        | Body::DeletePowerRule(_)
        | Body::PutBlobChunk(_)
        | Body::RecordAudit(_)
        | Body::SubmitJob(_)
        | Body::UpdateJob(_)
        | Body::CancelJobs(_)
        | Body::RequeueJob(_)
        | Body::EndAllocation(_)
        | Body::SuspendJob(_)
        | Body::NotifyJob(_)
        | Body::CreateStep(_)
        | Body::SignalStep(_)
        | Body::UpdateStep(_)
        | Body::PutReservation(_)
        | Body::DeleteReservation(_)
        | Body::TopJobs(_) => (CommandSource::Client, AdminLevel::Operator),
        Body::UpdatePowerExclusions(_)
        | Body::CreateNodes(_)
        | Body::DeleteNodes(_)
        | Body::RevokeHost(_)
        | Body::EnterAuthorityStage(_)
        | Body::FoundCluster(_)
        | Body::ApplyConfig(_)
        | Body::RetireReplica(_)
        | Body::CreateJoinToken(_)
        | Body::RevokeJoinToken(_)
        | Body::SetLogging(_)
        | Body::EndAdoption(_)
        | Body::Import(_)
        | Body::ConfirmNodeDead(_)
        | Body::RequestFence(_)
        | Body::CancelFence(_)
        | Body::SetTrigger(_)
        | Body::ClearTriggers(_)
        | Body::PutCrontab(_)
        | Body::RebootNodes(_)
        | Body::UpdateNode(_)
        | Body::UpdatePartition(_)
        | Body::ChangeAccounting(_) => (CommandSource::Client, AdminLevel::Administrator),
        Body::RegisterNode(_)
        | Body::AdoptAttempts(_)
        | Body::RecordPrepared(_)
        | Body::RecordRefused(_)
        | Body::RecordStepStarted(_)
        | Body::RecordStepExit(_)
        | Body::RecordReleased(_)
        | Body::RecordSignalled(_) => (CommandSource::Node, AdminLevel::Operator),
    };
    Requirements { source, acts_as_root }
}
