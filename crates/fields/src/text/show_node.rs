//! `scontrol show node` and `scontrol show partition`.

use std::sync::LazyLock;

use muster_proto::wire::PartitionInfo;

use super::template::{Form, Template};
use crate::records::node_fields::NODE_SHOWN;
use crate::records::{Line, NODES, Node, partition_fields};

const SHOW_NODE: &str = "\
NodeName={NodeList}< Arch={Arch}>< CpuBind={CpuBind}> CoresPerSocket={Cores} {}
CPUAlloc={CPUAlloc} CPUEfctv={CPUEfctv} CPUTot={CPUs} CPULoad={CPUsLoad}
AvailableFeatures={Features}
ActiveFeatures={features_act}
Gres={Gres}
+GresDrain=N/A
+GresUsed={GresUsed}
NodeAddr={NodeAddr} NodeHostName={NodeHost} Port={Port}< Version={Version}>
<OS={OS} >
RealMemory={Memory} AllocMem={AllocMem} FreeMem={FreeMem} Sockets={Sockets} Boards={Boards}
<CoreSpecCount={CoreSpecCount} ><CPUSpecList={CPUSpecList} ><MemSpecLimit={MemSpecLimit}>
<RestrictedCoresPerGPU={RestrictedCoresPerGPU}({RestrictedCores}) >
State={State} ThreadsPerCore={ThreadsPerCore} TmpDisk={Disk} Weight={Weight} Owner=N/A MCS_label=N/A
<NextState={NextState}>
<Partitions={Partitions} >
BootTime={BootTime} SlurmdStartTime={SlurmdStartTime}
LastBusyTime={LastBusyTime} ResumeAfterTime={ResumeAfterTime} SuspendTime={SuspendTime}
CfgTRES={CfgTRES}
AllocTRES={AllocTRES}
CurrentWatts={CurrentWatts} AveWatts={AveWatts}< InletCelsius={InletCelsius}>
<Reason={Reason} [{User:}@{TimeStamp:Unknown}]>
<Comment={Comment}>
<Extra={Extra}>
<InstanceId={InstanceId} InstanceType={InstanceType:(null)}|InstanceId=(null) InstanceType={InstanceType}>
<ReservationName={Reservation}>
<Topology={Topology}>";

/// `scontrol show node`.
pub fn show_node(node: Node, form: &Form) -> String {
    static TEMPLATE: LazyLock<Template<Line>> = LazyLock::new(|| Template::new(SHOW_NODE, &[NODES.fields, NODE_SHOWN]));
    form.print(&TEMPLATE, &Line::of_node(node))
}

const SHOW_PARTITION: &str = "\
PartitionName={PartitionName}
AllowGroups={AllowGroups:ALL} <DenyAccounts={DenyAccounts}|AllowAccounts={AllowAccounts:ALL}> \
<DenyQos={DenyQos}|AllowQos={AllowQos:ALL}>
AllocNodes={AllocNodes}< Alternate={Alternate}> Default={Default}< CpuBind={CpuBind} > QoS={QoS}
DefaultTime={DefaultTime} DisableRootJobs={DisableRootJobs:NO} Exclusive={Exclusive} GraceTime={GraceTime:0} \
Hidden={Hidden:NO}
MaxNodes={MaxNodes:UNLIMITED} MaxTime={MaxTime} MinNodes={MinNodes:0} LLN={LLN:NO} \
MaxCPUsPerNode={MaxCPUsPerNode:UNLIMITED} MaxCPUsPerSocket={MaxCPUsPerSocket:UNLIMITED}
<NodeSets={NodeSets}>
Nodes={Nodes}
PriorityJobFactor={PriorityJobFactor:1} PriorityTier={PriorityTier:1} RootOnly={RootOnly:NO} ReqResv={ReqResv:NO} \
OverSubscribe={OverSubscribe:NO}
OverTimeLimit={OverTimeLimit:NONE} PreemptMode={PreemptMode:OFF}
<Topology={Topology}>
State={State} TotalCPUs={TotalCPUs} TotalNodes={TotalNodes} SelectTypeParameters={SelectTypeParameters:NONE}
JobDefaults=(null)
<DefMemPerCPU={DefMemPerCPU}|DefMemPerNode={DefMemPerNode:UNLIMITED}> \
<MaxMemPerCPU={MaxMemPerCPU}|MaxMemPerNode={MaxMemPerNode:UNLIMITED}>
<TRES={TRES}>
<TRESBillingWeights={TRESBillingWeights}>";

/// `scontrol show partition`.
pub fn show_partition(partition: PartitionInfo, form: &Form) -> String {
    static TEMPLATE: LazyLock<Template<Line>> =
        LazyLock::new(|| Template::new(SHOW_PARTITION, &[partition_fields::FIELDS]));
    form.print(&TEMPLATE, &Line::of_partition(partition))
}
