//! `scontrol show job` and `scontrol show step`.

use super::template::Form;
use crate::records::job_fields::SHOWN;
use crate::records::{JOBS, Job, STEPS, Step, step};
use crate::value::Value;

const SHOW: &str = "\
JobId={JobID}< ArrayJobId={ArrayJobID} ArrayTaskId={ArrayTaskID}>< ArrayTaskThrottle={ArrayTaskThrottle}>\
< HetJobId={HetJobID} HetJobOffset={HetJobOffset}> JobName={Name:(null)}
<HetJobIdSet={HetJobIDSet}>
UserId={UserName:(null)}({UserID}) GroupId={GroupName:(null)}({GroupID}) MCS_label={MCSLabel}
Priority={PriorityLong} Nice={Nice} Account={Account} QOS={QOS}
JobState={State} Reason={Reason-word} Dependency={Dependency}
Requeue={Requeue} Restarts={RestartCnt} BatchFlag={BatchFlag} Reboot={Reboot} ExitCode={exit_code}
+DerivedExitCode={DerivedEC}
RunTime={TimeUsed} TimeLimit={TimeLimit} TimeMin={MinTime}
SubmitTime={SubmitTime:Unknown} EligibleTime={EligibleTime:Unknown}
AccrueTime={AccrueTime:Unknown}
<ResizeTime={ResizeTime}>
<CronJob={CronJob}>
StartTime={StartTime:Unknown} EndTime={EndTime:Unknown} Deadline={Deadline}
<PreemptEligibleTime={PreemptEligibleTime} PreemptTime={PreemptTime:None}>
SuspendTime={SuspendTime} SecsPreSuspend={SecsPreSuspend} LastSchedEval={LastSchedEval:Unknown} Scheduler={Scheduler}
Partition={Partition} AllocNode:Sid={AllocNodes}:{AllocSID}
ReqNodeList={ReqNodes:(null)} ExcNodeList={ExcNodes:(null)}
NodeList={NodeList}
<BatchHost={BatchHost}>
<SchedNodeList={SchedNodes}>
NumNodes={NumNodes-range} NumCPUs={NumCPUs} NumTasks={NumTasks:N/A} CPUs/Task={CPUsPerTask} \
ReqB:S:C:T=0:0:{Cores}:{Threads}
TRES={tres-alloc:}
Socks/Node={Sockets} NtasksPerN:B:S:C={NTPerNode}:0:{NTPerSocket:*}:{NTPerCore:*} CoreSpec={CoreSpec:*}
+JOB_GRES={JobGres:(null)}";

/// Below the nodes of `--details`.
const SHOW_REST: &str = "\
MinCPUsNode={MinCpus} <MinMemoryCPU={MinMemoryCPU}|MinMemoryNode={MinMemory}> MinTmpDiskNode={MinTmpDisk}
Features={Feature} DelayBoot={DelayBoot}
<Prefer={Prefer}>
<Reservation={Reservation}>
OverSubscribe={OverSubscribe} Contiguous={Contiguous} Licenses={Licenses} Network={Network}
Command={Command}
WorkDir={WorkDir}
<AdminComment={admin_comment} >
<Comment={Comment} >
<Container={Container}>
<StdErr={StdErr}>
<StdIn={StdIn}>
<StdOut={StdOut}>
<Switches={ReqSwitch}@{Wait4Switch}>
<{CpuFrequency}>
Power=
<GresEnforceBind={GresEnforceBind}>
<SpreadJob={SpreadJob}>
<CpusPerTres={cpus-per-tres}>
<MemPerTres={mem-per-tres}>
<TresPerJob={tres-per-job}>
<TresPerNode={tres-per-node}>
<TresPerSocket={tres-per-socket}>
<TresPerTask={tres-per-task}>
<NtasksPerTRES={NtasksPerTRES}>
<MailUser={MailUser} MailType={MailType}>

";

/// `scontrol show job`.
pub fn show_job(job: &Job, form: &Form) -> String {
    let fill = |template| form.fill(template, job, &[JOBS.fields, SHOWN], |_| Value::Absent);
    let mut lines = fill(SHOW);
    if form.details {
        lines.extend(job.info.details.iter().map(|node| {
            let (nodes, cpus, mem, gres) = (&node.nodes, &node.cpu_ids, node.mem_mib, &node.gres);
            format!("  Nodes={nodes} CPU_IDs={cpus} Mem={mem} GRES={gres}")
        }));
    }
    lines.extend(fill(SHOW_REST));
    form.print(&lines)
}

const SHOW_STEP: &str = "\
StepId={StepID} UserId={UserID} StartTime={StartTime:Unknown} TimeLimit={TimeLimit}
State={StepState} Partition={Partition} NodeList={Nodes}
Nodes={NodeCount} CPUs={CPUs} Tasks={NumTasks} Name={Name} Network=(null)
TRES={TRES}
ResvPorts=(null)
CPUFreqReq=Default< Dist={Dist}>
SrunHost:Pid={SrunHost}:{SrunPid}";

/// `scontrol show step`.
pub fn show_step(step: &Step, form: &Form) -> String {
    form.print(&form.fill(SHOW_STEP, step, &[STEPS.fields, step::SHOWN], |_| Value::Absent))
}
