//! A controller that answers every request with the same records.

#[path = "../../../crates/channel/tests/connections/service.rs"]
mod service;

use std::sync::{Arc, Mutex};

use muster_channel::{Platform, serve};
use muster_dialect::errno::ESLURM_ACCESS_DENIED;
use muster_proto::durable::JobTarget;
use muster_proto::wire::{
    Done, Failure, JobInfo, JobList, JobNow, LicenseList, NodeList, PartitionList, Request, ReservationList, ShareList,
    StepInfo, StepList, Submitted, reply, request, wait_job,
};
use prost::Message;
use tonic::Status;
use tonic::codegen::BoxFuture;

use crate::world;

/// The requests that the controller received.
pub(crate) type Requests = Arc<Mutex<Vec<request::Body>>>;

/// Starts it on a thread that lives as long as the test. The port on loopback.
pub(crate) fn start() -> (String, Requests) {
    let requests = Requests::default();
    let seen = requests.clone();
    let routes = service::routes(move |request| respond(&seen, request));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let listener = runtime.block_on(Platform::real().net.listen("127.0.0.1:0")).expect("a port");
    let address = listener.address().expect("it has one");
    std::thread::spawn(move || runtime.block_on(serve(listener, routes, std::future::pending())));
    (address.rsplit(':').next().expect("host:port").to_owned(), requests)
}

fn respond(requests: &Requests, request: Request) -> BoxFuture<reply::Body, Status> {
    let question = request.body.expect("it asks for something");
    if request.program != "sbatch" && waits_for_end(&question) {
        return Box::pin(std::future::pending());
    }
    requests.lock().expect("no holder of this lock panics").push(question.clone());
    Box::pin(std::future::ready(Ok(answer(question, &request.program))))
}

/// Whether a command asks when its own allocation ends. It may or may not get to that before its program has ended.
fn waits_for_end(question: &request::Body) -> bool {
    matches!(question, request::Body::WaitJob(wait) if wait.until() == wait_job::Until::Ended)
}

fn answer(question: request::Body, program: &str) -> reply::Body {
    let now_ms = world::NOW_MS;
    let jobs = |jobs: Vec<JobInfo>, targets: &[JobTarget], is_packed: bool, page_end| {
        let list = JobList { jobs: jobs_of(jobs, targets), now_ms, page_end, ..JobList::default() };
        if is_packed { reply::Body::PackedJobs(list.encode_to_vec().into()) } else { reply::Body::Jobs(list) }
    };
    match question {
        request::Body::ListJobs(list) => jobs(world::queue(), &list.targets, list.packed, None),
        request::Body::ListHistory(list) => {
            jobs(world::history(), &list.targets, list.packed, list.page.map(|_| Default::default()))
        }
        request::Body::ListSteps(list) => {
            let is_meant = |step: &StepInfo| {
                let id = step.step.as_ref().and_then(|step| step.spec.as_ref()).map(|spec| spec.step_id);
                let job = |target: &JobTarget| [step.job_id, step.array_job_id].contains(&target.job_id);
                (list.targets.is_empty() || list.targets.iter().any(job))
                    && list.step_id.is_none_or(|it| id == Some(it))
            };
            let steps = world::steps().into_iter().filter(is_meant).collect();
            reply::Body::Steps(StepList { steps, now_ms })
        }
        request::Body::ListNodes(_) => {
            let partitions = Some(PartitionList { partitions: world::partitions() });
            reply::Body::Nodes(NodeList { nodes: world::nodes(), now_ms, partitions, ..NodeList::default() })
        }
        request::Body::ListPartitions(_) => reply::Body::Partitions(PartitionList { partitions: world::partitions() }),
        request::Body::ListReservations(_) => reply::Body::Reservations(ReservationList::default()),
        request::Body::ListLicenses(_) => reply::Body::Licenses(LicenseList::default()),
        request::Body::ListShares(list) => {
            let is_meant = |names: &[String], name: &String| names.is_empty() || names.contains(name);
            let mut shares = world::shares();
            shares.retain(|it| it.user.is_empty() || is_meant(&list.users, &it.user));
            shares.retain(|it| is_meant(&list.accounts, &it.account));
            let least = shares.iter().map(|it| it.depth).min().unwrap_or(0);
            shares.iter_mut().for_each(|it| it.depth -= least);
            reply::Body::Shares(ShareList { shares })
        }
        request::Body::ListPriorities(list) => {
            let mut found = world::priorities();
            found.priorities.retain(|job| list.jobs.is_empty() || list.jobs.contains(&job.job_id));
            found.priorities.retain(|job| list.users.is_empty() || list.users.contains(&job.user));
            reply::Body::Priorities(found)
        }
        request::Body::ReportUsage(_) => reply::Body::UsageReport(world::usage()),
        request::Body::ListRecords(list) => reply::Body::Records(world::records(list.series())),
        request::Body::Stats(_) => reply::Body::Stats(world::stats()),
        request::Body::Submit(_) => {
            let message = "the partition will be closed tomorrow".to_owned();
            reply::Body::Submitted(Submitted { job_id: 7, message, ..Submitted::default() })
        }
        request::Body::WaitJob(wait) => {
            let job_id = if program == "sbatch" { world::FAILED_JOB } else { world::RUNNING_JOB };
            let job = jobs_of(world::queue(), &[JobTarget { job_id, ..JobTarget::default() }]).pop();
            reply::Body::JobNow(JobNow { job_id: wait.job_id, job, known: true, reached: true, ..JobNow::default() })
        }
        request::Body::ListAccounting(_) => reply::Body::Accounting(world::accounting()),
        request::Body::PlanAccounting(change) => reply::Body::AccountingPlan(world::plan(&change)),
        request::Body::ChangeAccounting(_) => reply::Body::Done(Done::default()),
        request::Body::CancelJobs(_) | request::Body::EndAllocation(_) => reply::Body::Done(Done::default()),
        request::Body::ShowConfig(_) => reply::Body::Config(muster_proto::wire::ConfigText::default()),
        request::Body::Reconfigure(_) => {
            reply::Body::Done(Done { message: world::FINDINGS.to_owned(), ..Done::default() })
        }
        _ => reply::Body::Failure(Failure { error: ESLURM_ACCESS_DENIED.code, ..Failure::default() }),
    }
}

/// As the cluster chooses: jobs by their own id, tasks by their array's too.
fn jobs_of(mut jobs: Vec<JobInfo>, targets: &[JobTarget]) -> Vec<JobInfo> {
    jobs.retain(|job| {
        let row = job.row.as_ref().expect("each has one");
        let is_it = |target: &JobTarget| {
            let task = target.array_task.is_none_or(|task| row.array_task == Some(task));
            [row.job_id, row.array_job_id].contains(&target.job_id) && task
        };
        targets.is_empty() || targets.iter().any(is_it)
    });
    jobs
}
