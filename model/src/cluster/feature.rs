//! Every behaviour that a feature level turns on.
//!
//! Old and new controllers apply the same log during an upgrade, and must write the same rows. So each change in what apply
//! writes has a row here, and stays off until the cluster has its level. A row is never removed, and its level never changes.

/// Makes the enum from rows of name, level and one sentence.
macro_rules! features {
    ($($name:ident = $level:literal, $sentence:literal;)*) => {
        /// A behaviour that a cluster has from some feature level on.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Feature {
            $(#[doc = $sentence] $name,)*
        }

        impl Feature {
            /// All features, in the order of their levels.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The first level that has it.
            pub const fn level(self) -> u32 {
                match self {
                    $(Self::$name => $level,)*
                }
            }

            /// One sentence that says what it does.
            pub const fn sentence(self) -> &'static str {
                match self {
                    $(Self::$name => $sentence,)*
                }
            }
        }
    };
}

features! {
    ProofOfDeath = 2, "Time and witnesses can prove that a node is dead, and nodes report their lease.";
    Accounts = 3, "The cluster has accounts, QOS and usage.";
    Reservations = 3, "The cluster has reservations, and users can reorder their jobs with `scontrol top`.";
    Retention = 4, "The history can be purged, archived and edited.";
    HoldLostResults = 4, "A restore holds the jobs whose result it has lost, and crontab entries continue.";
    ResumedSessions = 4, "Nodes resume their sessions with a key, and take any length of lease.";
    Watchdog = 4, "`WatchdogDevice` acts.";
    TimeSetBack = 4, "Cluster time can be set back.";
    EarlyBatchStep = 4, "A job has its batch step as soon as it is placed.";
    FoundingLevel = 4, "A new cluster remembers the level at which it was created.";
    RequestDetails = 5,
        "Jobs and steps store their defaults, tuning options and submit line, and `--nodelist` can be a pool.";
    LostRunsListed = 5, "The list of a restore remembers a lost run of a job that still runs.";
    DefaultAssociationKept = 5, "The association of a user's default account cannot be deleted.";
    SingletonInCrontab = 5, "A crontab entry may have `--dependency=singleton`.";
    DeadlineChecked = 5, "A job whose `--deadline` cannot be met is refused.";
    UnknownDependencyRefused = 5, "`afterok` and `afternotok` on an unknown job are refused.";
    ControllerHookVariables = 5,
        "`PrologSlurmctld` and `EpilogSlurmctld` get the variables of the job's run and terms.";
    RequeueDelay = 5, "`requeue_delay` acts.";
    PreemptedInGraceTime = 5, "A preempted job that exits within its grace time counts as preempted.";
    AnyMailAddress = 5, "A job is accepted with any `--mail-user`, and an address that could be misused gets no mail.";
    MailOnFailure = 5, "`--mail-type=END` also sends mail when the job fails.";
    PartitionListsIgnoreCase = 5, "A partition's lists of accounts and QOS ignore case.";
    LostRunsInJobs = 6, "A job in any state remembers a run that a restore has lost.";
    Alternatives = 6, "A job may name several sizes, QOS or licenses.";
    StoredScripts = 6, "The history keeps scripts and environments.";
    ResumeAfter = 6, "Nodes resume by themselves after `ResumeAfter`.";
    PowerExclusions = 6, "`scontrol update SuspendExc…` acts.";
    AllocNodes = 6, "`AllocNodes` of a partition acts.";
    AlternatePartitions = 6, "`Alternate` of a partition acts.";
    MaxTasksPerNode = 6, "`MaxTasksPerNode` acts.";
    StepNodesInJobOrder = 6, "`--nodelist` chooses the nodes of a step, and the job's order ranks them.";
    ControlCharacterNamed = 6, "The refusal of a description names its control character.";
    NodeTransitionError = 6, "A change of state that a node does not allow has its own error code.";
    LicenseServers = 7, "Licenses may come from a server.";
    StepPorts = 7, "Steps get ports from `MpiParams`.";
    StepUsesNamedNodes = 7, "A step that names more nodes than it uses is refused.";
    FailedNode = 7, "A job remembers the node that failed.";
    NormalQosDescription = 7, "A new cluster describes the QOS `normal` as Slurm does.";
    DynamicNodes = 8, "Nodes can be created and deleted without a change of the files.";
    SubmitFilters = 8, "`JobSubmitPlugins` acts.";
    Spank = 8, "Nodes load SPANK plug-ins.";
    CompletionFeed = 8, "`JobCompType` acts.";
    AnyPartitionAdmits = 8, "A job for several partitions is accepted if one of them admits its user.";
    BurstBuffers = 9, "Jobs can have burst buffers.";
    PrivateTmp = 9, "Jobs get a private `/tmp` if the configuration asks for it.";
    SecurityLabels = 9, "Jobs can run in an SELinux context or an AppArmor profile.";
    FeatureHelpers = 9, "Nodes change their features with the programs of `helpers.conf`.";
    DefaultSubAccountsKept = 9,
        "An account cannot be deleted while a user with other accounts has the default account below it.";
    Topologies = 10, "`topology.yaml`, `Topology=`, segments and exclusive blocks act.";
    SlurmKey = 10, "`AuthType=auth/slurm` acts.";
    ExternalNodes = 10, "The cluster can have external nodes and jobs.";
    Energy = 10, "Energy and temperatures are recorded.";
    PowerBudgets = 10, "The cluster can have power budgets.";
    DeletedNodesForgotten = 10, "Deleted dynamic nodes are forgotten.";
    NodeSetsInLists = 10, "`scontrol` takes node sets in lists of nodes.";
    ArrayResults = 11, "A dependency on an array counts the tasks that were purged from this level on.";
    ClusterInRecordId = 11, "The id of a completion record has a part of the cluster's own id.";
    PreemptedComponents = 11, "A job that preempts a heterogeneous job waits for all components that it needs.";
    WitnessesBesideAgents = 11, "A site with fence agents has witnesses by default, as other sites do.";
    JobRecovery = 11,
        "A bad exit is judged when all nodes have answered, nodes remember their faults, and jobs can resume by themselves.";
    TopologyRanks = 11, "`TopologyParam` acts, and the ranks of a step follow its switches or blocks.";
    ConvertedTopologies = 11, "`topology.yaml` may have unknown keys, and values of another type.";
    NodeMemoryPercent = 11, "`node_reg_mem_percent` acts, and a cloud node needs only 90 % of its `RealMemory`.";
    PowerDownOnIdle = 11, "`PowerDownOnIdle` acts.";
    ExtraConstraints = 11, "`extra_constraints` acts.";
    DaemonLabels = 11, "A node takes `--extra`, `--instance-id` and `--instance-type` of its daemon.";
    ImexChannels = 11, "`switch/nvidia_imex` acts.";
    TimeFromLimits = 11, "A job without a time limit gets one from `GrpWall`, and with `DenyOnLimit` from limits of minutes.";
    NotesOfLiveJobs = 11, "`sacctmgr modify job` changes the comments of a job that has not ended.";
    JobProfiles = 11, "A run keeps what it has used over time, and a job with idle GPUs can be warned and ended.";
    CausesKept = 11, "A job remembers who has held it, why it could not be launched, and which task failed first.";
    AccountsWithoutAssociation = 11, "An account stays when its association is deleted, alone or with an account above it.";
    UnknownParentText = 11, "The refusal of a new account with an unknown parent has the words of Slurm 26.05.";
    WholeNodeMemory = 11, "The memory of whole nodes counts when an exclusive job takes one of several QOS.";
    CodedRefusals = 12, "A new kind of refusal stores a code and its values, and no sentence.";
    NoAccountBelowItsChild = 12, "Apply refuses to move an account below itself. Before, the leader refuses that.";
    DefaultQosOfNamed = 12, "The default QOS is checked only for new users and for the associations that a change names.";
    EmptyQosLists = 12, "An association whose own list of QOS becomes empty inherits again. The root then has no QOS.";
    AssociationsOfAnyPartition = 12, "An association may name a partition that the cluster does not have.";
    RenamedCoordinators = 12, "A coordinator who is renamed stays a coordinator.";
    ExactCancel = 12, "A cancel selects a running job only by the partition, the reservation and the nodes that it has.";
    SuspendNeedsTask = 12, "`scontrol suspend` and `resume` fail for a task that its array does not have.";
    KeyReplacement = 12, "Hosts can be revoked, and the certificate authority can be replaced.";
    AutomaticActions = 12, "Actions on suspicion can be paused and are recorded, and one job or user drains only a few nodes.";
    StrictEvidence = 12,
        "`muster_suspect_nodes` compares scripts, idle GPUs end a job only as announced, and `--hang-timeout` covers all components.";
    RestartPauses = 12, "`--auto-resume` pauses after short runs, and a fault that follows a job counts as the job's own.";
    RestartPriority = 12, "The priority of a restart orders one start. Preemption and `scontrol requeue` do not earn it.";
    ProvisionalEnds = 12, "Commands, mail and the feed treat a job that may still come back as a live job.";
    FrozenSteps = 12, "A node with witnesses freezes its steps at the end of its lease, and a leader can thaw them.";
    PeaksAndIdleNodes = 12, "A job remembers the kernel's peak of its memory, and which of its nodes and GPUs were idle.";
    CheckedCauses = 12, "A step remembers which memory limit it has reached, and a reboot dates from the node's last answer.";
    MemoryOfStepCores = 12, "A step gets `--mem-per-cpu` for each usable CPU that it has, and not only for those of its tasks.";
    StepsOfOwnRun = 12, "The `srun` of an earlier run can neither create nor end a step in the job's next run.";
    AwaitedDevices = 12, "Jobs can ask for the configured devices of a drained node that lacks some, and wait for it.";
    OperatorReasonKept = 12, "An operator's reason for a drain stays, however often Muster drains that node too.";
    StepsTakeTurns = 12, "A step that needs only some nodes of its job gets idle ones first, beginning after those of the last step.";
    InteractiveSteps = 12, "`srun --interactive` starts beside the other steps of its job, any number of times.";
    LongDependencyLists = 12, "A job can wait for 5,000 others, and not only for 1,000.";
    InvalidDependencyKept = 12, "`--kill-on-invalid-dep=no` keeps a job although the site has `kill_invalid_depend`.";
    RulesOfChosenPartition = 12, "A job gets `MaxMemPerCPU`, `DefCpuPerGPU` and `DefMemPerGPU` of the partition in which it starts.";
    UncountedGres = 12, "Jobs can ask for a GRES with `no_consume`, which chooses their nodes.";
    CpuSpecList = 12, "`CpuSpecList` and `spec_cores_first` act.";
    MinimumOfWholeNodes = 12, "What a job gets with whole nodes counts for `MinTRES` when it takes one of several QOS.";
    ArrayTasksPreempt = 12, "Each task of an array preempts for itself, without waiting for the victims of the task before.";
    AwaitedNames = 12, "`ignore_constraint_validation`, `ignore_prefer_validation` and `allow_zero_lic` act.";
    ForcedRequeue = 12, "`requeue_on_resume_failure` and `PrologFlags=ForceRequeueOnFail` act.";
    UserDeletesReservations = 12, "`user_resv_delete` acts.";
    EnforcedBinding = 12, "`ENFORCE_BINDING_GRES` acts.";
    LaterSettings = 12, "The files may have the settings of Slurm 26.11.";
    OwnerReleasesLogin = 12, "The owner can release a job that was held because its login failed.";
    FilterVersions = 12, "A version that only has a changed `job_submit.lua` keeps the changes of `scontrol update`.";
    TaskDevices = 12, "With `ConstrainDevices`, a task can open only the GPUs that it is bound to.";
    CpuBind = 12, "`CpuBind` of nodes and partitions acts.";
    PartitionSelect = 12, "A partition allocates by its own `SelectTypeParameters`.";
    CoreLimits = 12, "`MaxCPUsPerSocket` and `RestrictedCoresPerGPU` act.";
    TreeParameters = 12, "`TopoOptional` and `Dragonfly` act.";
    SpecResources = 12, "Jobs can have `--thread-spec`, and `--core-spec` can take the cores that a node keeps for the system.";
    BatchFeatures = 12, "`sbatch --batch` chooses the node of the script.";
    GpuOptionKept = 12, "A job keeps whether it has `--gpus-per-node` or `--gres`, so that its advice names the same option.";
    SharingAcrossPartitions = 12, "Without preemption and gangs, jobs of different partitions with `OverSubscribe` share cores.";
    FeatureFunction = 12, "`Nodes=` of a partition or a node set may have `feature{NAME}`.";
    OomKilledSteps = 12, "A step that `srun` ends because of `--oom-kill-step` is OUT_OF_MEMORY.";
    TasksShareLast = 12, "With `--overcommit` or `--ntasks-per-core`, a step fills all its nodes before tasks share a CPU or core.";
    ExtensionIncludes = 12, "`helpers.conf` and `job_container.conf` may have `Include`.";
    NamespaceYaml = 12, "`namespace.yaml` acts.";
    DynamicSpecCores = 12, "A dynamic node may have `CpuSpecList`.";
    TasksBeyondPerNode = 12, "A step starts if its tasks fit only with more on a node than `--ntasks-per-node`.";
    InterruptCancels = 12, "The job of an `srun` that Ctrl-C ends is CANCELLED.";
    FilesOfSrun = 12, "A step has the names of the files that `srun` opens itself.";
    DelayBoot = 12, "`delay_boot` acts.";
    HetJobsPreempt = 12, "A heterogeneous job can preempt others.";
    MaxPoweredNodes = 12, "`scontrol power up` is refused above `max_powered_nodes`.";
    PowerActions = 12, "`PowerAction` acts.";
    LossBehindDrain = 12, "A node that was lost while Muster had drained it counts as not responding when the drain is lifted.";
    AwaitedEpilog = 12, "A job that has ended stays COMPLETING while `EpilogSlurmctld` runs, and its dependent jobs wait.";
    ExpeditedHold = 12, "With `--requeue=expedite`, a job is held after a bad exit of its own, and `scontrol requeue` has no delay.";
    UserTriggers = 12, "`allow_user_triggers` acts.";
    InactiveLimit = 12, "`InactiveLimit` acts.";
    OwnerExtendsWaiting = 12, "The owner can raise the time limit of a waiting job up to `MaxTime`, and lower `Nice` down to 0.";
    CpusBesideTasks = 12, "`NumCPUs=` keeps the tasks of a job and their size, if the CPUs fit on its nodes.";
    LimitFollowsPartition = 12, "A job without a time limit of its own gets the `MaxTime` of the partition to which it is moved.";
    ZeroLicenses = 12, "A job can ask for 0 of a license that the cluster lacks.";
    CancelledKeepScripts = 12, "A job that has ended while it waited can be requeued, if its user stores few scripts.";
    ImmediateFails = 12, "A job that `--immediate` gives up is FAILED.";
    SingletonOfHeldJob = 12, "An update of a held job does not use up its `singleton`.";
    RunningResources = 12, "`scontrol update` changes the licenses of a running job, and lowers its memory.";
    NamedNodesReserved = 12, "A new reservation with `Nodes=` and `NodeCnt=` gets the named nodes.";
    ReservedFeatureCounts = 12, "`Features=` of a reservation can have counts, such as `fast*2`.";
    SubstitutesInBlocks = 12, "A reservation replaces a node by one of its own blocks first.";
    MoveInStages = 12, "Until the last import, Slurm keeps a range of job ids, and the nodes that have not joined.";
    IdleTimeOfHolders = 12, "Idle time of a reservation is charged to the members of its groups, and no longer to `root` if it has no holders.";
    NameAtStart = 12, "A batch job that is renamed while it runs records the name with which its files were opened.";
    ShortListsInHistory = 12, "The history keeps the arguments and node lists of a batch job, if they have at most 1 KiB together.";
    TestJobs = 12, "The jobs of `muster doctor --deep` preempt no other job, share no core, and do not count for `muster_suspect_nodes`.";
    RunsAfterCancel = 13, "A job that is requeued after it has ended while it waited keeps the steps and the history of each run.";
    RestoreHolds = 13, "A forced recovery holds the waiting jobs. It and a restore also hold the jobs that a node has frozen or lost.";
    FenceCallers = 13, "A fence that fails at one controller is tried from the others.";
    RestartKeepsChanges = 13, "The changed files of a controller that restarts reset only those changes of `scontrol` whose setting they change.";
    FilterHistory = 13, "Saved submit filters push no other version out of the history of the configuration.";
    LaunchPauses = 13, "A node that fails a launch and stays in service gets no job of that user for a while.";
    StoppedRuns = 13, "A run that ends through `scancel --signal` with TERM or KILL does not restart.";
    AllStepsKept = 13, "The history keeps the ended steps of a run beyond the newest 1,000.";
    RelativeLimits = 13, "A limit of resources can be changed with `+=` and `-=`.";
    TypedShards = 13, "Shards without a type have that of the node's GPUs, if these have only one.";
    RequeuedArrays = 13, "The tasks of an array that were cancelled while they waited can be requeued together.";
    MinimumOfRanges = 13, "`MinTRESPerJob` counts the largest size of a job with a range of nodes, and the CPUs of `--cpus-per-gpu`.";
    SlurmsDefaults = 13, "A cluster that is founded at this level has Slurm's defaults for `ScronParameters`, `ProctrackType` and `suspend_grace_time`.";
    MessengerAddresses = 13, "`--mail-user` may have `:` and `#`.";
    StoredRunValues = 14, "A run stores what its listings take from the configuration and the accounts, so later changes do not alter it.";
    CompressedSnapshots = 14, "Snapshots, and the copies of the state that controllers send to each other, are compressed.";
    SilentRuns = 14, "A run ends at most `SlurmdTimeout` after the last heartbeat of its silent node, and no budget ends it meanwhile.";
    EndsAtLimit = 14, "A run that its time limit ends is TIMEOUT and ends at that limit, whoever notices it first.";
    UnconfirmedRuns = 14, "After a restore, a run has a lost result if it fails with a node before all its nodes have reported.";
    SubAccountsInLists = 14, "`AllowAccounts` and `DenyAccounts` include the accounts below the named ones. Beside an `Allow` list, a `Deny` list does not count.";
    LostQos = 14, "A job waits while it lacks its association, or that lacks its QOS, as far as these are enforced. A QOS with jobs cannot be deleted.";
    QosByAdministrators = 14, "Only administrators add, change and delete a QOS. Operators may change a license of a server.";
    RootInReservations = 14, "Root and `SlurmUser` may use every reservation.";
    ReservationEndsNow = 14, "An update can end a reservation that has begun at once.";
    MaintenanceKeepsNodes = 14, "A reservation with `MAINT` keeps a node that is drained or down.";
    ReservationKeepsOwners = 14, "An update of a reservation is refused if it shuts out the owner of one of its jobs.";
    RequiredReservations = 14, "A partition with `ReqResv` refuses a job that names no reservation.";
    FollowedLimits = 14, "A waiting job follows the flags of its QOS, and without a time limit of its own also `MaxWall` and `MaxTime`.";
    GrantedValues = 14, "The time limit, CPUs, memory or QOS that an operator gives a job hold against the limits for one job.";
    CoordinatorsSuspend = 14, "A coordinator can suspend and resume the jobs of the managed accounts.";
    RelativeMinutes = 14, "The flag `Relative` also scales limits of minutes, and at most to 100 %. No job may name such a QOS of a partition.";
    BoundCoordinators = 14, "A coordinator raises no limit, and gives only the QOS that the managed accounts have.";
    ReportedDeficits = 14, "What others use of a server's license changes only with a report of that server, or with its count.";
    PreemptedAtLimit = 14, "A job that reaches its time limit within its `GraceTime` is preempted.";
    PreemptionExemptions = 14, "`PreemptExemptTime` of a partition's QOS, `--exclusive=user` and a higher `PriorityTier` protect from preemption.";
    ReasonsKept = 14, "A node that is FAIL keeps its reason as a drained one does. An unexpected reboot replaces neither.";
    EarlyEnds = 14, "A run that a budget or the end of its reservation ends stores that cause.";
    ShortenedRestarts = 14, "A job that recovers from a fault runs until a coming reservation begins, and is requeued then.";
    LicensesUntilReleased = 15, "A run that has ended keeps its licenses until no process of it is left.";
    EveryFailedEpilog = 15, "Every failed epilog drains its node.";
    SizesOfRuns = 15, "A run keeps each of its sizes, the times of its suspensions, and the account that it had before a requeue.";
    ForeignAccounts = 15, "Without enforcement, a job that names an account which its user lacks gets the user's default account.";
    UnjoinedNodesStayOn = 15, "No node is switched off that has neither registered nor been switched on by Muster.";
    ImportsWithoutAccounting = 15, "A cluster without accounting takes the next job id and the stage of a move from an import.";
    WarnedRunsKeepLimit = 15, "A shortened run that has had its signal keeps its time limit.";
    RestoreGivesNothingBack = 15, "A restore voids the older join tokens, and holds the entries of crontabs.";
    SameDefaults = 15, "All clusters have the same defaults for `ScronParameters`, `ProctrackType`, `suspend_grace_time` and `muster_admin_hosts`.";
}

impl Feature {
    /// Whether a cluster or a program of this level has it.
    pub const fn is_in(self, level: u32) -> bool {
        level >= self.level()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/feature-levels.md");
    const TABLE_HEAD: &str = "| level | from this level on |\n|---|---|\n";

    #[test]
    fn the_rows_are_in_the_order_of_their_levels() {
        assert!(Feature::ALL.is_sorted_by_key(|feature| feature.level()));
    }

    #[test]
    #[allow(clippy::disallowed_methods, reason = "this test reads and renews a page of the manual")]
    fn the_reference_lists_every_feature() {
        let page = std::fs::read_to_string(PAGE).unwrap();
        let (introduction, _) = page.split_once(TABLE_HEAD).unwrap();
        let mut expected = format!("{introduction}{TABLE_HEAD}");
        for feature in Feature::ALL {
            expected += &format!("| {} | {} |\n", feature.level(), feature.sentence());
        }
        muster_golden::expect_file(PAGE, &expected);
    }
}
