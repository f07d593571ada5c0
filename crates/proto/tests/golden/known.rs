//! The Rust type of every message in the .proto files: decodes bytes, and encodes them again.

use muster_proto::{durable, wire};
use prost::{DecodeError, Message};

pub(super) type Again = fn(&[u8]) -> Result<Vec<u8>, DecodeError>;

macro_rules! known {
    ($($package:ident { $($name:ident)* })*) => {
        /// The messages by full name.
        pub(super) const KNOWN: &[(&str, Again)] = &[$($((
            concat!("muster.", stringify!($package), ".", stringify!($name)),
            |bytes| Ok($package::$name::decode(bytes)?.encode_to_vec()),
        )),*),*];
    };
}

#[rustfmt::skip]
known! {
    durable {
        AccountRow AccountingChange AccountingEffect AddAccounts AddQos AddUsers AssociationFilter AssociationRow
        AssociationSettings ChangeAccounting Coordinators Limit ModifyAccounts ModifyQos ModifyUsers NameChanges
        Preempt QosNames QosRow QosSettings TopJobs UserRow WorkloadKeys
        BilledAs EarlierSize Pause
        ClusterEvent JobAmendment ModifyJobs NodeEvent PastJob RecordRow ReservationHolder ReservedTime Transaction
        AdvanceReboots ArrayMailRow CallRow ClearTriggers ControllerStatus CronEntry CronJob CrontabRow FinishCall
        FireTriggers MailFacts PutCrontab Reboot RebootNodes RepeatCronJobs ResetStatistics SetTrigger Trigger TriggerRow
        AdvanceUsage UsageRow UsageSubject Measure
        Device GresFound PlacementOptions StepSizing
        CreateJoinToken EnrollHost JoinTokenRow RevokeJoinToken
        EnterAuthorityStage RecordControllerKey RestoreTrust RevokeHost RevokedKey Trust
        AutomationRow Decision DrainCause RecordRestraint SetAutomation Suspicion EndInactiveJob ThawAttempt
        AdvancePower Power
        AdvanceReservations DeleteReservation NameListChange NextOccurrence PutReservation ReservationRow ReservationUser
        AdoptAttempts Adoption AdoptionRow ArrayTask EndAdoption NodeAttempt NodeStep
        Import ImportedNodeTime ImportedResources ImportedRun ImportedUsage MoveStage SlurmMove NodeSpan
        JobNotice
        AdvanceFeed BeginStageIn Buffer BufferRequest FinishBufferCall FeedCounts ArchivePart EditHistory SetTimeBack StoredRow TimeCorrections
        DeviceProbe FenceProbeRow RecordFenceProbe RecordReplicaHealth Repair ReplicaCondition RetireForRepair
        AuditRow CodedRefusal Logging QueueTimes RecordAudit SetLogging
        ActOnIdleGpus FailedTask GpuRecording IdleGpus LaunchError LaunchPause Profile ProfileInterval Recording Recordings StepRecording
        IdleNode JobMemory
        EndHungJob FaultRecord FirstFailure GpuHealth Interruption NodeFault QuickFailure RecordGpuHealth Recovery
        ReservedNode SharePeak HetStep UpdateStep AskedResources AskedSize Defaults Tuning
        AdmitReplica Allocation Answer ApplyConfig ArraySpec Attempt AttemptNode Batch BeginFenceCall
        BeginGeneration BlobRef BlobRow CancelFence CancelJobs Command CommitPlan ConfigFile ConfigFiles
        ConfigRow ConfirmNodeDead ContinueWork Counters CreateStep Dependency DependencyTerm EndAllocation
        EndFenceCall Exec ExpireJobs FenceRow FinishOutbox FoundCluster GresAllocation Hardware KnownAttempt
        Identity JobRow JobSpec JobTarget LoseNode MetaRow NodeRow NodeAllocation Notify NotifyJob Origin OutboxRow PartitionRow
        FeatureState RecordFeatures
        PendingSignal Placement ProveNodeDead RecordNodeHealth Policy PurgeJobs PurgeRequests PutBlobChunk RLimit RaiseFeatureLevel RecordPrepared
        RecordRefused RecordReleased RecordSignalled RecordStepExit RecordStepStarted RegisterNode ReplicaRow
        Request RequestFence RequestKey RequestRow RequeueJob RetireReplica ReturnNode CloseFence SignalStep SkipEntry
        SrunFiles
        StepExit StepNode StepProgress StepRecord StepSpec SubmitJob SuspectNode SuspendJob TaskRange UpdateJob UpdateNode
        TaskOptions
        Claim GiveTurns PurgedTasks
        DeletePowerRule PowerRule
        AttemptEnergy Energy EnergyAccount EnergyLedger EnergyReading EnergyShare MeterState NodeEnergy NodeReading RecordReadings
        AccessList ChangeResources PortRange ReservedDevices ResourceRow WantedDevices
        Alternatives ChooseAlternatives ResumeAfter ResumeNodes UpdatePowerExclusions CreateNodes DeleteNodes Filtered
        Witness WitnessSet GpuActivity
        EarlyEnd FollowLimits Granted NodeShape NodeSilence RequestValues RunEnd RunValues SharedGpus SpentBudget
        Timing UpdatePartition Usage WaitingJob WarnSignal WorkRow
    }
    wire {
        ConfirmedAttempt FrozenAttempt LeaseTerms NodeFinding
        CallFenceAgents FenceResult MonotonicTime
        Knock Knocked QuietTime FewerGpus FilePart GpuCounts JobChange Mention ReadFilePart ReadProfile
        ForEachJob JobResult JobResults
        AccountingList AccountingPart AccountingPlan AssociationInfo JobWhy LimitUse ListAccounting WhyJob
        Advice KeySample KeyTest
        JobUse LiveUse MeasureJobs NodeMeasures AttemptGpus IdleGpu IdleGpuList ListIdleGpus
        AccountPlace ListPriorities ListShares PriorityFactor PriorityInfo PriorityList PriorityWeights ReportUsage
        ShareInfo ShareList UsageReport UsageTotal ListRecords RecordList
        AdoptionList ImportPart ListAdoptions ListSnapshots SnapshotFile SnapshotList
        AskHostConfig HostConfig HostConfigList ListHostConfigs NewConfig
        Summoned Summons
        DaemonStatus ListTriggers TriggerList ReadCrontab RebootNode RunHelpers
        FailingDevice
        AuditList ListAudit
        ListPowerRules PowerRuleInfo PowerRuleList
        ClusterDescription DescribeCluster Enroll Enrolled JoinTokenList ListJoinTokens
        AdvanceAuthority AuthorityKey FetchAuthorityKey ReportTrust ShowTrust TrustStatus
        AskWitness
        Padding RelayAccepted RelayFrame RelayHolder RelayTarget
        ClientUser KeyCredential SignReply SignRequest
        ErasedUser PurgeHistory PurgePosition Purged
        DaemonProgram UpgradeDaemon
        ShowBuffers Shutdown TestFilter CreateWebToken WebToken
        LicenseInfo LicenseList ListLicenses ListReservations ReservationInfo ReservationList ComponentFacts LimitStep
        FromRelay MpiFence MpiFetch MpiMessage MpiWorld OpenLane StartRelay ToLanes ToRelay
        Age AttachStep AttemptFacts AttemptHere FencingToken BroadcastChunk BroadcastDone BroadcastStart
        ChangeReplica Claim ConfigText ConfigVersionInfo ConfigVersionList ConfigVersions Done DurationStat
        CorrectTime CredentialNeeded
        EndAttempt EndStep Failure FenceList FencePlan FencePlanStep FinishUpgrade Forget FromNode FromTasks
        HealthReport Heartbeat HeartbeatAck StoredConfig Hello PrepareAttempt InitCluster Input Inventory JobInfo JobList
        HistoryPage HistoryPageEnd LaterRun NumberRange RunConditions
        JobNodes JobNow JoinCluster Joined KeyValue LaunchStep ListFences ListHistory ListJobs ListNodes
        ListPartitions ListPids ListReplicas ListSteps MakeStep NodeAddresses NodeDetail NodeInfo
        NodeList NotLeader OpenReplica Order Output PartitionInfo
        PartitionList PidInfo PidList Ping PlanFence Pong Problem Trouble PutBlob RaftFrame ReadScript
        Reconfigure Registered ReplicaInfo ReplicaList ReplicaOpened Reply RequestedTres Report ReportAck Request Resize
        RpcStat SaveSnapshot Script SessionRedirect SessionRefused UpdateAttempt ShowConfig SignalTasks Signed SimilarJob SimilarRow
        SnapshotPiece Stats StatsText StepInfo StepList StepMade StepNow StepPlace Submit Submitted
        TargetError TaskExited TaskStarted ToNode ToTasks TransferLeader WaitJob WaitStep Watch Watched
    }
}
