//! The past does not change: random jobs end at a random site, and random changes leave their listings as they are.

use muster_channel::Client;
use muster_controller::{Controller, Settings};
use muster_dialect::state::JobState;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountingChange, AddAccounts, AddQos, AddUsers, ArraySpec, AssociationFilter, CancelJobs, ChangeAccounting,
    ConfigFiles, CreateNodes, DeleteNodes, EndAllocation, JobKind, JobSpec, JobTarget, QosNames, Request, RequeueJob,
    Sharing, StepSpec, TaskRange,
};
use muster_proto::wire::{JobInfo, ListHistory, MakeStep, Reconfigure, Submit, reply, request};
use muster_raft_store::MemoryDisk;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use crate::stage::{ALICE, FakeNode, batch, call, client, files, found, jobs, settings, soon, start_with};

const FIXED_LINES: &str = "ClusterName=test\nSlurmctldHost=a(127.0.0.1)\nAuthType=auth/none\nSlurmUser=slurm\n\
    StateSaveLocation=/nowhere\nSelectType=select/cons_tres\nSlurmdParameters=config_overrides\nMaxNodeCount=10\n\
    AccountingStorageType=accounting_storage/slurmdbd\nGresTypes=gpu,shard\nLicenses=matlab:9\n";

/// A site has one entry of each list.
const SETTINGS: &[&[&str]] = &[
    &["SelectTypeParameters=CR_Core", "SelectTypeParameters=CR_Core_Memory", "SelectTypeParameters=CR_CPU_Memory"],
    &["", "DefMemPerCPU=100", "DefMemPerCPU=200", "DefMemPerNode=500"],
    &["", "AccountingStorageTRES=gres/gpu", "AccountingStorageTRES=license/matlab,gres/shard,gres/gpu:a100,gres/gpu"],
    &["PriorityType=priority/basic", "PriorityType=priority/multifactor\nPriorityWeightJobSize=1000"],
    &["", "PriorityFlags=MAX_TRES", "PriorityFlags=ACCRUE_ALWAYS"],
    &["", "MailDomain=example.org"],
];
const HARDWARE: &[&str] = &[
    "Sockets=1 CoresPerSocket=4 ThreadsPerCore=1 RealMemory=16000 Gres=gpu:a100:2,shard:4",
    "Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=12000 Gres=gpu:2,shard:8",
    "Sockets=2 CoresPerSocket=4 ThreadsPerCore=4 RealMemory=8000 Gres=gpu:v100:3,shard:6",
];
const PARTITION_KEYS: &[&str] = &[
    "",
    "TRESBillingWeights=CPU=2,Mem=1G DefaultTime=10",
    "TRESBillingWeights=CPU=7 DefMemPerCPU=50 MaxTime=60",
    "OverSubscribe=EXCLUSIVE",
    "ExclusiveUser=YES",
];

/// How a job ends.
#[derive(Clone, Copy, Debug)]
enum Fate {
    Completes,
    HasStep,
    IsCancelled,
    IsRequeued,
    IsCancelledArray,
    IsHeterogeneous,
    IsExternal,
}

/// The text of slurm.conf, with these two nodes and this partition.
fn site(nodes: [&'static str; 2], partition: &'static str) -> impl Strategy<Value = String> {
    let settings: Vec<_> = SETTINGS.iter().map(|entries| select(*entries)).collect();
    (settings, vec(select(HARDWARE), 2), select(PARTITION_KEYS)).prop_map(move |(settings, hardware, keys)| {
        let mut text = format!("{FIXED_LINES}{}\n", settings.join("\n"));
        for (name, hardware) in nodes.iter().zip(hardware) {
            text += &format!("NodeName={name} NodeAddr=127.0.0.1 {hardware}\n");
        }
        text + &format!("PartitionName={partition} Nodes=ALL Default=YES {keys}\n")
    })
}

fn job() -> impl Strategy<Value = (Request, Fate)> {
    use Fate::*;
    let fates = vec![Completes, HasStep, IsCancelled, IsRequeued, IsCancelledArray, IsHeterogeneous, IsExternal];
    let gres = select(vec!["", "gres:gpu:1", "gres:shard:1"]);
    let licenses = select(vec!["", "matlab:1"]);
    let memory = select(vec![None, Some(0), Some(300)]);
    let sharing = select(vec![Sharing::Partition, Sharing::Exclusive]);
    let request = (1..=2_u32, 1..=2_u32, gres, licenses, memory, sharing).prop_map(
        |(nodes, tasks_on_each, gres, licenses, mem_per_node_mib, sharing)| Request {
            min_nodes: nodes,
            ntasks: nodes * tasks_on_each,
            tres_per_node: gres.to_owned(),
            licenses: licenses.to_owned(),
            mem_per_node_mib,
            sharing: sharing.into(),
            ..Request::default()
        },
    );
    (request, select(fates))
}

/// The requests of one change.
fn change() -> impl Strategy<Value = Vec<request::Body>> {
    let nodes = select(vec![["n1", "n2"], ["n2", "n1"], ["m1", "n2"], ["m1", "m2"]]);
    let other_site = (nodes, select(vec!["debug", "other"])).prop_flat_map(|(nodes, partition)| site(nodes, partition));
    let reconfigure = |text| {
        vec![request::Body::Reconfigure(Reconfigure { files: Some(conf(text)), force: true, ..Default::default() })]
    };
    let physics = AssociationFilter { accounts: vec!["physics".to_owned()], ..AssociationFilter::default() };
    let deletions = [Change::DeleteAccounts(physics), Change::DeleteQos(QosNames { names: vec!["high".to_owned()] })];
    let new_accounts = vec![change_accounts(deletions.into()), change_accounts(accounts())];
    let new_node = vec![request::Body::DeleteNodes(DeleteNodes { names: "x1".to_owned() }), create_node(16)];
    prop_oneof![3 => other_site.prop_map(reconfigure), 1 => Just(new_accounts), 1 => Just(new_node)]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, max_shrink_iters: 20, failure_persistence: None, ..Default::default() })]

    #[test]
    fn no_change_of_the_site_alters_the_listings_of_an_ended_run(
        first_site in site(["n1", "n2"], "debug"),
        jobs in vec(job(), 3..7),
        changes in vec(change(), 3..7),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(Box::pin(check(first_site, jobs, changes)));
    }
}

async fn check(first_site: String, jobs: Vec<(Request, Fate)>, changes: Vec<Vec<request::Body>>) {
    let settings = Settings { files: conf(first_site), ..settings("a", &MemoryDisk::new(1), Vec::new()) };
    let controller = start_with(settings).await;
    found(&controller).await;
    let root = client(0, &controller);
    call(&root, change_accounts(accounts())).await;
    call(&root, create_node(4)).await;
    let mut nodes = tokio::task::JoinSet::new();
    for name in ["n1", "n2"] {
        let mut node = FakeNode::open(&controller, name).await.unwrap();
        nodes.spawn(async move { node.obey(0, |_| false).await });
    }
    for (request, fate) in jobs {
        Box::pin(end_job(&controller, request, fate)).await;
    }
    nodes.shutdown().await;
    let before = listings(&root).await;
    for request in changes.into_iter().flatten() {
        call(&root, request.clone()).await;
        let after = listings(&root).await;
        assert_eq!(after.len(), before.len());
        for (after, before) in after.iter().zip(&before) {
            assert_eq!(after, before, "after {request:?}");
        }
    }
    controller.stop().await;
}

/// What `sacct -D` gets, and what `squeue -t all` gets. REST asks the same. Earlier runs come from the disk.
async fn listings(root: &Client) -> Vec<JobInfo> {
    let question =
        request::Body::ListHistory(ListHistory { duplicates: true, max_rows: u32::MAX, ..ListHistory::default() });
    let reply::Body::Jobs(history) = call(root, question).await else { panic!("no history") };
    [history.jobs, jobs(root).await].concat()
}

async fn end_job(controller: &Controller, request: Request, fate: Fate) {
    let root = client(0, controller);
    let submit = request::Body::Submit(submission(request, fate));
    let owner = client(if matches!(fate, Fate::IsExternal) { 0 } else { ALICE }, controller);
    let reply::Body::Submitted(job) = call(&owner, submit).await else { panic!("not submitted") };
    let (sluid, target) = (job.sluid, JobTarget { job_id: job.job_id, ..JobTarget::default() });
    let cancel = request::Body::CancelJobs(CancelJobs { targets: vec![target.clone()], ..CancelJobs::default() });
    let release = request::Body::EndAllocation(EndAllocation { sluid, wait_status: 0 });
    let runs = |job: &JobInfo| state(job) == JobState::Running && !job.configuring;
    match fate {
        Fate::Completes | Fate::IsHeterogeneous => {}
        Fate::IsCancelled | Fate::IsCancelledArray => _ = call(&root, cancel).await,
        Fate::IsRequeued => {
            until_all(&root, is_over).await;
            let requeue = RequeueJob { target: Some(target), hold: true, ..RequeueJob::default() };
            call(&root, request::Body::RequeueJob(requeue)).await;
            call(&root, cancel).await;
        }
        Fate::HasStep => {
            until_all(&root, |job| is_over(job) || runs(job)).await;
            let spec = Some(StepSpec { step_id: u32::MAX, ntasks: 2, overcommit: true, ..StepSpec::default() });
            call(&owner, request::Body::MakeStep(MakeStep { sluid, spec, ..MakeStep::default() })).await;
            call(&owner, release).await;
        }
        Fate::IsExternal => {
            until_all(&root, |job| is_over(job) || runs(job)).await;
            call(&owner, release).await;
        }
    }
    until_all(&root, is_over).await;
}

fn submission(request: Request, fate: Fate) -> Submit {
    let request::Body::Submit(mut submit) = batch("past") else { unreachable!() };
    let mut spec = JobSpec { request, requeue: Some(true), ..submit.spec.take().unwrap() };
    spec.policy.qos = "high".to_owned();
    spec.policy.hold = matches!(fate, Fate::IsCancelled | Fate::IsCancelledArray);
    match fate {
        Fate::Completes | Fate::IsCancelled | Fate::IsRequeued => {}
        Fate::IsCancelledArray => {
            spec.array = Some(ArraySpec { ranges: vec![TaskRange { first: 1, last: 3, step: 1 }], max_running: 0 });
        }
        Fate::IsHeterogeneous => {
            spec.request = Request { min_nodes: 1, ntasks: 1, ..spec.request };
            submit.components = vec![spec.clone()];
        }
        Fate::HasStep => {
            spec.set_kind(JobKind::Alloc);
            submit = Submit::default();
        }
        Fate::IsExternal => {
            spec.set_kind(JobKind::Alloc);
            spec.request = Request { external: true, required_nodes: "x1".to_owned(), ..Request::default() };
            submit = Submit::default();
        }
    }
    Submit { spec: Some(spec), ..submit }
}

async fn until_all(root: &Client, is_so: impl Fn(&JobInfo) -> bool) {
    soon(async { while !jobs(root).await.iter().all(&is_so) {} }).await;
}

fn state(job: &JobInfo) -> JobState {
    JobState::from_code(job.row.as_ref().unwrap().state).unwrap()
}

fn is_over(job: &JobInfo) -> bool {
    state(job).is_finished() && !job.completing
}

fn conf(text: String) -> ConfigFiles {
    let mut files = files();
    files.files[0].text = text;
    files
}

/// Alice in the account physics, and the QOS high. They get new ids each time.
fn accounts() -> Vec<Change> {
    let physics = || vec!["physics".to_owned()];
    vec![
        Change::AddQos(AddQos { names: vec!["high".to_owned()], settings: None }),
        Change::AddAccounts(AddAccounts { names: physics(), ..AddAccounts::default() }),
        Change::AddUsers(AddUsers { names: vec!["alice".to_owned()], accounts: physics(), ..AddUsers::default() }),
    ]
}

fn change_accounts(changes: Vec<Change>) -> request::Body {
    let changes = changes.into_iter().map(|change| AccountingChange { change: Some(change) }).collect();
    request::Body::ChangeAccounting(ChangeAccounting { changes })
}

/// The dynamic node of the external jobs.
fn create_node(cpus: u32) -> request::Body {
    let keys = [("NodeName", "x1"), ("State", "EXTERNAL"), ("CPUs", &cpus.to_string()), ("RealMemory", "4000")];
    let keys = keys.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    request::Body::CreateNodes(CreateNodes { keys })
}
