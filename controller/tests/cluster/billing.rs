//! Accounting adds up: `sacct -DT`, `sreport` and the completion feed give each account and period what a ledger has.
//!
//! The clock stands still while the cluster follows an action. So the ledger needs nothing but the actions and their times.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use bytes::Bytes;
use muster_channel::{Client, ClientOptions, Platform};
use muster_controller::{Controller, Settings};
use muster_dialect::state::JobState;
use muster_dialect::tres::{TresList, TresName};
use muster_fields::records::{HistoryPages, Job, PackedJobs, RunQuery, RunSink, first_page, next_page};
use muster_proto::durable::usage_subject::Kind;
use muster_proto::durable::{
    CancelJobs, JobField, JobSpec, JobTarget, RecordPrepared, RecordReleased, Request, RequeueJob, SuspendJob,
    UpdateJob,
};
use muster_proto::wire::{ListHistory, Order, ReportUsage, order, reply, report, request, to_node};
use muster_raft_store::MemoryDisk;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::stage::{ALICE, FakeNode, Host, batch, call, credentials, files, found, jobs, settings, soon, start_on};

const HOUR_S: u64 = 3_600;
const ACCOUNTS: [&str; 3] = ["arts", "music", "physics"];
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Each partition has one job at a time. `urgent` preempts it.
const SITE: &str = "ClusterName=test\nSlurmctldHost=a(127.0.0.1)\nAuthType=auth/none\nSlurmUser=slurm\n\
    StateSaveLocation=/nowhere\nSelectType=select/cons_tres\nSelectTypeParameters=CR_Core\nSlurmdTimeout=0\n\
    AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageTRES=license/cad\nLicenses=cad:9\n\
    PreemptType=preempt/partition_prio\nPreemptMode=REQUEUE,GANG\nSchedulerParameters=requeue_delay=0\n\
    JobCompType=jobcomp/elasticsearch\nNodeName=n[1-6] NodeAddr=127.0.0.1 CPUs=4 RealMemory=4000\n\
    PartitionName=requeue Nodes=n[1-3] PreemptMode=REQUEUE Default=YES\n\
    PartitionName=suspend Nodes=n[4-6] PreemptMode=SUSPEND\n\
    PartitionName=urgent Nodes=ALL PriorityTier=2 PreemptMode=OFF\n";
const NODES_OF_PARTITION: u32 = 3;

/// One that does not fit the state of the partition's job lets that job run.
#[derive(Clone, Copy, Debug)]
enum Verb {
    Shrink,
    ChangeLicenses,
    Suspend,
    Preempt,
    /// Also gives the job another account, while its run may still be ending.
    Requeue,
    Cancel,
}

#[derive(Clone, Copy, Debug)]
struct Action {
    /// Since the action before.
    after_ms: u64,
    partition: usize,
    verb: Verb,
    account: &'static str,
    /// CPUs on each node, or licenses.
    count: u32,
}

/// What the test knows of a job.
#[derive(Clone, Copy, Debug)]
struct Work {
    job_id: u32,
    account: &'static str,
    state: JobState,
    nodes: u32,
    cpus_per_node: u32,
    licenses: u32,
}

struct Partition {
    name: &'static str,
    nodes: &'static str,
    job: Option<Work>,
    preemptor: Option<Work>,
}

/// A time in which a job had resources.
struct Entry {
    work: Work,
    time_s: Range<u64>,
}

/// Seconds of CPUs and of licenses, by account. No account has only zeros.
#[derive(Debug, Default, PartialEq)]
struct Bill(BTreeMap<String, [u64; 2]>);

struct Site {
    root: Client,
    /// She has no association, so her jobs keep the accounts that they name.
    alice: Client,
    clock_ms: Arc<AtomicU64>,
    partitions: [Partition; 2],
    ledger: Vec<Entry>,
}

fn action() -> impl Strategy<Value = Action> {
    use Verb::*;
    let verbs = select(vec![Shrink, Shrink, ChangeLicenses, Suspend, Suspend, Preempt, Preempt, Requeue, Cancel]);
    let after_ms = prop_oneof![2_000..5_000_u64, 2_000..2_000_000_u64];
    (after_ms, 0..2_usize, verbs, select(&ACCOUNTS[..]), 1..=4_u32)
        .prop_map(|(after_ms, partition, verb, account, count)| Action { after_ms, partition, verb, account, count })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 6, max_shrink_iters: 5, failure_persistence: None, ..Default::default() })]

    #[test]
    fn sacct_sreport_and_the_feed_give_each_account_and_period_what_was_allocated(
        actions in vec(action(), 50),
        limits_s in vec(0..8 * HOUR_S, 6),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(Box::pin(check(actions, limits_s)));
    }
}

/// `limits_s` divide the time into periods, from its beginning.
async fn check(actions: Vec<Action>, mut limits_s: Vec<u64>) {
    let mut tasks = JoinSet::new();
    let (sender, mut feed) = mpsc::unbounded_channel();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (controller, mut site) = Site::start(&listener, &mut tasks).await;
    tasks.spawn(receive_feed(listener, sender));
    let first_s = site.now_s().next_multiple_of(HOUR_S);
    site.clock_ms.store(first_s * 1_000, Relaxed);
    for action in actions {
        site.pass(action.after_ms);
        site.act(action).await;
    }
    limits_s.sort_unstable();
    let periods_s: Vec<_> = limits_s.windows(2).map(|pair| first_s + pair[0]..first_s + pair[1]).collect();
    for period_s in periods_s.iter().filter(|period_s| period_s.end <= site.now_s()) {
        assert_eq!(site.sacct(period_s).await, site.allocated(period_s, false), "of the queue, in {period_s:?}");
    }
    site.end_all_jobs().await;
    let end_s = site.now_s().next_multiple_of(HOUR_S);
    let records = site.close_books(end_s, &mut feed).await;
    let hours_s: Vec<_> = (first_s..end_s).step_by(HOUR_S as usize).map(|start_s| start_s..start_s + HOUR_S).collect();
    for period_s in hours_s.iter().chain(&periods_s) {
        assert_eq!(site.sacct(period_s).await, site.allocated(period_s, false), "sacct in {period_s:?}");
        // A record says how long its job was suspended, but not when.
        let held =
            feed_bill(&records, |record| overlap_s(&(time_s(record, "@start")..time_s(record, "@end")), period_s));
        assert_eq!(held, site.allocated(period_s, true), "the feed in {period_s:?}");
    }
    for hour_s in &hours_s {
        assert_eq!(site.sreport(hour_s, Kind::Allocated).await, site.allocated(hour_s, false), "sreport in {hour_s:?}");
    }
    let elapsed = feed_bill(&records, |record| record["elapsed"].as_u64().unwrap());
    assert_eq!(elapsed, site.allocated(&(first_s..end_s), false), "the feed");
    tasks.shutdown().await;
    controller.stop().await;
}

impl Site {
    async fn start(feed: &TcpListener, tasks: &mut JoinSet<()>) -> (Controller, Self) {
        let clock_ms = Arc::new(AtomicU64::new((Platform::real().wall_ms)()));
        let clock = clock_ms.clone();
        let platform = Platform { wall_ms: Arc::new(move || clock.load(Relaxed)), ..Platform::real() };
        let mut files = files();
        files.files[0].text = format!("{SITE}JobCompLoc=http://{}/jobs/_doc\n", feed.local_addr().unwrap());
        let mut settings = Settings { files, ..settings("a", &MemoryDisk::new(1), Vec::new()) };
        settings.timers.clock_jump = Duration::ZERO;
        settings.timers.look_again = Duration::from_millis(20);
        let controller = start_on(settings, Host { platform: platform.clone(), ..Host::default() }).await;
        found(&controller).await;
        for number in 1..=2 * NODES_OF_PARTITION {
            tasks.spawn(obey(FakeNode::open(&controller, &format!("n{number}")).await.unwrap()));
        }
        let options = ClientOptions {
            cluster: "test".into(),
            controllers: vec![controller.client_address().to_owned()],
            host: "login".into(),
            program: "test".into(),
            one_try: Duration::from_secs(10),
            give_up: Duration::from_secs(25),
        };
        let partitions = [("requeue", "n[1-3]"), ("suspend", "n[4-6]")].map(|(name, nodes)| Partition {
            name,
            nodes,
            job: None,
            preemptor: None,
        });
        let [root, alice] = [0, ALICE].map(|uid| Client::new(platform.clone(), credentials(uid), options.clone()));
        (controller, Self { root, alice, clock_ms, partitions, ledger: Vec::new() })
    }

    fn now_s(&self) -> u64 {
        self.clock_ms.load(Relaxed) / 1_000
    }

    fn work(&self) -> impl Iterator<Item = Work> {
        self.partitions.iter().flat_map(|partition| [partition.job, partition.preemptor]).flatten()
    }

    fn pass(&mut self, ms: u64) {
        let start_s = self.now_s();
        self.clock_ms.fetch_add(ms, Relaxed);
        let placed = self.work().filter(|work| work.state != JobState::Pending);
        let entries: Vec<_> = placed.map(|work| Entry { work, time_s: start_s..self.now_s() }).collect();
        self.ledger.extend(entries);
    }

    async fn act(&mut self, action: Action) {
        let Partition { name, nodes, job, preemptor } = self.partitions[action.partition];
        let new = Work {
            job_id: 0,
            account: action.account,
            state: JobState::Running,
            nodes: NODES_OF_PARTITION,
            cpus_per_node: action.count,
            licenses: 1,
        };
        let (job, preemptor) = match (job, preemptor, action.verb) {
            (None, ..) => (Some(self.submit(name, nodes, new).await), None),
            (Some(job), Some(preemptor), _) => {
                self.cancel(preemptor).await;
                (Some(Work { state: JobState::Running, ..job }), None)
            }
            (Some(job), None, Verb::Cancel) => {
                self.cancel(job).await;
                (None, None)
            }
            (Some(job), None, Verb::Preempt) if job.state == JobState::Running => {
                let preemptor = self.submit("urgent", nodes, Work { cpus_per_node: 4, ..new }).await;
                let job = if name == "suspend" { Work { state: JobState::Suspended, ..job } } else { job.requeued() };
                (Some(job), Some(preemptor))
            }
            (Some(job), None, _) => (Some(self.change(job, action).await), None),
        };
        self.partitions[action.partition] = Partition { name, nodes, job, preemptor };
        self.until_queue_follows().await;
    }

    async fn change(&self, job: Work, action: Action) -> Work {
        let target = Some(job.target());
        let update = UpdateJob::of(job.target());
        let (command, changed) = match (job.state, action.verb) {
            (JobState::Pending, _) => {
                let release = update.with(JobField::Hold, |spec| spec.policy.hold = false);
                (request::Body::UpdateJob(release), Work { state: JobState::Running, ..job })
            }
            (_, Verb::Requeue) => {
                call(&self.root, request::Body::RequeueJob(RequeueJob { target, hold: true, ..Default::default() }))
                    .await;
                let update = update.with(JobField::Account, |spec| spec.policy.account = action.account.to_owned());
                (request::Body::UpdateJob(update), Work { account: action.account, ..job.requeued() })
            }
            (JobState::Running, Verb::Shrink) => {
                let nodes = 1.max(job.nodes - 1);
                let update = update.with(JobField::MinNodes, |spec| spec.request.min_nodes = nodes);
                (request::Body::UpdateJob(update), Work { nodes, ..job })
            }
            (JobState::Running, Verb::ChangeLicenses) => {
                let licenses = action.count.min(3);
                let update = update.with(JobField::Licenses, |spec| spec.request.licenses = format!("cad:{licenses}"));
                (request::Body::UpdateJob(update), Work { licenses, ..job })
            }
            (state, _) => {
                let resume = state == JobState::Suspended;
                let state = if resume { JobState::Running } else { JobState::Suspended };
                (request::Body::SuspendJob(SuspendJob { target, resume }), Work { state, ..job })
            }
        };
        call(&self.root, command).await;
        changed
    }

    async fn submit(&self, partition: &str, nodes: &str, work: Work) -> Work {
        let request::Body::Submit(mut submit) = batch("billed") else { unreachable!() };
        let request = Request {
            min_nodes: work.nodes,
            ntasks: work.nodes,
            cpus_per_task: work.cpus_per_node,
            required_nodes: nodes.to_owned(),
            licenses: format!("cad:{}", work.licenses),
            ..Request::default()
        };
        let mut spec = JobSpec { request, requeue: Some(true), ..submit.spec.take().unwrap() };
        spec.policy.partitions = partition.to_owned();
        spec.policy.account = work.account.to_owned();
        spec.policy.hold = work.state == JobState::Pending;
        submit.spec = Some(spec);
        let reply::Body::Submitted(job) = call(&self.alice, request::Body::Submit(submit)).await else {
            panic!("refused")
        };
        Work { job_id: job.job_id, ..work }
    }

    async fn cancel(&self, work: Work) {
        call(&self.root, request::Body::CancelJobs(CancelJobs { targets: vec![work.target()], ..Default::default() }))
            .await;
    }

    async fn end_all_jobs(&mut self) {
        for work in Vec::from_iter(self.work()) {
            self.cancel(work).await;
        }
        for partition in &mut self.partitions {
            (partition.job, partition.preemptor) = (None, None);
        }
        self.until_queue_follows().await;
    }

    /// Waits until exactly the jobs that the test expects are in the queue, each in its state, and none starts or ends.
    async fn until_queue_follows(&self) {
        let expected: BTreeMap<u32, u32> = self.work().map(|work| (work.job_id, work.state.code())).collect();
        soon(async {
            loop {
                let queue = jobs(&self.root).await;
                let is_steady = queue.iter().all(|job| !job.configuring && !job.completing);
                let rows = queue.into_iter().filter_map(|job| job.row).filter(|row| row.end_ms == 0);
                if is_steady && rows.map(|row| (row.job_id, row.state)).collect::<BTreeMap<_, _>>() == expected {
                    return;
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        })
        .await;
    }

    /// Waits until the reports have the hours before `end_s`. Returns all records of the feed.
    async fn close_books(&self, end_s: u64, feed: &mut mpsc::UnboundedReceiver<(String, Value)>) -> Vec<Value> {
        self.clock_ms.store((end_s + 2 * HOUR_S) * 1_000, Relaxed);
        let state = JobState::Pending;
        let last = Work { job_id: 0, account: ACCOUNTS[0], state, nodes: 1, cpus_per_node: 1, licenses: 1 };
        let last = self.submit("urgent", "n1", last).await;
        self.cancel(last).await;
        soon(async {
            while self.sreport(&(end_s..end_s + HOUR_S), Kind::Total).await == Bill::default() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        })
        .await;
        // As in Elasticsearch, a record replaces one with the same id.
        let mut records = BTreeMap::new();
        loop {
            let (id, record) = soon(feed.recv()).await.unwrap();
            if record["jobid"] == last.job_id {
                return records.into_values().collect();
            }
            records.insert(id, record);
        }
    }

    fn allocated(&self, period_s: &Range<u64>, with_suspensions: bool) -> Bill {
        let mut bill = Bill::default();
        for Entry { work, time_s } in &self.ledger {
            if with_suspensions || work.state == JobState::Running {
                let amounts = [work.nodes * work.cpus_per_node, work.licenses].map(u64::from);
                bill.add(work.account, amounts, overlap_s(time_s, period_s));
            }
        }
        bill
    }

    /// `sacct -aXDT`, in short pages.
    async fn sacct(&self, period_s: &Range<u64>) -> Bill {
        let (start_ms, end_ms) = (period_s.start * 1_000, period_s.end * 1_000);
        let query = RunQuery { start_ms, end_ms, duplicates: true, is_truncated: true, ..RunQuery::default() };
        let mut next = Some(first_page(ListHistory { max_rows: 5, ..query.question() }));
        let mut pages = HistoryPages::new(SacctSums { query, bill: Bill::default() });
        while let Some(question) = next {
            let reply::Body::PackedJobs(page) = call(&self.root, request::Body::ListHistory(question.clone())).await
            else {
                panic!("no page")
            };
            let page = PackedJobs::read(page, "test").unwrap();
            pages.read(&page).unwrap();
            next = next_page(&question, &page).unwrap();
        }
        pages.sink.bill
    }

    async fn sreport(&self, period_s: &Range<u64>, kind: Kind) -> Bill {
        let question = ReportUsage { start_s: period_s.start, end_s: period_s.end, ..ReportUsage::default() };
        let reply::Body::UsageReport(report) = call(&self.root, request::Body::ReportUsage(question)).await else {
            panic!("no report")
        };
        let mut bill = Bill::default();
        for total in report.totals {
            if let Some(subject) = total.subject.filter(|subject| subject.kind() == kind) {
                let amounts = ["cpu", "license/cad"].map(|name| total.tres_seconds.get(name).copied().unwrap_or(0));
                bill.add(&subject.account, amounts, 1);
            }
        }
        bill
    }
}

impl Work {
    fn target(self) -> JobTarget {
        JobTarget { job_id: self.job_id, ..JobTarget::default() }
    }

    /// It gets back the size that it has asked for.
    fn requeued(self) -> Self {
        Self { state: JobState::Pending, nodes: NODES_OF_PARTITION, ..self }
    }
}

impl Bill {
    fn add(&mut self, account: &str, amounts: [u64; 2], seconds: u64) {
        if seconds == 0 || amounts == [0, 0] {
            return;
        }
        for (sum, amount) in self.0.entry(account.to_owned()).or_default().iter_mut().zip(amounts) {
            *sum += amount * seconds;
        }
    }
}

struct SacctSums {
    query: RunQuery,
    bill: Bill,
}

impl RunSink for SacctSums {
    fn add(&mut self, mut job: Job, _: Bytes) {
        if self.query.takes(&job) {
            self.query.truncate(&mut job);
            self.bill.add(&job.spec.policy.account, amounts(&job.info.tres), job.info.run_ms / 1_000);
        }
    }
}

fn feed_bill(records: &[Value], seconds: impl Fn(&Value) -> u64) -> Bill {
    let mut bill = Bill::default();
    for record in records {
        let tres = record["tres_alloc"].as_str().unwrap_or_default();
        bill.add(record["account"].as_str().unwrap(), amounts(tres), seconds(record));
    }
    bill
}

fn amounts(tres: &str) -> [u64; 2] {
    let TresList(list) = TresList::parse(tres).unwrap_or_default();
    ["cpu", "license/cad"].map(|name| list.get(&TresName::parse(name).unwrap()).copied().unwrap_or(0))
}

fn time_s(record: &Value, name: &str) -> u64 {
    let time: jiff::Timestamp = format!("{}Z", record[name].as_str().unwrap()).parse().unwrap();
    time.as_second().try_into().unwrap()
}

fn overlap_s(one: &Range<u64>, other: &Range<u64>) -> u64 {
    one.end.min(other.end).saturating_sub(one.start.max(other.start))
}

/// A node on which each script runs until it is ended.
async fn obey(mut node: FakeNode) {
    while let Some(message) = node.next().await {
        let to_node::Body::Order(order) = message else { continue };
        let Order { sluid, attempt, node: index, epoch, .. } = *order;
        let report = match order.body {
            Some(order::Body::PrepareAttempt(_)) => {
                report::Body::Prepared(RecordPrepared { sluid, attempt, node: index, epoch, ..Default::default() })
            }
            Some(order::Body::EndAttempt(_)) => {
                // A requeued job is updated meanwhile. Nothing depends on whether that comes first.
                tokio::time::sleep(Duration::from_millis(20)).await;
                report::Body::Released(RecordReleased { sluid, attempt, node: index, epoch, ..Default::default() })
            }
            _ => continue,
        };
        node.report(report).await;
    }
}

/// Elasticsearch's index API. Sends each document with its id.
async fn receive_feed(listener: TcpListener, records: mpsc::UnboundedSender<(String, Value)>) {
    loop {
        let mut stream = BufReader::new(listener.accept().await.unwrap().0);
        while let Some(record) = read_request(&mut stream).await {
            records.send(record).unwrap();
            stream.write_all(b"HTTP/1.1 201 Created\r\ncontent-length: 0\r\n\r\n").await.unwrap();
        }
    }
}

async fn read_request(stream: &mut BufReader<TcpStream>) -> Option<(String, Value)> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if stream.read_line(&mut head).await.ok()? == 0 {
            return None;
        }
    }
    let head = head.to_lowercase();
    let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name)).unwrap();
    let length = header("content-length: ").parse().unwrap();
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await.ok()?;
    Some((header("idempotency-key: ").to_owned(), serde_json::from_slice(&body).unwrap()))
}
