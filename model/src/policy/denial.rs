//! Why a job may not start here and now.

use muster_dialect::errno::{self, SlurmError};
use muster_dialect::state::Reason;
use thiserror::Error;

use crate::inventory::Inventory;

/// One value for all callers: [`Denial::errno`] for `sbatch`, [`Denial::reason`] for `squeue`, `Display` for people.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub enum Denial {
    /// Held by its user or an administrator.
    #[error("it is held")]
    Held,
    /// A dependency is not satisfied yet.
    #[error("a dependency is open")]
    Dependency,
    /// A dependency can never be satisfied.
    #[error("a dependency can never be satisfied")]
    DependencyNever,
    /// `--begin`
    #[error("its begin time has not come")]
    BeginTime,
    /// `--deadline`
    #[error("its deadline has passed")]
    Deadline,
    /// The cluster was restored, and not all nodes have told what they run.
    #[error("it may already run on a node that has not reported since the restore: see muster snapshot adopted")]
    Restored,
    /// Its stage-in has not begun.
    #[error("it has no burst buffer yet")]
    BufferSpace,
    /// Its stage-in runs.
    #[error("its burst buffer is being staged in")]
    StageIn,
    /// `--array=…%N`
    #[error("the limit of its array is reached")]
    ArrayLimit,

    /// No such partition, or the job does not name it.
    #[error("Invalid partition name specified")]
    Partition,
    /// `State=DOWN`
    #[error("the partition is down")]
    PartitionDown,
    /// `State=INACTIVE`; for new jobs also `DRAIN`.
    #[error("the partition takes no jobs")]
    PartitionInactive,
    /// `RootOnly`, `DisableRootJobs`
    #[error("the user may not use the partition")]
    User,
    /// `AllowGroups`
    #[error("the user is in no group that may use the partition")]
    Group,
    /// `AllowAccounts`, `DenyAccounts`
    #[error("the account may not use the partition")]
    Account,
    /// `AllowQos`, `DenyQos`
    #[error("the QOS may not use the partition")]
    Qos,
    /// `ReqResv`, or a reservation that has not begun, or that the job may not use any more.
    #[error("a reservation is needed")]
    Reservation,
    /// `MaxTime`
    #[error("its time limit is above that of the partition")]
    TimeLimit,
    /// `MinNodes`, `MaxNodes`, or more nodes than the partition has.
    #[error("the partition does not allow that number of nodes")]
    NodeCount,
    /// More CPUs than the partition has.
    #[error("the partition has fewer processors")]
    CpuCount,
    /// `MaxMemPerNode`
    #[error("the partition allows less memory on a node")]
    Memory,

    /// No set of nodes has the requested resources.
    #[error("Requested node configuration is not available")]
    NodeConfig,
    /// No node has enough CPUs for one task.
    #[error("CPU count per node can not be satisfied")]
    NodeCpus,
    /// Only memory prevents it. Slurm then reports this error.
    #[error("Memory specification can not be satisfied")]
    NodeMemory,
    /// `--constraint` is not a valid expression, or names a feature that no node has.
    #[error("Invalid feature specification")]
    Feature,
    /// The same for `--prefer`.
    #[error("Invalid preferred feature specification")]
    PreferredFeature,
    /// No node has the sockets, cores and threads.
    #[error("Socket, core and/or thread specification can not be satisfied")]
    NodeShape,
    /// A device that no node has, or text that is not valid.
    #[error("Invalid generic resource (gres) specification")]
    Gres,
    /// A license that is not configured, or more than are configured.
    #[error("Invalid license specification")]
    License,
    /// `-w` or `-x` names a node that does not exist, or both name the same one.
    #[error("Invalid node name specified")]
    NodeName,
    /// `-w` names nodes of other partitions, or more than the job may have.
    #[error("Requested nodes not in this partition")]
    NodesNotInPartition,
    /// No number of nodes that the job takes is a multiple of `--segment`.
    #[error("--segment does not fit the job size: node count must be evenly divisible by segment size")]
    SegmentSize,
    /// With `extra_constraints`, `--extra` is no constraint.
    #[error("Invalid extra constraints specification")]
    Extra,
    /// With `--segment`, no nodes are added to those of `-w`.
    #[error("with a segment size, the node list must have at least the requested number of nodes")]
    SegmentNodes,

    /// A limit of an association or a QOS.
    #[error("{0}")]
    Limit(Reason),
    /// The user has no association with the account.
    #[error("the account does not exist, or is not the user's")]
    Association,

    /// Other jobs have the licenses.
    #[error("licenses are taken")]
    LicensesTaken,
    /// The allocation has fewer nodes or CPUs than the job needs, or more nodes than it may have.
    #[error("the allocation has not the size that the job asks for")]
    AllocationSize,
    /// The allocation lacks a required node, or has an excluded one.
    #[error("the allocation ignores required or excluded nodes")]
    AllocationNames,
    /// The nodes of the allocation do not meet `--constraint`.
    #[error("the nodes of the allocation lack features")]
    AllocationFeatures,
    /// The allocation breaks a rule of the partition's topology.
    #[error("the allocation does not fit the topology")]
    AllocationTopology,
    /// A node cannot provide its part of the allocation. Has the node's index.
    #[error("node {0}: {1}")]
    Node(u32, Conflict),
}

/// Why a node cannot provide its part of an allocation.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub enum Conflict {
    /// The allocation names the node twice.
    #[error("named twice")]
    Twice,
    /// Down, drained, not responding, unknown, or in another partition.
    #[error("not usable")]
    Unusable,
    /// The cores are allocated, or none was requested.
    #[error("cores are taken")]
    Cores,
    /// The memory is allocated.
    #[error("memory is taken")]
    Memory,
    /// The devices are allocated.
    #[error("devices are taken")]
    Gres,
    /// `MaxCPUsPerNode`
    #[error("the partition has too many processors there")]
    PartitionCpus,
    /// A job has the node exclusively, or this one needs it exclusively.
    #[error("other jobs are there")]
    Shared,
    /// A feature is not active, and the job cannot have it activated.
    #[error("a feature is not active")]
    Feature,
    /// `--exclusive=user`
    #[error("another user's jobs are there")]
    OtherUser,
    /// `--exclusive=topo`
    #[error("another job has its block or switch")]
    Blocked,
    /// A reservation keeps it for other jobs, or the job's own reservation does not have it.
    #[error("reserved for other jobs")]
    Reserved,
}

impl Denial {
    /// Slurm's error number.
    pub fn errno(self) -> SlurmError {
        match self {
            Denial::Held | Denial::Restored => errno::ESLURM_JOB_HELD,
            Denial::BufferSpace | Denial::StageIn => errno::ESLURM_BURST_BUFFER_WAIT,
            Denial::Dependency | Denial::DependencyNever => errno::ESLURM_DEPENDENCY,
            Denial::BeginTime | Denial::Deadline => errno::ESLURM_INVALID_TIME_VALUE,
            Denial::ArrayLimit => errno::ESLURM_INVALID_ARRAY,
            Denial::Partition => errno::ESLURM_INVALID_PARTITION_NAME,
            Denial::PartitionDown => errno::ESLURM_PARTITION_DOWN,
            Denial::PartitionInactive => errno::ESLURM_PARTITION_NOT_AVAIL,
            Denial::User => errno::ESLURM_ACCESS_DENIED,
            Denial::Group => errno::ESLURM_JOB_MISSING_REQUIRED_PARTITION_GROUP,
            Denial::Account => errno::ESLURM_INVALID_ACCOUNT,
            Denial::Qos => errno::ESLURM_INVALID_QOS,
            Denial::Limit(_) => errno::ESLURM_ACCOUNTING_POLICY,
            Denial::Association => errno::ESLURM_INVALID_ACCOUNT,
            Denial::Reservation => errno::ESLURM_RESERVATION_INVALID,
            Denial::TimeLimit => errno::ESLURM_INVALID_TIME_LIMIT,
            Denial::NodeCount => errno::ESLURM_INVALID_NODE_COUNT,
            Denial::CpuCount => errno::ESLURM_TOO_MANY_REQUESTED_CPUS,
            Denial::Memory => errno::ESLURM_INVALID_TASK_MEMORY,
            Denial::NodeConfig | Denial::NodeCpus | Denial::NodeMemory | Denial::NodeShape => {
                errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE
            }
            Denial::Feature => errno::ESLURM_INVALID_FEATURE,
            Denial::PreferredFeature => errno::ESLURM_INVALID_PREFER,
            Denial::Gres => errno::ESLURM_INVALID_GRES,
            Denial::License => errno::ESLURM_INVALID_LICENSES,
            Denial::NodeName => errno::ESLURM_INVALID_NODE_NAME,
            Denial::NodesNotInPartition => errno::ESLURM_REQUESTED_NODES_NOT_IN_PARTITION,
            Denial::Extra => errno::ESLURM_INVALID_EXTRA,
            Denial::SegmentSize | Denial::SegmentNodes => errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE,
            Denial::LicensesTaken
            | Denial::AllocationSize
            | Denial::AllocationTopology
            | Denial::AllocationNames
            | Denial::AllocationFeatures
            | Denial::Node(..) => errno::ESLURM_NODES_BUSY,
        }
    }

    /// A sentence for people, with the node's name instead of its index.
    pub fn describe(self, inventory: &Inventory) -> String {
        let name = |index| inventory.position_of(index).map(|position| inventory.node(position).name.as_str());
        match self {
            Denial::Node(index, conflict) => format!("{}: {conflict}", name(index).unwrap_or("unknown node")),
            _ => self.to_string(),
        }
    }

    /// The reason that `squeue` shows for a waiting job.
    pub fn reason(self) -> Reason {
        match self {
            Denial::Held => Reason::JobHeldUser,
            Denial::Dependency => Reason::Dependency,
            Denial::DependencyNever => Reason::DependencyNeverSatisfied,
            Denial::BeginTime => Reason::BeginTime,
            Denial::Deadline => Reason::Deadline,
            Denial::Restored => Reason::Cleaning,
            Denial::BufferSpace => Reason::BurstBufferResources,
            Denial::StageIn => Reason::BurstBufferStageIn,
            Denial::ArrayLimit => Reason::JobArrayTaskLimit,
            // The partition was deleted while the job waited.
            Denial::Partition | Denial::PartitionDown => Reason::PartitionDown,
            Denial::PartitionInactive => Reason::PartitionInactive,
            Denial::User | Denial::Group | Denial::CpuCount => Reason::PartitionConfig,
            Denial::Memory => Reason::MaxMemPerLimit,
            Denial::Account => Reason::AccountNotAllowed,
            Denial::Qos => Reason::QosNotAllowed,
            Denial::Limit(reason) => reason,
            Denial::Association => Reason::InvalidAccount,
            Denial::Reservation => Reason::Reservation,
            Denial::TimeLimit => Reason::PartitionTimeLimit,
            Denial::NodeCount => Reason::PartitionNodeLimit,
            Denial::License | Denial::LicensesTaken => Reason::Licenses,
            Denial::NodeConfig
            | Denial::NodeCpus
            | Denial::NodeMemory
            | Denial::NodeShape
            | Denial::Feature
            | Denial::PreferredFeature
            | Denial::Gres
            | Denial::Extra
            | Denial::NodeName
            | Denial::SegmentSize
            | Denial::SegmentNodes
            | Denial::NodesNotInPartition => Reason::BadConstraints,
            Denial::AllocationSize
            | Denial::AllocationNames
            | Denial::AllocationFeatures
            | Denial::AllocationTopology
            | Denial::Node(..) => Reason::Resources,
        }
    }
}
