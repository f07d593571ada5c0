//! The history in pages: the same rows as one answer, each run once, and no cost for the user's other requests.

use std::collections::BTreeMap;

use bytes::Bytes;
use muster_channel::Client;
use muster_controller::{Controller, Settings};
use muster_dialect::jobid::JobSpec as JobId;
use muster_dialect::state::JobState;
use muster_fields::records::{
    HistoryPages, Job, JobFilter, ListedRun, PackedJobs, PageError, RunFilter, RunId, RunList, RunQuery, RunSink,
    RunState, Submission, first_page, keep_newest_of_each_id, next_page,
};
use muster_proto::durable::{
    ArraySpec, CancelJobs, Identity, Import, ImportedResources, ImportedRun, JobSpec, JobTarget, RequeueJob, TaskRange,
};
use muster_proto::wire::{ImportPart, JobList, ListHistory, order, reply, request};
use muster_raft_store::MemoryDisk;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use prost::Message;

use crate::replicas::Three;
use crate::stage::{ALICE, BOB, FakeNode, batch, call, client, files, found, jobs, settings, soon, start_with, submit};

const FIRST_S: u64 = 1_700_000_000;

/// A listing as a command reads it. It keeps the id and the restarts of each run.
struct Listing {
    pages: HistoryPages<Taken>,
    next: Option<ListHistory>,
}

struct Taken {
    query: RunQuery,
    runs: RunList<(String, u32)>,
}

impl RunSink for Taken {
    fn add(&mut self, job: Job, _: Bytes) {
        if self.query.takes(&job) {
            self.runs.push(ListedRun::of(RunId::of(&job.row), &job, (job.id(), job.row.restarts)));
        }
    }
}

impl Listing {
    fn new(query: RunQuery, page_rows: u32) -> Self {
        let next = Some(first_page(ListHistory { max_rows: page_rows, ..query.question() }));
        Self { pages: HistoryPages::new(Taken { query, runs: RunList::default() }), next }
    }

    /// Returns the number of rows that the controller has sent.
    async fn read_page(&mut self, client: &Client) -> usize {
        let question = self.next.take().unwrap();
        let page = PackedJobs::read(page(client, &question).await, "test").unwrap();
        self.next = next_page(&question, &page).unwrap();
        self.pages.read(&page).unwrap();
        page.len()
    }

    async fn finish(mut self, client: &Client) -> Vec<(String, u32)> {
        while self.next.is_some() {
            self.read_page(client).await;
        }
        let Taken { query, runs } = self.pages.sink;
        runs.into_sorted(query.duplicates).into_iter().map(|run| run.value).collect()
    }
}

async fn whole(client: &Client, question: ListHistory) -> Vec<Job> {
    let question = ListHistory { max_rows: u32::MAX, ..question };
    let reply::Body::Jobs(list) = call(client, request::Body::ListHistory(question)).await else { panic!("no list") };
    Job::all(list.jobs, list.now_ms, "test")
}

/// What `sacct` has to list, from all runs in one answer. Only the runs that match hide each other.
async fn expected_listing(client: &Client, query: &RunQuery) -> Vec<(String, u32)> {
    let mut runs = whole(client, ListHistory { duplicates: true, conditions: None, ..query.question() }).await;
    runs.retain(|job| query.takes(job));
    runs.sort_by_key(|job| (job.row.sluid, job.row.restarts));
    if !query.duplicates {
        let newest: BTreeMap<u64, Job> = runs.into_iter().map(|job| (job.row.sluid, job)).collect();
        runs = newest.into_values().collect();
        keep_newest_of_each_id(&mut runs, Submission::of);
    }
    runs.sort_by_key(|job| {
        let is_rest = job.row.array_job_id != 0 && job.row.array_task.is_none();
        (job.row.submit_ms, job.order() | if is_rest { u32::MAX.into() } else { 0 }, job.row.sluid)
    });
    runs.iter().map(|job| (job.id(), job.row.restarts)).collect()
}

/// `sacct` of 0.6.0 drops only the earlier runs that a page names.
async fn listing_of_0_6_0(client: &Client, query: &RunQuery) -> Vec<(String, u32)> {
    let mut next = Some(first_page(ListHistory { by_size: false, max_rows: 7, ..query.question() }));
    let (mut runs, mut later_runs) = (Vec::new(), Vec::new());
    while let Some(question) = next {
        let list = JobList::decode(page(client, &question).await).unwrap();
        runs.extend(Job::all(list.jobs, list.now_ms, "test").into_iter().filter(|job| query.takes(job)));
        let end = list.page_end.unwrap();
        later_runs.extend(end.later_runs);
        next = end.next.map(|page| ListHistory { page: Some(page), ..question });
    }
    runs.retain(|job| !later_runs.iter().any(|it| it.sluid == job.row.sluid && it.restarts > job.row.restarts));
    if !query.duplicates {
        keep_newest_of_each_id(&mut runs, Submission::of);
    }
    let mut list = RunList::default();
    for job in &runs {
        list.push(ListedRun::of(RunId::of(&job.row), job, (job.id(), job.row.restarts)));
    }
    list.into_sorted(true).into_iter().map(|run| run.value).collect()
}

async fn page(client: &Client, question: &ListHistory) -> Bytes {
    let reply::Body::PackedJobs(list) = call(client, request::Body::ListHistory(question.clone())).await else {
        panic!("no page")
    };
    list
}

async fn cluster_with(lines: &str) -> Controller {
    let mut files = files();
    files.files[0].text.push_str(lines);
    let controller = start_with(Settings { files, ..settings("a", &MemoryDisk::new(1), Vec::new()) }).await;
    found(&controller).await;
    controller
}

fn target(job_id: u32, array_task: Option<u32>) -> JobTarget {
    JobTarget { job_id, array_task, ..JobTarget::default() }
}

async fn cancel(client: &Client, target: JobTarget) {
    call(client, request::Body::CancelJobs(CancelJobs { targets: vec![target], ..CancelJobs::default() })).await;
}

async fn requeue(client: &Client, job_id: u32) {
    let requeue = RequeueJob { target: Some(target(job_id, None)), ..RequeueJob::default() };
    call(client, request::Body::RequeueJob(requeue)).await;
}

/// Of the tasks 1 to 3.
async fn submit_array(client: &Client) -> u32 {
    let request::Body::Submit(mut array) = batch("a") else { unreachable!() };
    let ranges = vec![TaskRange { first: 1, last: 3, step: 1 }];
    array.spec.as_mut().unwrap().array = Some(ArraySpec { ranges, max_running: 0 });
    let reply::Body::Submitted(array) = call(client, request::Body::Submit(array)).await else { panic!("refused") };
    array.job_id
}

async fn until_queue_has(client: &Client, count: usize) {
    soon(async { while jobs(client).await.len() != count {} }).await;
}

async fn import(client: &Client, runs: Vec<ImportedRun>) {
    let import = Some(Import { runs, ..Import::default() });
    call(client, request::Body::Import(ImportPart { import, dry_run: false })).await;
}

/// Few ids, so that many runs are those of a requeued job, or have a reused id.
fn imported_run() -> impl Strategy<Value = ImportedRun> {
    let ids = (1..30u32, proptest::option::weighted(0.3, (1..30u32, 0..3u32)));
    let states = vec![JobState::Completed, JobState::Failed, JobState::NodeFail, JobState::Pending];
    let texts = (select(vec!["a", "b"]), select(vec!["n1", "n2", "n[1-2]", "other", ""]));
    (ids, select(vec![ALICE, BOB]), texts, select(states), 0..1_000u64, 0..12u32).prop_map(
        |((job_id, task), uid, (name, nodes), state, after_s, life_bits)| {
            let identity = Identity { uid, user_name: format!("u{uid}"), ..Identity::default() };
            let submit_s = FIRST_S + after_s;
            ImportedRun {
                job_id,
                array_job_id: task.map_or(0, |(array, _)| array),
                array_task: task.map(|(_, task)| task),
                spec: Some(JobSpec { name: name.to_owned(), identity, ..JobSpec::default() }),
                state: state.code(),
                submit_s,
                eligible_s: submit_s,
                start_s: submit_s + 1,
                end_s: submit_s + (2 << life_bits),
                resources: Some(ImportedResources { nodes: nodes.to_owned(), ..ImportedResources::default() }),
                ..ImportedRun::default()
            }
        },
    )
}

/// The options of one `sacct`.
#[derive(Debug)]
struct Options {
    jobs: Vec<u32>,
    users: Vec<u32>,
    names: Vec<&'static str>,
    nodes: Vec<&'static str>,
    states: Vec<&'static str>,
    period_s: (u64, u64),
    duplicates: bool,
}

impl Options {
    fn any() -> impl Strategy<Value = Self> {
        let rarely = |all: Vec<&'static str>| prop_oneof![2 => Just(Vec::new()), 1 => subsequence(all, 1..=2)];
        let jobs = prop_oneof![3 => Just(Vec::new()), 1 => proptest::collection::vec(1..30u32, 1..6)];
        let states = rarely(vec!["CD", "F", "NF", "CA", "RQ", "PD", "R"]);
        let period_s = prop_oneof![Just((0, 0)), (FIRST_S..FIRST_S + 900, FIRST_S + 900..FIRST_S + 3_000)];
        let lists = (rarely(vec!["a", "b", "c"]), rarely(vec!["n1", "n2", "n3"]), states);
        (jobs, subsequence(vec![ALICE, BOB], 0..=2), lists, period_s, any::<bool>()).prop_map(
            |(jobs, users, (names, nodes, states), period_s, duplicates)| Self {
                jobs,
                users,
                names,
                nodes,
                states,
                period_s,
                duplicates,
            },
        )
    }

    fn query(&self) -> RunQuery {
        let texts = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        RunQuery {
            jobs: self.jobs.iter().flat_map(|id| JobId::parse_list(&id.to_string()).unwrap()).collect(),
            users: self.users.clone(),
            names: texts(&self.names),
            filter: RunFilter {
                of_job: JobFilter { nodes: texts(&self.nodes).into_iter().collect(), ..JobFilter::default() },
                states: self.states.iter().map(|word| RunState::parse(word).unwrap()).collect(),
                ..RunFilter::default()
            },
            start_ms: self.period_s.0 * 1_000,
            end_ms: self.period_s.1 * 1_000,
            duplicates: self.duplicates,
            ..RunQuery::default()
        }
    }
}

#[tokio::test]
async fn pages_give_the_last_matching_runs_in_the_order_of_their_submission() {
    let controller = cluster_with("MinJobAge=1\nAccountingStorageType=accounting_storage/slurmdbd\n").await;
    let (root, alice) = (client(0, &controller), client(ALICE, &controller));
    let mut random = TestRunner::deterministic();
    let mut node = FakeNode::open(&controller, "n1").await.unwrap();
    submit(&alice, "a").await;
    node.obey(1 << 8, |order| matches!(order.body, Some(order::Body::EndAttempt(_)))).await;
    until_queue_has(&root, 0).await;
    drop(node);
    import(&root, proptest::collection::vec(imported_run(), 60).new_tree(&mut random).unwrap().current()).await;
    submit(&alice, "b").await;
    submit_array(&alice).await;
    until_queue_has(&root, 2).await;
    let mut listed = 0;
    for _ in 0..150 {
        let options = Options::any().new_tree(&mut random).unwrap().current();
        let query = options.query();
        let expected = expected_listing(&root, &query).await;
        assert_eq!(listing_of_0_6_0(&root, &query).await, expected, "{options:?}");
        assert_eq!(Listing::new(query, 7).finish(&root).await, expected, "{options:?}");
        listed += expected.len();
    }
    assert!(listed > 500, "the questions find only {listed} runs");
    controller.stop().await;
}

#[tokio::test]
async fn the_controller_sends_only_the_runs_that_meet_the_conditions() {
    let controller = cluster_with("MinJobAge=1\n").await;
    let (root, alice) = (client(0, &controller), client(ALICE, &controller));
    let mut node = FakeNode::open(&controller, "n2").await.unwrap();
    submit(&alice, "a").await;
    node.obey(1 << 8, |order| matches!(order.body, Some(order::Body::EndAttempt(_)))).await;
    until_queue_has(&root, 0).await;
    let cases = [("n2", "F", 1), ("n1", "F", 0), ("n2", "CD", 0), ("n2", "CG", 0)];
    for (node, state, sent) in cases {
        let (nodes, states) = (vec![node], vec![state]);
        let all =
            Options { jobs: vec![], users: vec![], names: vec![], nodes, states, period_s: (0, 0), duplicates: false };
        assert_eq!(Listing::new(all.query(), 0).read_page(&root).await, sent, "{node} {state}");
    }
    controller.stop().await;
}

#[tokio::test]
async fn a_job_that_leaves_the_queue_between_two_pages_is_listed_once() {
    let controller = cluster_with("MinJobAge=1\n").await;
    let root = client(0, &controller);
    for _ in 0..4 {
        submit(&root, "a").await;
    }
    let mut listing = Listing::new(RunQuery::default(), 2);
    assert_eq!(listing.read_page(&root).await, 2);
    for job_id in [1, 3] {
        cancel(&root, target(job_id, None)).await;
    }
    until_queue_has(&root, 2).await;
    assert_eq!(listing.finish(&root).await, ["1", "2", "3", "4"].map(|id| (id.to_owned(), 0)));
    controller.stop().await;
}

#[tokio::test]
async fn a_task_that_leaves_its_array_between_two_pages_is_listed_once() {
    let controller = cluster_with("").await;
    let root = client(0, &controller);
    let array = submit_array(&root).await;
    let mut listing = Listing::new(RunQuery::default(), 1);
    listing.read_page(&root).await;
    cancel(&root, target(array, Some(2))).await;
    assert_eq!(listing.finish(&root).await, [("1_[1-3]".to_owned(), 0)]);
    assert_eq!(Listing::new(RunQuery::default(), 1).finish(&root).await.len(), 2);
    controller.stop().await;
}

#[tokio::test]
async fn a_job_that_is_requeued_between_two_pages_has_each_run_once() {
    let controller = cluster_with("").await;
    let root = client(0, &controller);
    for job_id in 1..=2 {
        submit(&root, "a").await;
        cancel(&root, target(job_id, None)).await;
    }
    let cancelled = || RunFilter { states: vec![RunState::parse("CA").unwrap()], ..RunFilter::default() };
    let query = |duplicates| RunQuery { duplicates, filter: cancelled(), ..RunQuery::default() };
    let mut listings = [false, true].map(|duplicates| Listing::new(query(duplicates), 1));
    for listing in &mut listings {
        listing.read_page(&root).await;
    }
    for job_id in 1..=2 {
        requeue(&root, job_id).await;
        cancel(&root, target(job_id, None)).await;
    }
    let [newest, all] = listings;
    let runs = |runs: Vec<(String, u32)>| Vec::from_iter(runs.iter().map(|(id, restarts)| format!("{id}/{restarts}")));
    let mut all = runs(all.finish(&root).await);
    all.sort();
    assert_eq!(all, ["1/0", "1/1", "2/0", "2/1"]);
    assert_eq!(runs(newest.finish(&root).await), ["1/1", "2/1"]);
    controller.stop().await;
}

#[tokio::test]
async fn a_later_run_hides_an_earlier_one_only_if_it_is_listed() {
    let controller = cluster_with("").await;
    let root = client(0, &controller);
    submit(&root, "a").await;
    cancel(&root, target(1, None)).await;
    requeue(&root, 1).await;
    for (jobs, states, restarts) in [(vec![], vec![], 0), (vec![], vec!["CA"], 0), (vec![1], vec![], 1)] {
        let options =
            Options { jobs, users: vec![], names: vec![], nodes: vec![], states, period_s: (0, 0), duplicates: false };
        let expected = [("1".to_owned(), restarts)];
        assert_eq!(Listing::new(options.query(), 1).finish(&root).await, expected, "{options:?}");
        assert_eq!(listing_of_0_6_0(&root, &options.query()).await, expected, "{options:?}");
    }
    controller.stop().await;
}

#[tokio::test]
async fn another_controller_continues_the_listing_after_a_failover() {
    let mut three = Three::start().await;
    let leader = three.controllers.remove(three.leader().await);
    let root = client(0, &leader);
    for _ in 0..7 {
        submit(&root, "a").await;
    }
    let mut listing = Listing::new(RunQuery::default(), 5);
    listing.read_page(&root).await;
    leader.stop().await;
    assert_eq!(
        listing.finish(&client(0, &three.controllers[0])).await,
        Vec::from_iter((1..=7).map(|id| (id.to_string(), 0)))
    );
    three.stop().await;
}

#[tokio::test]
async fn a_long_listing_takes_one_request_of_the_users_budget() {
    let limit = "SlurmctldParameters=rl_enable,rl_bucket_size=3,rl_refill_rate=1,rl_refill_period=3600\n";
    let controller = cluster_with(limit).await;
    let (root, alice) = (client(0, &controller), client(ALICE, &controller));
    for _ in 0..10 {
        submit(&root, "a").await;
    }
    assert_eq!(Listing::new(RunQuery::default(), 1).finish(&alice).await.len(), 10);
    assert_eq!(submit(&alice, "b").await, 11);
    controller.stop().await;
}

#[test]
fn an_answer_without_pages_is_no_listing() {
    let answer = PackedJobs::read(JobList::default().encode_to_vec().into(), "test").unwrap();
    let question = first_page(ListHistory::default());
    assert_eq!(next_page(&question, &answer), Err(PageError::OlderController));
}
