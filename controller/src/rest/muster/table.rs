//! The operations below `/muster/v1`.

use muster_fields::own::draft::{Merged, OldDraft};
use muster_fields::own::{
    AssociationRows, Failures, IdleGpus, JobEfficiency, JobUsage, JobView, NodeRows, QosRows, QueueCounts, ShareRows,
    Topology, Waste, Why, doctor::Report,
};

use super::change::Changed;
use super::{
    accounts, audit, check, configuration, controllers, doctor, draft, external, job_files, job_lists, jobs, node_jobs,
    nodes, queue_history, reservations, usage_tree, waste,
};
use crate::rest::operation::{Operation, Parameter, operation};

const LIVE: Parameter = ("live", "true: ask the nodes about the running steps. Only for users who may cancel the job.");
const UNTIL: Parameter = ("until", "Seconds since the epoch. The default is now.");
const ACCOUNTS: Parameter = ("accounts", "Only jobs of these accounts and their sub-accounts.");
const USERS: Parameter = ("users", "Only jobs of these users.");
const PARTITIONS: Parameter = ("partitions", "Only jobs in one of these partitions.");
const QOS: Parameter = ("qos", "Only jobs with one of these QOS.");
const ON_NODES: Parameter = ("nodes", "Only jobs on a node of this host list.");
const SEARCH: Parameter = ("search", "Only jobs with this id, or with this text in their name.");
const NODES: Parameter = ("nodes", "A host list. Without it: all nodes.");
const WASTE: &[Parameter] = &[("since", "Seconds since the epoch. The default gives 7 days."), UNTIL, ACCOUNTS];

pub(in crate::rest) static OPERATIONS: &[Operation] = &[
operation!(GET "muster/status" controllers::status, "Read the status of the controllers").own_answer::<controllers::Controllers>().list("replicas"),
operation!(POST "muster/leader" controllers::hand_over, "Hand over leadership").own_body::<controllers::HandOver>().own_answer::<Changed>(),
operation!(GET "muster/doctor" doctor::findings, "Check the cluster as muster doctor does, without test jobs")
    .own_answer::<Report>()
    .list("findings"),
operation!(GET "muster/queue-history" queue_history::history, "List the length of the queue during the last day")
    .own_answer::<queue_history::QueueHistory>()
    .list("samples"),
operation!(GET "muster/queue" job_lists::counts, "Count the jobs that run and wait")
    .own_answer::<QueueCounts>()
    .list("reasons"),
operation!(GET "muster/jobs" job_lists::queue, "List the jobs of the queue, with the values and filters of squeue")
    .query(&[
        ("job_id", "Only these jobs."),
        ("states", "Only jobs in these states."),
        USERS,
        ACCOUNTS,
        PARTITIONS,
        QOS,
        ON_NODES,
        SEARCH,
    ])
    .own_answer::<job_lists::JobRows>()
    .list("jobs"),
operation!(GET "muster/runs" job_lists::history, "List every run and job of a period, with the values of sacct")
    .query(&[
        ("since", "Seconds since the epoch, or a time as sacct takes it. The default gives one day."),
        UNTIL,
        USERS,
        ACCOUNTS,
        PARTITIONS,
        QOS,
        ON_NODES,
        SEARCH,
    ])
    .own_answer::<job_lists::JobRows>()
    .list("jobs"),
operation!(GET "muster/nodes" nodes::list, "List the nodes, with their condition and their free GPUs")
    .query(&[NODES])
    .own_answer::<NodeRows>()
    .list("nodes"),
operation!(GET "muster/associations" accounts::associations, "List the associations, with all their limits")
    .own_answer::<AssociationRows>()
    .list("associations"),
operation!(GET "muster/qos" accounts::qos, "List the QOS, with all their limits")
    .own_answer::<QosRows>()
    .list("qos"),
operation!(GET "muster/shares" accounts::shares, "List the fair shares, with the values of sshare")
    .query(&[("users", "Only these users.")])
    .own_answer::<ShareRows>()
    .list("shares"),
operation!(DELETE "muster/reservation" reservations::delete, "Delete a reservation")
    .own_body::<reservations::Named>()
    .own_answer::<Changed>(),
operation!(GET "muster/job/{job_id}" jobs::view, "Read a job from the queue and the history, with its tasks, components and attempts")
    .own_answer::<JobView>()
    .list("jobs"),
operation!(GET "muster/job/{job_id}/why" jobs::why, "Explain why a job waits, or how it has ended").own_answer::<Why>(),
operation!(GET "muster/job/{job_id}/output" job_files::output, "Read a part of the output of a job")
    .query(&[
        ("stream", "output, which is the default, or error."),
        ("start", "The first byte. Without it: the end of the file."),
        ("length", "Bytes: 65,536 by default, and never more than 262,144."),
        ("base64", "true: text has the exact bytes, in base64."),
        ("remark", "true: say if the file has changed since the job's end, or if another job has opened it."),
        ("search", "List up to 100 lines with this text, from start or from the beginning. Repeat until end is size."),
    ])
    .own_answer::<job_files::Output>(),
operation!(GET "muster/job/{job_id}/script" job_files::script, "Read the script of a job").own_answer::<job_files::JobScript>(),
operation!(GET "muster/job/{job_id}/draft" draft::of_job, "Read an own job as a draft, to submit it again")
    .own_answer::<OldDraft>(),
operation!(POST "muster/draft/check" draft::check, "Say where the lines and the options of a draft disagree")
    .own_body::<draft::DraftForm>()
    .own_answer::<Merged>(),
operation!(POST "muster/draft/submit" draft::submit, "Submit a script with options of sbatch")
    .own_body::<draft::DraftForm>()
    .own_answer::<draft::SubmittedDraft>(),
operation!(GET "muster/waste" waste::unused, "List what users and accounts were given, against what they used")
    .query(WASTE)
    .own_answer::<Waste>()
    .list("users"),
operation!(GET "muster/waste/failures" waste::failures, "List what interrupted runs have cost, by cause and by node")
    .query(WASTE)
    .own_answer::<Failures>()
    .list("nodes"),
operation!(GET "muster/idle-gpus" node_jobs::idle_gpus, "List the GPUs that are allocated and idle now")
    .query(&[("accounts", "Only jobs of these accounts, and of those below them."), ("node", "Only this node.")])
    .own_answer::<IdleGpus>()
    .list("gpus"),
operation!(GET "muster/usage/tree" usage_tree::tree, "List the usage of accounts and their users in one period")
    .query(&[
        ("since", "Seconds since the epoch. The default gives 30 days."),
        UNTIL,
        ("tres", "The resource. The default is cpu."),
        ("accounts", "Only these accounts and their sub-accounts."),
    ])
    .own_answer::<usage_tree::UsageTree>()
    .list("rows"),
operation!(GET "muster/nodes/jobs" node_jobs::holders, "List the jobs that hold resources of nodes")
    .query(&[
        ("nodes", "A host list. Required."),
        ("maintenance_start", "Seconds since the epoch: only the jobs that would reach into a maintenance from then."),
    ])
    .own_answer::<node_jobs::Holders>()
    .list("jobs"),
operation!(GET "muster/node/{node_name}/events" node_jobs::events, "List the times in which a node was out of service")
    .query(&[("since", "Seconds since the epoch. The default gives 30 days.")])
    .own_answer::<node_jobs::NodeEvents>()
    .list("events"),
operation!(POST "muster/node/{node_name}/confirm-dead" nodes::confirm_dead, "Confirm that a lost node is off, and release its jobs")
    .own_body::<nodes::Confirmation>()
    .own_answer::<Changed>(),
operation!(GET "muster/job/{job_id}/usage" jobs::usage, "Read the steps of a job, and what they have used").query(&[LIVE]).own_answer::<JobUsage>().list("steps"),
operation!(GET "muster/job/{job_id}/efficiency" jobs::efficiency, "Read what a job or a whole array has used, as seff does")
    .query(&[LIVE])
    .own_answer::<JobEfficiency>(),
operation!(GET "muster/external-jobs" external::list, "List the external jobs that were submitted with await_release").own_answer::<external::ExternalJobs>().list("jobs"),
operation!(POST "muster/external-job/{job_id}/release" external::release, "End an external job, and free its resources").own_body::<external::Release>().own_answer::<Changed>(),
operation!(GET "muster/limits" accounts::limits, "List the limits of a user, with their use").query(&[("user", "A name. The default is the caller.")]).own_answer::<accounts::UserLimits>().list("limits"),
operation!(GET "muster/usage" accounts::usage, "List the usage of accounts by hour, day or week").query(&[
("since", "Seconds since the epoch. The default gives 30 periods, and 100 are the limit."), UNTIL,
("period", "hour, week, or day, which is the default."), ("tres", "The resource. The default is cpu."), ("accounts", "Only these accounts.")]).own_answer::<accounts::UsageOverTime>().list("accounts"),
operation!(GET "muster/audit" audit::list, "List who changed what").query(&[
("users", "Only what these users did."), ("job_id", "Only what was done to these jobs."), ("since", "Seconds since the epoch."), UNTIL,
("before", "The value of continue_before in the previous page."), ("max_entries", "The size of a page: 100 by default, and never more than 1,000.")]).own_answer::<audit::AuditPage>().list("entries"),
operation!(GET "muster/faults" nodes::faults, "List the last faults of nodes")
    .query(&[NODES])
    .own_answer::<muster_fields::own::NodeFaults>()
    .list("faults"),
operation!(GET "muster/fences" nodes::fences, "List the fence operations").query(&[("history", "true: also those that are over.")]).own_answer::<nodes::Fencing>().list("fences"),
operation!(GET "muster/fence/{node_name}/plan" nodes::plan_fence, "Ask the fence devices of a node for their state").query(&[("force", "true: ignore the guard against a storm of fence operations.")]).own_answer::<nodes::FencePlan>(),
operation!(POST "muster/fence/{node_name}" nodes::fence, "Switch a DOWN node off").own_body::<nodes::FenceOptions>().own_answer::<Changed>(),
operation!(DELETE "muster/fence/{node_name}" nodes::cancel_fence, "Cancel a fence operation").query(&[("why", "The reason, for the history.")]).own_answer::<Changed>(),
operation!(POST "muster/nodes/reboot" nodes::reboot, "Reboot nodes when they are free").own_body::<nodes::Reboot>().own_answer::<Changed>(),
operation!(GET "muster/topology" configuration::topology, "List the switches or blocks").own_answer::<Topology>().list("groups"),
operation!(GET "muster/config/versions" configuration::versions, "List the versions of the configuration").own_answer::<configuration::Versions>().list("versions"),
operation!(GET "muster/config/version/{version}" configuration::files, "Read the files of a version").own_answer::<configuration::Files>().list("files"),
operation!(GET "muster/config/diff" configuration::difference, "Compare two versions of the configuration").query(&[("from", "The old version. Required."), ("to", "The new version. Required.")]).own_answer::<configuration::Difference>(),
operation!(POST "muster/config/check" check::check, "Check a configuration, and change nothing").own_body::<check::Draft>().own_answer::<check::Checked>(),
];
