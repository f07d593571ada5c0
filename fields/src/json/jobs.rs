//! Jobs and steps of `squeue` and `scontrol show`.

use muster_dialect::hostlist;
use serde_json::{Value as Json, json};

use super::key::Shape::{Exit, Flag, Number, Optional, Set, Text, Words};
use super::key::{Key, objects, optional, put};
use crate::records::job_fields::SHOWN;
use crate::records::{JOBS, Job, STEPS, Step};

const JOB: &[Key] = &[
    ("account", "Account", Text),
    ("accrue_time", "AccrueTime", Set),
    ("admin_comment", "admin_comment", Text),
    ("allocating_node", "AllocNodes", Text),
    ("array_max_tasks", "ArrayTaskThrottle", Set),
    ("batch_flag", "BatchFlag", Flag),
    ("batch_host", "BatchHost", Text),
    ("cluster", "Cluster", Text),
    ("command", "Command", Text),
    ("comment", "Comment", Text),
    ("container", "Container", Text),
    ("contiguous", "Contiguous", Flag),
    ("cores_per_socket", "Cores", Optional),
    ("cpus", "NumCPUs", Optional),
    ("cpus_per_task", "CPUsPerTask", Optional),
    ("cpus_per_tres", "cpus-per-tres", Text),
    ("current_working_directory", "WorkDir", Text),
    ("deadline", "Deadline", Set),
    ("dependency", "Dependency", Text),
    ("derived_exit_code", "DerivedEC", Exit),
    ("eligible_time", "EligibleTime", Set),
    ("end_time", "EndTime", Set),
    ("excluded_nodes", "ExcNodes", Text),
    ("exit_code", "exit_code", Exit),
    ("features", "Feature", Text),
    ("group_id", "GroupID", Number),
    ("group_name", "GroupName", Text),
    ("het_job_id", "HetJobID", Set),
    ("het_job_id_set", "HetJobIDSet", Text),
    ("het_job_offset", "HetJobOffset", Set),
    ("job_id", "JobID", Number),
    ("last_sched_evaluation", "LastSchedEval", Set),
    ("licenses", "Licenses", Text),
    ("mail_user", "MailUser", Text),
    ("max_nodes", "MaxNodes", Set),
    ("mcs_label", "MCSLabel", Text),
    ("memory_per_cpu", "MinMemoryCPU", Optional),
    ("memory_per_tres", "mem-per-tres", Text),
    ("minimum_cpus_per_node", "MinCpus", Optional),
    ("minimum_tmp_disk_per_node", "MinTmpDisk", Set),
    ("name", "Name", Text),
    ("network", "Network", Text),
    ("nice", "Nice", Number),
    ("node_count", "NumNodes", Optional),
    ("nodes", "NodeList", Text),
    ("partition", "Partition", Text),
    ("pre_sus_time", "SecsPreSuspend", Set),
    ("preempt_time", "PreemptTime", Set),
    ("priority", "PriorityLong", Set),
    ("qos", "QOS", Text),
    ("requeue", "Requeue", Flag),
    ("required_nodes", "ReqNodes", Text),
    ("restart_cnt", "RestartCnt", Number),
    ("resv_name", "Reservation", Text),
    ("scheduled_nodes", "SchedNodes", Text),
    ("sockets_per_node", "Sockets", Optional),
    ("standard_error", "StdErr", Text),
    ("standard_input", "StdIn", Text),
    ("standard_output", "StdOut", Text),
    ("start_time", "StartTime", Set),
    ("state_reason", "Reason", Text),
    ("stderr_expanded", "StdErr", Text),
    ("stdin_expanded", "StdIn", Text),
    ("stdout_expanded", "StdOut", Text),
    ("submit_time", "SubmitTime", Set),
    ("suspend_time", "SuspendTime", Set),
    ("tasks", "NumTasks", Optional),
    ("tasks_per_node", "NTPerNode", Set),
    ("threads_per_core", "Threads", Optional),
    ("time_limit", "TimeLimit", Optional),
    ("tres_per_job", "tres-per-job", Text),
    ("tres_per_node", "tres-per-node", Text),
    ("tres_per_socket", "tres-per-socket", Text),
    ("tres_per_task", "tres-per-task", Text),
    ("tres_req_str", "tres-alloc", Text),
    ("user_id", "UserID", Number),
    ("user_name", "UserName", Text),
    ("wckey", "WCKey", Text),
];

const STEP: &[Key] = &[
    ("cluster", "Cluster", Text),
    ("id", "StepID", Text),
    ("name", "StepName", Text),
    ("nodes", "Nodes", Text),
    ("number_cpus", "NumCPUs", Number),
    ("number_tasks", "NumTasks", Number),
    ("partition", "Partition", Text),
    ("start_time", "StartTime", Set),
    ("state", "StepState", Words),
    ("time/limit", "TimeLimit", Optional),
    ("time/running", "TimeUsed", Set),
    ("user", "UserName", Text),
];

pub fn jobs(all: &[Job]) -> impl Iterator<Item = Json> {
    let object = objects(JOB, &[JOBS.fields, SHOWN]);
    all.iter().map(move |job| {
        let (mut out, status, is_placed) = (object(job), job.status(), !job.info.nodes.is_empty());
        let mut states = vec![status.base.long(), status.long()];
        states.dedup();
        put(&mut out, "job_state", states);
        put(&mut out, "array_job_id", optional(Some(job.row.array_job_id.into()), false));
        put(&mut out, "array_task_id", optional(job.row.array_task.map(i64::from), false));
        put(&mut out, "array_task_string", job.info.array_pending.trim_matches(['[', ']']));
        put(&mut out, "hold", job.is_pending() && job.row.priority == 0);
        put(&mut out, "memory_per_node", optional(job.spec.request.mem_per_node_mib.map(u64::cast_signed), false));
        put(&mut out, "submit_line", job.spec.submit_line.as_str());
        put(&mut out, "tres_alloc_str", if is_placed { job.info.tres.as_str() } else { "" });
        put(&mut out, "job_resources", if is_placed { resources(job) } else { json!({}) });
        let gres = job.info.details.iter().map(|detail| detail.gres.as_str()).filter(|gres| !gres.is_empty());
        put(&mut out, "gres_detail", gres.collect::<Json>());
        out
    })
}

pub fn steps(all: &[Step]) -> impl Iterator<Item = Json> {
    all.iter().map(objects(STEP, &[STEPS.fields]))
}

fn resources(job: &Job) -> Json {
    let (info, mut nodes) = (&job.info, Vec::new());
    for detail in &info.details {
        for name in hostlist::parse(&detail.nodes).unwrap_or_default() {
            let (cpus, memory) = (json!({ "count": detail.cpus }), json!({ "allocated": detail.mem_mib }));
            nodes.push(json!({ "index": nodes.len(), "name": name, "cpus": cpus, "memory": memory }));
        }
    }
    json!({ "cpus": info.num_cpus, "nodes": { "count": info.num_nodes, "list": info.nodes, "allocation": nodes } })
}
