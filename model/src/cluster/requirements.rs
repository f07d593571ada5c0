//! What each command of the log requires: a kind of connection, rights, and a feature level.

use muster_proto::durable::{AdminLevel, command::Body};

use crate::cluster::feature::Feature;
use crate::cluster::level::FIRST_LEVEL;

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
    /// The feature level that brought the command. A command whose behaviour changes checks the level itself.
    pub(super) level: u32,
}

/// The `match` has no wildcard, so a new command does not compile until it has a line here.
pub(super) fn requirements(body: &Body) -> Requirements {
    let (source, acts_as_root, level) = match body {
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
        | Body::FinishOutbox(_) => (CommandSource::Leader, AdminLevel::Operator, FIRST_LEVEL),
        Body::RecordFeatures(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::FeatureHelpers.level()),
        Body::RecordReadings(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::Energy.level()),
        Body::RecordGpuHealth(_) | Body::EndHungJob(_) => {
            (CommandSource::Leader, AdminLevel::Operator, Feature::JobRecovery.level())
        }
        Body::ActOnIdleGpus(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::JobProfiles.level()),
        Body::SetAutomation(_) => (CommandSource::Client, AdminLevel::Operator, Feature::AutomaticActions.level()),
        Body::RecordRestraint(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::AutomaticActions.level()),
        Body::EndInactiveJob(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::InactiveLimit.level()),
        Body::ThawAttempt(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::FrozenSteps.level()),
        Body::ProveNodeDead(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::ProofOfDeath.level()),
        Body::BeginStageIn(_) | Body::FinishBufferCall(_) => {
            (CommandSource::Leader, AdminLevel::Operator, Feature::BurstBuffers.level())
        }
        Body::AdvanceFeed(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::CompletionFeed.level()),
        Body::EditHistory(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::Retention.level()),
        Body::SetTimeBack(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::TimeSetBack.level()),
        Body::ChooseAlternatives(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::Alternatives.level()),
        Body::FollowLimits(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::FollowedLimits.level()),
        Body::ResumeNodes(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::ResumeAfter.level()),
        Body::UpdatePowerExclusions(_) => {
            (CommandSource::Client, AdminLevel::Administrator, Feature::PowerExclusions.level())
        }
        Body::SetPowerRule(_) | Body::DeletePowerRule(_) => {
            (CommandSource::Client, AdminLevel::Operator, Feature::PowerBudgets.level())
        }
        Body::CreateNodes(_) | Body::DeleteNodes(_) => {
            (CommandSource::Client, AdminLevel::Administrator, Feature::DynamicNodes.level())
        }
        Body::RevokeHost(_) | Body::EnterAuthorityStage(_) => {
            (CommandSource::Client, AdminLevel::Administrator, Feature::KeyReplacement.level())
        }
        Body::RecordControllerKey(_) | Body::RestoreTrust(_) => {
            (CommandSource::Leader, AdminLevel::Operator, Feature::KeyReplacement.level())
        }
        Body::AdvanceUsage(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::Accounts.level()),
        Body::AdvanceReservations(_) => (CommandSource::Leader, AdminLevel::Operator, Feature::Reservations.level()),
        Body::RegisterNode(_)
        | Body::AdoptAttempts(_)
        | Body::RecordPrepared(_)
        | Body::RecordRefused(_)
        | Body::RecordStepStarted(_)
        | Body::RecordStepExit(_)
        | Body::RecordReleased(_)
        | Body::RecordSignalled(_) => (CommandSource::Node, AdminLevel::Operator, FIRST_LEVEL),
        Body::FoundCluster(_)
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
        | Body::UpdatePartition(_) => (CommandSource::Client, AdminLevel::Administrator, FIRST_LEVEL),
        Body::PutBlobChunk(_)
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
        | Body::UpdateStep(_) => (CommandSource::Client, AdminLevel::Operator, FIRST_LEVEL),
        Body::PutReservation(_) | Body::DeleteReservation(_) | Body::TopJobs(_) => {
            (CommandSource::Client, AdminLevel::Operator, Feature::Reservations.level())
        }
        Body::ChangeAccounting(_) => (CommandSource::Client, AdminLevel::Administrator, Feature::Accounts.level()),
    };
    Requirements { source, acts_as_root, level }
}
