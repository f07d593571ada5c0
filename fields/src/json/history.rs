//! Jobs of `sacct`, each with its steps.

use std::sync::Arc;

use serde_json::Value as Json;

use super::key::Shape::{CpuTime, Exit, Hosts, Number, Optional, Set, Text, Tres, Words};
use super::key::{Key, objects, optional, put};
use crate::records::{HISTORY, Run};

const BOTH: &[Key] = &[
    ("exit_code", "ExitCode", Exit),
    ("time/elapsed", "Elapsed", Number),
    ("time/suspended", "Suspended", Number),
    ("time/system", "SystemCPU", CpuTime),
    ("time/total", "TotalCPU", CpuTime),
    ("time/user", "UserCPU", CpuTime),
    ("tres/allocated", "AllocTRES", Tres),
];

const JOB: &[Key] = &[
    ("account", "Account", Text),
    ("allocation_nodes", "AllocNodes", Number),
    ("association/account", "Account", Text),
    ("association/cluster", "Cluster", Text),
    ("association/id", "AssocID", Number),
    ("association/user", "User", Text),
    ("cluster", "Cluster", Text),
    ("comment/administrator", "AdminComment", Text),
    ("comment/job", "Comment", Text),
    ("comment/system", "SystemComment", Text),
    ("constraints", "Constraints", Text),
    ("derived_exit_code", "DerivedExitCode", Exit),
    ("extra", "Extra", Text),
    ("group", "Group", Text),
    ("job_id", "JobIDRaw", Number),
    ("licenses", "Licenses", Text),
    ("mcs/label", "McsLabel", Text),
    ("name", "JobName", Text),
    ("nodes", "NodeList", Text),
    ("partition", "Partition", Text),
    ("priority", "Priority", Set),
    ("qos", "QOS", Text),
    ("required/CPUs", "ReqCPUS", Number),
    ("reservation/id", "ReservationId", Number),
    ("reservation/name", "Reservation", Text),
    ("restart_cnt", "Restarts", Number),
    ("state/reason", "Reason", Text),
    ("stderr_expanded", "StdErr", Text),
    ("stdin_expanded", "StdIn", Text),
    ("stdout_expanded", "StdOut", Text),
    ("submit_line", "SubmitLine", Text),
    ("time/eligible", "Eligible", Number),
    ("time/end", "End", Number),
    ("time/limit", "Timelimit", Optional),
    ("time/planned", "Planned", Set),
    ("time/start", "Start", Number),
    ("time/submission", "Submit", Number),
    ("tres/requested", "ReqTRES", Tres),
    ("user", "User", Text),
    ("wckey/wckey", "WCKey", Text),
    ("working_directory", "WorkDir", Text),
];

/// Slurm has `TRESUsageIn` under "requested", and `TRESUsageOut` under "consumed".
const STEP: &[Key] = &[
    ("nodes/count", "NNodes", Number),
    ("nodes/list", "NodeList", Hosts),
    ("nodes/range", "NodeList", Text),
    ("state", "State", Words),
    ("step/id", "JobID", Text),
    ("step/name", "JobName", Text),
    ("task/distribution", "Layout", Text),
    ("tasks/count", "NTasks", Number),
    ("time/end", "End", Set),
    ("time/start", "Start", Set),
    ("tres/consumed/average", "TRESUsageOutAve", Tres),
    ("tres/consumed/max", "TRESUsageOutMax", Tres),
    ("tres/consumed/min", "TRESUsageOutMin", Tres),
    ("tres/consumed/total", "TRESUsageOutTot", Tres),
    ("tres/requested/average", "TRESUsageInAve", Tres),
    ("tres/requested/max", "TRESUsageInMax", Tres),
    ("tres/requested/min", "TRESUsageInMin", Tres),
    ("tres/requested/total", "TRESUsageInTot", Tres),
];

/// An object for each job that has lines.
pub fn runs(lines: &[Run]) -> impl Iterator<Item = Json> {
    let [of_job, of_step] = [JOB, STEP].map(|keys| objects(&[BOTH, keys].concat(), &[HISTORY]));
    lines.chunk_by(|a, b| Arc::ptr_eq(&a.job, &b.job)).map(move |lines| {
        let job = &lines[0].job;
        let (row, request) = (&job.row, &job.spec.request);
        let mut out = of_job(&Run { job: job.clone(), step: None });
        let state = Text.of(&job.run_state());
        // Without the user of "CANCELLED by 1000".
        put(&mut out, "state/current", state.as_str().unwrap_or_default().split(' ').take(1).collect::<Json>());
        put(&mut out, "array/job_id", row.array_job_id);
        put(&mut out, "array/task_id", optional(row.array_task.map(i64::from), false));
        put(&mut out, "array/task", job.info.array_pending.trim_matches(['[', ']']));
        put(&mut out, "het/job_id", row.het_job_id);
        put(&mut out, "het/job_offset", optional((row.het_job_id != 0).then_some(row.het_offset.into()), false));
        put(&mut out, "required/memory_per_cpu", optional(request.mem_per_cpu_mib.map(u64::cast_signed), false));
        put(&mut out, "required/memory_per_node", optional(request.mem_per_node_mib.map(u64::cast_signed), false));
        put(&mut out, "steps", lines.iter().filter(|line| line.step.is_some()).map(&of_step).collect::<Json>());
        out
    })
}
