//! `scontrol show node` and `scontrol show partition`.

use std::sync::Arc;

use muster_proto::wire::PartitionInfo;

use super::template::Form;
use crate::records::node::key;
use crate::records::node_fields::{NODE_SHOWN, PARTITION_SHOWN};
use crate::records::{Line, NODES, Node};
use crate::value::Value;

const SHOW_NODE: &str = "\
NodeName={NodeList}< Arch={Arch}> CoresPerSocket={Cores} {}
CPUAlloc={CPUAlloc} CPUEfctv={CPUEfctv} CPUTot={CPUs} CPULoad={CPUsLoad}
AvailableFeatures={Features}
ActiveFeatures={features_act}
Gres={Gres}
+GresDrain=N/A
+GresUsed={GresUsed}
NodeAddr={NodeAddr} NodeHostName={NodeHost} Port={Port}< Version={Version}>
<OS={OS} >
RealMemory={Memory} AllocMem={AllocMem} FreeMem={FreeMem} Sockets={Sockets} Boards={Boards}
State={State} ThreadsPerCore={ThreadsPerCore} TmpDisk={Disk} Weight={Weight} Owner=N/A MCS_label=N/A
<NextState={NextState}>
<Partitions={Partitions} >
BootTime={BootTime} SlurmdStartTime={SlurmdStartTime}
LastBusyTime={LastBusyTime}
CfgTRES={CfgTRES}
AllocTRES={AllocTRES}
CapWatts=n/a
CurrentWatts=0 AveWatts=0
ExtSensorsJoules=n/s ExtSensorsWatts=0 ExtSensorsTemp=n/s
<Reason={Reason} [{User:}@{TimeStamp:Unknown}]>
<Comment={Comment}>
<Extra={Extra}>";

/// `scontrol show node`.
pub fn show_node(node: Node, form: &Form) -> String {
    let line = Line { partition: Arc::default(), nodes: vec![Arc::new(node)], exact: true };
    form.print(&form.fill(SHOW_NODE, &line, &[NODES.fields, NODE_SHOWN], |_| Value::Absent))
}

const SHOW_PARTITION: &str = "\
PartitionName={PartitionName}
AllowGroups={AllowGroups:ALL} <DenyAccounts={DenyAccounts}|AllowAccounts={AllowAccounts:ALL}> \
<DenyQos={DenyQos}|AllowQos={AllowQos:ALL}>
<Alternate={Alternate}>
AllocNodes={AllocNodes:ALL} Default={Default} QoS={QOS:N/A}
DefaultTime={DefaultTime} DisableRootJobs={DisableRootJobs:NO} ExclusiveUser={ExclusiveUser:NO} \
GraceTime={GraceTime:0} Hidden={Hidden:NO}
MaxNodes={MaxNodes:UNLIMITED} MaxTime={MaxTime} MinNodes={MinNodes:0} LLN={LLN:NO} \
MaxCPUsPerNode={MaxCPUsPerNode:UNLIMITED}
Nodes={Nodes}
PriorityJobFactor={PriorityJobFactor:1} PriorityTier={PriorityTier:1} RootOnly={RootOnly:NO} ReqResv={ReqResv:NO} \
OverSubscribe={OverSubscribe:NO}
OverTimeLimit={OverTimeLimit:NONE} PreemptMode={PreemptMode:OFF}
State={State} TotalCPUs={TotalCPUs} TotalNodes={TotalNodes} SelectTypeParameters={SelectTypeParameters:NONE}
JobDefaults={JobDefaults:(null)}
<DefMemPerCPU={DefMemPerCPU}|DefMemPerNode={DefMemPerNode:UNLIMITED}> \
<MaxMemPerCPU={MaxMemPerCPU}|MaxMemPerNode={MaxMemPerNode:UNLIMITED}>
<TRES={TRES}>
<TRESBillingWeights={TRESBillingWeights}>";

/// `scontrol show partition`.
pub fn show_partition(partition: PartitionInfo, form: &Form) -> String {
    let partition = Arc::new(partition);
    let line = Line { partition: partition.clone(), nodes: Vec::new(), exact: true };
    form.print(&form.fill(SHOW_PARTITION, &line, &[PARTITION_SHOWN], |name| key(&partition, name)))
}
