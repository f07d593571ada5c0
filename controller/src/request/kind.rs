//! Kinds of requests, as statistics name them.

use muster_proto::wire::request::Body;

/// Names and numbers are those that `sdiag` prints for the same request. Requests that Slurm does not have start with `MUSTER_`.
macro_rules! kinds {
    ($($variant:ident($pattern:pat) = $name:literal $number:literal,)*) => {
        /// A kind of request.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Kind { $($variant,)* }

        impl Kind {
            pub(crate) fn of(body: &Body) -> Self {
                match body { $($pattern => Self::$variant,)* }
            }
            pub(crate) fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }
            pub(crate) fn number(self) -> u32 {
                match self { $(Self::$variant => $number,)* }
            }
        }
    };
}

kinds! {
    Ping(Body::Ping(_)) = "REQUEST_PING" 1008,
    Submit(Body::Submit(_)) = "REQUEST_SUBMIT_BATCH_JOB" 4003,
    UpdateJob(Body::UpdateJob(_)) = "REQUEST_UPDATE_JOB" 3001,
    ForEachJob(Body::ForEachJob(_)) = "MUSTER_FOR_EACH_JOB" 9038,
    CancelJobs(Body::CancelJobs(_)) = "REQUEST_KILL_JOB" 5032,
    RequeueJob(Body::RequeueJob(_)) = "REQUEST_JOB_REQUEUE" 5023,
    EndAllocation(Body::EndAllocation(_)) = "REQUEST_COMPLETE_JOB_ALLOCATION" 5017,
    MakeStep(Body::MakeStep(_)) = "REQUEST_JOB_STEP_CREATE" 5001,
    SignalStep(Body::SignalStep(_)) = "REQUEST_CANCEL_JOB_STEP" 5005,
    UpdateStep(Body::UpdateStep(_)) = "REQUEST_UPDATE_JOB_STEP" 5007,
    UpdateNode(Body::UpdateNode(_)) = "REQUEST_UPDATE_NODE" 3002,
    UpdatePartition(Body::UpdatePartition(_)) = "REQUEST_UPDATE_PARTITION" 3005,
    ConfirmNodeDead(Body::ConfirmNodeDead(_)) = "MUSTER_CONFIRM_NODE_DEAD" 9001,
    SuspendJob(Body::SuspendJob(_)) = "REQUEST_SUSPEND" 5014,
    PutBlob(Body::PutBlob(_)) = "MUSTER_PUT_BLOB" 9002,
    Reconfigure(Body::Reconfigure(_)) = "REQUEST_RECONFIGURE" 1003,
    NotifyJob(Body::NotifyJob(_)) = "REQUEST_JOB_NOTIFY" 4022,
    WhyJob(Body::WhyJob(_)) = "MUSTER_WHY_JOB" 9036,
    TopJobs(Body::TopJobs(_)) = "REQUEST_TOP_JOB" 5038,
    SetLogging(Body::SetLogging(_)) = "REQUEST_SET_DEBUG_LEVEL" 1010,
    CreateNodes(Body::CreateNodes(_)) = "REQUEST_CREATE_NODE" 9810,
    DeleteNodes(Body::DeleteNodes(_)) = "REQUEST_DELETE_NODE" 9811,
    UpdatePowerExclusions(Body::UpdatePowerExclusions(_)) = "MUSTER_UPDATE_POWER_EXCLUSIONS" 9601,
    ListAudit(Body::ListAudit(_)) = "MUSTER_LIST_AUDIT" 9440,
    ListJobs(Body::ListJobs(_)) = "REQUEST_JOB_INFO" 2003,
    ListNodes(Body::ListNodes(_)) = "REQUEST_NODE_INFO" 2007,
    ListPartitions(Body::ListPartitions(_)) = "REQUEST_PARTITION_INFO" 2009,
    ListHistory(Body::ListHistory(_)) = "MUSTER_LIST_HISTORY" 9003,
    ListSteps(Body::ListSteps(_)) = "REQUEST_JOB_STEP_INFO" 2005,
    ShowConfig(Body::ShowConfig(_)) = "REQUEST_BUILD_INFO" 2001,
    ReadScript(Body::ReadScript(_)) = "REQUEST_BATCH_SCRIPT" 2051,
    Stats(Body::Stats(_)) = "REQUEST_STATS_INFO" 2035,
    ListReplicas(Body::ListReplicas(_)) = "MUSTER_LIST_REPLICAS" 9004,
    WaitJob(Body::WaitJob(_)) = "REQUEST_JOB_READY" 4019,
    WaitStep(Body::WaitStep(_)) = "MUSTER_WAIT_STEP" 9005,
    SaveSnapshot(Body::SaveSnapshot(_)) = "MUSTER_SAVE_SNAPSHOT" 9011,
    Import(Body::Import(_)) = "MUSTER_IMPORT" 9480,
    EndAdoption(Body::EndAdoption(_)) = "MUSTER_END_ADOPTION" 9481,
    ListAdoptions(Body::ListAdoptions(_)) = "MUSTER_LIST_ADOPTIONS" 9482,
    ListSnapshots(Body::ListSnapshots(_)) = "MUSTER_LIST_SNAPSHOTS" 9483,
    PurgeHistory(Body::PurgeHistory(_)) = "MUSTER_PURGE_HISTORY" 9484,
    LoadArchive(Body::LoadArchive(_)) = "MUSTER_LOAD_ARCHIVE" 9485,
    Watch(Body::Watch(_)) = "MUSTER_WATCH" 9010,
    JobNodes(Body::JobNodes(_)) = "REQUEST_JOB_ALLOCATION_INFO" 4014,
    ConfigVersions(Body::ConfigVersions(_)) = "MUSTER_CONFIG_VERSIONS" 9006,
    ListHostConfigs(Body::ListHostConfigs(_)) = "MUSTER_LIST_HOST_CONFIGS" 9400,
    InitCluster(Body::InitCluster(_)) = "MUSTER_INIT_CLUSTER" 9007,
    JoinCluster(Body::JoinCluster(_)) = "MUSTER_JOIN_CLUSTER" 9008,
    Enroll(Body::Enroll(_)) = "MUSTER_ENROLL" 9420,
    CreateJoinToken(Body::CreateJoinToken(_)) = "MUSTER_CREATE_JOIN_TOKEN" 9421,
    RevokeJoinToken(Body::RevokeJoinToken(_)) = "MUSTER_REVOKE_JOIN_TOKEN" 9422,
    ListJoinTokens(Body::ListJoinTokens(_)) = "MUSTER_LIST_JOIN_TOKENS" 9423,
    RevokeHost(Body::RevokeHost(_)) = "MUSTER_REVOKE_HOST" 9424,
    AdvanceAuthority(Body::AdvanceAuthority(_)) = "MUSTER_ADVANCE_AUTHORITY" 9425,
    ShowTrust(Body::ShowTrust(_)) = "MUSTER_SHOW_TRUST" 9426,
    ReportTrust(Body::ReportTrust(_)) = "MUSTER_REPORT_TRUST" 9427,
    FetchAuthorityKey(Body::FetchAuthorityKey(_)) = "MUSTER_FETCH_AUTHORITY_KEY" 9428,
    TransferLeader(Body::TransferLeader(_)) = "MUSTER_TRANSFER_LEADER" 9009,
    ChangeReplica(Body::ChangeReplica(_)) = "MUSTER_CHANGE_REPLICA" 9012,
    RequestFence(Body::RequestFence(_)) = "MUSTER_REQUEST_FENCE" 9020,
    CancelFence(Body::CancelFence(_)) = "MUSTER_CANCEL_FENCE" 9021,
    SetAutomation(Body::SetAutomation(_)) = "MUSTER_SET_AUTOMATION" 9024,
    ListFences(Body::ListFences(_)) = "MUSTER_LIST_FENCES" 9022,
    PlanFence(Body::PlanFence(_)) = "MUSTER_PLAN_FENCE" 9023,
    ChangeAccounting(Body::ChangeAccounting(_)) = "MUSTER_CHANGE_ACCOUNTING" 9030,
    PlanAccounting(Body::PlanAccounting(_)) = "MUSTER_PLAN_ACCOUNTING" 9031,
    ListAccounting(Body::ListAccounting(_)) = "MUSTER_LIST_ACCOUNTING" 9032,
    ListRecords(Body::ListRecords(_)) = "MUSTER_LIST_RECORDS" 9034,
    ListShares(Body::ListShares(_)) = "REQUEST_SHARE_INFO" 2022,
    ReportUsage(Body::ReportUsage(_)) = "MUSTER_REPORT_USAGE" 9033,
    ListPriorities(Body::ListPriorities(_)) = "REQUEST_PRIORITY_FACTORS" 2026,
    SetTrigger(Body::SetTrigger(_)) = "REQUEST_TRIGGER_SET" 2017,
    ClearTriggers(Body::ClearTriggers(_)) = "REQUEST_TRIGGER_CLEAR" 2019,
    ListTriggers(Body::ListTriggers(_)) = "REQUEST_TRIGGER_GET" 2018,
    PutCrontab(Body::PutCrontab(_)) = "REQUEST_UPDATE_CRONTAB" 2202,
    ReadCrontab(Body::ReadCrontab(_)) = "REQUEST_CRONTAB" 2200,
    RebootNodes(Body::RebootNodes(_)) = "REQUEST_REBOOT_NODES" 1015,
    PutReservation(Body::PutReservation(_)) = "REQUEST_CREATE_RESERVATION" 3006,
    DeleteReservation(Body::DeleteReservation(_)) = "REQUEST_DELETE_RESERVATION" 3008,
    ListReservations(Body::ListReservations(_)) = "REQUEST_RESERVATION_INFO" 2024,
    ListLicenses(Body::ListLicenses(_)) = "REQUEST_LICENSE_INFO" 1021,
    SetPowerRule(Body::SetPowerRule(_)) = "MUSTER_SET_POWER_RULE" 9940,
    DeletePowerRule(Body::DeletePowerRule(_)) = "MUSTER_DELETE_POWER_RULE" 9941,
    ListPowerRules(Body::ListPowerRules(_)) = "MUSTER_LIST_POWER_RULES" 9942,
    FinishUpgrade(Body::FinishUpgrade(_)) = "MUSTER_FINISH_UPGRADE" 9013,
    Shutdown(Body::Shutdown(_)) = "REQUEST_SHUTDOWN" 1005,
    ShowBuffers(Body::ShowBuffers(_)) = "REQUEST_BURST_BUFFER_INFO" 2037,
    TestFilter(Body::TestFilter(_)) = "MUSTER_TEST_FILTER" 9820,
    CreateWebToken(Body::CreateWebToken(_)) = "REQUEST_AUTH_TOKEN" 5039,
    MeasureJobs(Body::MeasureJobs(_)) = "MUSTER_MEASURE_JOBS" 9950,
    ListIdleGpus(Body::ListIdleGpus(_)) = "MUSTER_LIST_IDLE_GPUS" 9951,
    CorrectTime(Body::CorrectTime(_)) = "MUSTER_CORRECT_TIME" 9037,
}
