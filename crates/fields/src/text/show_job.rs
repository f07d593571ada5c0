//! `scontrol show job` and `scontrol show step`.

use std::sync::LazyLock;

use muster_dialect::hostlist;

use super::template::{Form, Template};
use crate::records::job_fields::OTHERS;
use crate::records::{JOBS, Job, STEPS, Step, step};

const SHOW: &str = "\
JobId={JobID}< ArrayJobId={ArrayJobID} ArrayTaskId={ArrayTaskID}>< ArrayTaskThrottle={ArrayTaskThrottle}>\
< HetJobId={HetJobID} HetJobOffset={HetJobOffset}> JobName={Name:(null)}
<HetJobIdSet={HetJobIDSet}>
+SLUID={SLUID}
UserId={UserName:(null)}({UserID}) GroupId={GroupName:(null)}({GroupID}) MCS_label={MCSLabel}
Priority={PriorityLong} Nice={Nice} Account={Account} QOS={QOS}< WCKey={WCKey}>
JobState={State} Reason={Reason-word} Dependency={Dependency}
Requeue={Requeue} Restarts={RestartCnt} BatchFlag={BatchFlag} Reboot={Reboot} ExitCode={exit_code}
+DerivedExitCode={DerivedEC}
RunTime={TimeUsed} TimeLimit={TimeLimit} TimeMin={MinTime}
SubmitTime={SubmitTime:Unknown} EligibleTime={EligibleTime:Unknown}
AccrueTime={AccrueTime:Unknown}
<ResizeTime={ResizeTime}>
<CronJob={CronJob}>< CrontabSpec=\"{CrontabSpec}\">
StartTime={StartTime:Unknown} EndTime={EndTime:Unknown} Deadline={Deadline}
<PreemptEligibleTime={PreemptEligibleTime} PreemptTime={PreemptTime:None}>
SuspendTime={SuspendTime} SecsPreSuspend={SecsPreSuspend} LastSchedEval={LastSchedEval:Unknown} Scheduler={Scheduler}
Partition={Partition} AllocNode:Sid={AllocNodes}:{AllocSID}
ReqNodeList={ReqNodes:(null)} ExcNodeList={ExcNodes:(null)}
NodeList={NodeList}< SchedNodeList={SchedNodes}>
<BatchFeatures={BatchFeatures} BatchHost={BatchHost}|BatchFeatures={BatchFeatures}|BatchHost={BatchHost}>
NumNodes={NumNodes-range} NumCPUs={NumCPUs} NumTasks={NumTasks:N/A} CPUs/Task={CPUsPerTask} \
ReqB:S:C:T=0:0:{Cores}:{Threads}
ReqTRES={ReqTRES:}
AllocTRES={AllocTRES}
Socks/Node={Sockets} NtasksPerN:B:S:C={NTPerNode}:0:{NTPerSocket:*}:{NTPerCore:*} \
<ThreadSpec={ThreadSpec}|CoreSpec={CoreSpec:*}>
+<{HasNodes}JOB_GRES={JobGres:(null)}>";

/// Below the nodes of `--details`.
const SHOW_REST: &str = "\
MinCPUsNode={MinCpus} <MinMemoryCPU={MinMemoryCPU}|MinMemoryTRES={MinMemoryTRES}|MinMemoryNode={MinMemory}> \
MinTmpDiskNode={MinTmpDisk}
Features={Feature} DelayBoot={DelayBoot}
<Prefer={Prefer}>
<Reservation={Reservation}>
<Watts={Watts}>
<AutoResume={AutoResume}>
<HangTimeout={HangTimeout}>
OverSubscribe={OverSubscribe} Exclusive={Exclusive} Contiguous={Contiguous} Licenses={Licenses} \
LicensesAlloc={LicensesAlloc} Network={Network}
Command={Command}
<SubmitLine={SubmitLine}>
WorkDir={WorkDir}
<AdminComment={admin_comment}>
<Comment={Comment}>
<Extra={Extra}>
<{IsBatch}StdErr={StdErr-expanded:}>
<StdIn={StdIn-expanded}>
<StdOut={StdOut-expanded}>
<SegmentSize={SegmentSize}>< {SegmentFlags}>
<Switches={ReqSwitch}@{Wait4Switch}>
<BurstBuffer={BurstBuffer}>
<BurstBufferState={BurstBufferState}>
<{CpuFrequency}>
<{Flags}>
<OOMKillStep={OOMKillStep}>
*
<MailUser={MailUser} MailType={MailType}>
<ContainerType=(null) Container={Container} ContainerID=(null)>
<SELinuxContext={SELinuxContext}>";

/// `scontrol show job`.
pub fn show_job(job: &Job, form: &Form) -> String {
    static TEMPLATES: LazyLock<[Template<Job>; 2]> =
        LazyLock::new(|| [SHOW, SHOW_REST].map(|text| Template::new(text, &[JOBS.fields, OTHERS])));
    let mut text = String::with_capacity(2 * SHOW.len());
    TEMPLATES[0].add_lines(&mut text, job, form);
    let details = if form.details { &job.info.details[..] } else { &[] };
    for alike in details.chunk_by(|a, b| (&a.cpu_ids, a.mem_mib, &a.gres) == (&b.cpu_ids, b.mem_mib, &b.gres)) {
        let names = alike.iter().flat_map(|it| hostlist::parse(&it.nodes).unwrap_or_default());
        let nodes = hostlist::fold(&names.collect::<Vec<_>>());
        let (cpus, mem, gres) = (&alike[0].cpu_ids, alike[0].mem_mib, &alike[0].gres);
        text += &format!("{}  Nodes={nodes} CPU_IDs={cpus} Mem={mem} GRES={gres}", form.gap());
    }
    TEMPLATES[1].add_lines(&mut text, job, form);
    form.end(text)
}

const SHOW_STEP: &str = "\
StepId={StepID} UserId={UserID} StartTime={StartTime:Unknown} TimeLimit={TimeLimit}
State={StepState} Partition={Partition} NodeList={Nodes}
Nodes={NodeCount} CPUs={CPUs} Tasks={NumTasks} Name={Name} Network=(null)
TRES={TRES}
ResvPorts={ResvPorts}
CPUFreqReq=Default< Dist={Dist}>
SrunHost:Pid={SrunHost}:{SrunPid}
<TresBind={tres-bind}>
<TresPerStep={TresPerStep}>
<TresPerNode={tres-per-node}>
<TresPerTask={tres-per-task}>
<StdIn={StdIn-expanded}>
<StdErr={StdErr-expanded}>
<StdOut={StdOut-expanded}>";

/// `scontrol show step`.
pub fn show_step(step: &Step, form: &Form) -> String {
    static TEMPLATE: LazyLock<Template<Step>> =
        LazyLock::new(|| Template::new(SHOW_STEP, &[STEPS.fields, step::OTHERS]));
    form.print(&TEMPLATE, step)
}
