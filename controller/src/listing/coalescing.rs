//! Request coalescing: identical listings share one build and one round to the quorum.
//!
//! ```text
//! same query ─┐   waits for the       closes: later     reads the commit     reuses the last answer if nothing
//! same query ─┼─► build before it, ─► queries start ─►  index from the   ─►  was committed since, else builds;
//! same query ─┘   and a pause         the next one      quorum               all that joined get the answer
//! ```
//!
//! A reader must see everything that was committed before its request. That holds because a request joins a build only before the
//! build reads the commit index. One build of a query runs at a time. If several clients wanted it, a pause of several times the
//! build time follows, so that clients that poll in large numbers use a small part of one processor.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_channel::Holder;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::encoder::EncodedListing;
use crate::request::{Refusal, Visibility};
use crate::services::limits::{Place, Places};
use crate::services::{Counters, add_one};

/// How long an answer is reused while nothing is committed.
const KEPT: Duration = Duration::from_millis(250);
/// The pause between two builds is so many times the duration of the first one …
const PAUSE_TIMES: u32 = 9;
/// … and at most this long.
const PAUSE_MAX: Duration = KEPT;

/// Requests with an equal key share one answer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ListingKey {
    /// The encoded query.
    pub(crate) query: Vec<u8>,
    /// Of this replica's own state, without asking the quorum.
    pub(crate) own: bool,
    pub(crate) visibility: Visibility,
    /// Version of the configuration that `visibility` follows from.
    pub(crate) config: u64,
    /// Administrators share only with each other, because their answers may use the memory reserve.
    pub(crate) admin: bool,
}

/// `None`: the configuration changed during the build, so the request starts again.
type Answer = Result<Option<EncodedListing>, Refusal>;

#[derive(Clone, Debug)]
enum Stage {
    /// Waits for the build before it. Further requests may join.
    Open,
    /// Further requests start another build.
    Closed,
    Done(Finished),
}

/// A finished build.
#[derive(Clone, Debug)]
struct Finished {
    answer: Answer,
    /// The log index of the state that was read.
    index: u64,
    /// When it was read.
    at: Instant,
    /// The next build of this query does not start before.
    next_after: Instant,
}

impl Finished {
    fn refused(why: Refusal) -> Self {
        let now = Instant::now();
        Self { answer: Err(why), index: 0, at: now, next_after: now }
    }

    /// Whether a new build would give the same answer: nothing was committed since, and little time has passed.
    fn is_current(&self, commit_index: u64) -> bool {
        matches!(self.answer, Ok(Some(_))) && self.index >= commit_index && self.at.elapsed() <= KEPT
    }
}

/// A build that others can wait for.
#[derive(Debug)]
struct Build {
    /// For the requests. When they have all gone, the build ends.
    stages: watch::Sender<Stage>,
    /// For the next build of the same query, which needs only its end.
    end: watch::Sender<Stage>,
}

/// See the module.
#[derive(Debug)]
pub(crate) struct ListingCoalescer {
    counters: Arc<Counters>,
    builds: Mutex<BTreeMap<ListingKey, Arc<Build>>>,
    places: Places,
}

impl ListingCoalescer {
    pub(crate) fn new(counters: Arc<Counters>) -> Arc<Self> {
        Arc::new(Self { counters, builds: Mutex::default(), places: Places::default() })
    }

    /// Joins an open build of `key`, or starts one on `runtime`. A build uses a place of `holder`, who started it.
    pub(crate) async fn answer(
        self: &Arc<Self>,
        runtime: &Handle,
        holder: Holder,
        key: ListingKey,
        source: impl ListingSource,
    ) -> Answer {
        let mut stages = {
            let mut builds = self.builds();
            let last = builds.get(&key);
            match last.filter(|build| matches!(*build.stages.borrow(), Stage::Open)) {
                Some(build) => {
                    add_one(&self.counters.listings_shared);
                    build.stages.subscribe()
                }
                None => {
                    let before = last.map(|build| build.end.subscribe());
                    let (stages, end) = (watch::Sender::new(Stage::Open), watch::Sender::new(Stage::Open));
                    let build = Arc::new(Build { stages, end });
                    let stages = build.stages.subscribe();
                    builds.insert(key.clone(), build.clone());
                    let running = RunningBuild { listings: self.clone(), holder, key, build };
                    runtime.spawn(running.run(before, source));
                    stages
                }
            }
        };
        finished(&mut stages).await.map_or_else(|| Err(Refusal::any_controller()), |finished| finished.answer)
    }

    /// Waits for the place of a listing, or of something else that takes as long.
    pub(crate) async fn place(&self, holder: Holder) -> Result<Place<'_>, Refusal> {
        self.places.take(holder).await.ok_or_else(|| {
            add_one(&self.counters.refused_busy);
            Refusal::busy("too many listings of yours, or of all users, wait already")
        })
    }

    /// Builds in progress.
    pub(crate) fn in_progress(&self) -> usize {
        self.places.taken()
    }

    fn builds(&self) -> MutexGuard<'_, BTreeMap<ListingKey, Arc<Build>>> {
        self.builds.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// `None`: this controller stops.
async fn finished(stages: &mut watch::Receiver<Stage>) -> Option<Finished> {
    match stages.wait_for(|stage| matches!(stage, Stage::Done(_))).await.as_deref() {
        Ok(Stage::Done(finished)) => Some(finished.clone()),
        _ => None,
    }
}

/// Builds the answer to one query.
pub(crate) trait ListingSource: Send + 'static {
    /// Waits until this replica has applied everything that was committed before this call. Returns that index.
    fn commit_index(&self) -> impl Future<Output = Result<u64, Refusal>> + Send;
    /// The index that this replica has applied.
    fn applied_index(&self) -> u64;
    /// Whether the same query may come again in a moment.
    fn is_worth_keeping(&self) -> bool;
    fn build(self) -> impl Future<Output = Answer> + Send;
}

/// A build that is listed in [`ListingCoalescer::builds`] until this is dropped.
struct RunningBuild {
    listings: Arc<ListingCoalescer>,
    holder: Holder,
    key: ListingKey,
    build: Arc<Build>,
}

impl RunningBuild {
    async fn run(self, before: Option<watch::Receiver<Stage>>, source: impl ListingSource) {
        let before = match before {
            Some(mut stages) => finished(&mut stages).await,
            None => None,
        };
        if let Some(before) = &before {
            sleep_until(before.next_after).await;
        }
        let is_kept = source.is_worth_keeping();
        let finished = match self.close() {
            true => self.answer(before, source).await,
            false => Finished::refused(Refusal::any_controller()),
        };
        let reused_until = finished.at + KEPT;
        self.build.end.send_replace(Stage::Done(finished.clone()));
        self.build.stages.send_replace(Stage::Done(finished));
        if is_kept {
            sleep_until(reused_until).await;
        }
    }

    /// No request can join from now on. Returns whether any request still waits.
    fn close(&self) -> bool {
        let _builds = self.listings.builds();
        self.build.stages.send_replace(Stage::Closed);
        self.build.stages.receiver_count() > 0
    }

    async fn answer(&self, before: Option<Finished>, source: impl ListingSource) -> Finished {
        let commit_index = match source.commit_index().await {
            Ok(index) => index,
            Err(why) => return Finished::refused(why),
        };
        if let Some(before) = before.filter(|before| before.is_current(commit_index)) {
            add_one(&self.listings.counters.listings_shared);
            return before;
        }
        let place = tokio::select! {
            biased;
            place = self.listings.place(self.holder) => place,
            // All clients have disconnected: their place in the queue is free for others.
            () = self.build.stages.closed() => Err(Refusal::any_controller()),
        };
        let _place = match place {
            Ok(place) => place,
            Err(why) => return Finished::refused(why),
        };
        add_one(&self.listings.counters.listings_built);
        let (index, at) = (source.applied_index(), Instant::now());
        let answer = tokio::select! {
            biased;
            () = self.build.stages.closed() => return Finished::refused(Refusal::any_controller()),
            answer = source.build() => answer,
        };
        let waiting = self.build.stages.receiver_count() + self.build.end.receiver_count();
        let times = if waiting > 1 { PAUSE_TIMES } else { 0 };
        let next_after = Instant::now() + (at.elapsed() * times).min(PAUSE_MAX);
        Finished { answer, index, at, next_after }
    }
}

impl Drop for RunningBuild {
    fn drop(&mut self) {
        let mut builds = self.listings.builds();
        if builds.get(&self.key).is_some_and(|build| Arc::ptr_eq(build, &self.build)) {
            builds.remove(&self.key);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use futures::future::join_all;
    use muster_proto::wire::{JobInfo, JobList, reply};

    use super::super::encoder::encode;
    use super::*;
    use crate::services::limits::AnswerMemory;

    /// Duration of one build.
    const BUILD: Duration = Duration::from_millis(20);
    /// Duration of one round to the quorum.
    const ROUND: Duration = Duration::from_millis(1);

    /// A state that is nothing but its index.
    #[derive(Clone, Default)]
    struct State {
        committed: Arc<AtomicU64>,
        rounds: Arc<AtomicU64>,
        unreachable: bool,
    }

    impl ListingSource for State {
        async fn commit_index(&self) -> Result<u64, Refusal> {
            self.rounds.fetch_add(1, Ordering::SeqCst);
            tokio::time::sleep(ROUND).await;
            if self.unreachable { Err(Refusal::any_controller()) } else { Ok(self.applied_index()) }
        }

        fn applied_index(&self) -> u64 {
            self.committed.load(Ordering::SeqCst)
        }

        fn is_worth_keeping(&self) -> bool {
            true
        }

        /// As many rows as entries were committed when the build started.
        async fn build(self) -> Answer {
            let memory = AnswerMemory::default().begin(false);
            let list = reply::Body::Jobs(JobList::default());
            let mut answer = encode(memory, std::iter::empty::<JobInfo>(), list).await?;
            answer.rows = usize::try_from(self.applied_index()).expect("small");
            tokio::time::sleep(BUILD).await;
            Ok(Some(answer))
        }
    }

    fn key() -> ListingKey {
        ListingKey { query: Vec::new(), own: false, visibility: Visibility::All, config: 1, admin: false }
    }

    struct Site {
        listings: Arc<ListingCoalescer>,
        counters: Arc<Counters>,
        state: State,
    }

    impl Site {
        fn new(state: State) -> Self {
            let counters = Arc::new(Counters::default());
            Self { listings: ListingCoalescer::new(counters.clone()), counters, state }
        }

        /// Sends a request after `ms`. Returns the number of rows, and how long the answer took.
        async fn ask(&self, ms: u64) -> (Option<usize>, Duration) {
            let begun = Instant::now();
            tokio::time::sleep(Duration::from_millis(ms)).await;
            let answer = self.listings.answer(&Handle::current(), Holder::User(1), key(), self.state.clone()).await;
            (answer.ok().flatten().map(|encoded| encoded.rows), begun.elapsed())
        }

        fn built(&self) -> u64 {
            self.counters.listings_built.load(Ordering::Relaxed)
        }
    }

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_after_a_build_has_started_sees_what_was_committed_since() {
        let site = Site::new(State::default());
        let commit = async {
            tokio::time::sleep(ms(5)).await;
            site.state.committed.fetch_add(1, Ordering::SeqCst);
        };
        let requests = join_all([site.ask(0), site.ask(6), site.ask(7)]);
        let (answers, ()) = futures::join!(requests, commit);
        let rows: Vec<_> = answers.iter().map(|answer| answer.0).collect();
        assert_eq!(rows, [Some(0), Some(1), Some(1)]);
        assert_eq!((site.built(), site.state.rounds.load(Ordering::SeqCst)), (2, 2), "two late requests share a round");
    }

    #[tokio::test(start_paused = true)]
    async fn a_single_client_never_waits_for_a_pause() {
        let site = Site::new(State::default());
        site.ask(0).await;
        site.state.committed.fetch_add(1, Ordering::SeqCst);
        assert_eq!(site.ask(0).await, (Some(1), ROUND + BUILD));
    }

    #[tokio::test(start_paused = true)]
    async fn a_shared_build_is_followed_by_a_pause_of_several_times_its_duration() {
        let site = Site::new(State::default());
        let (_, first) = join_all([site.ask(0), site.ask(0)]).await[0];
        assert_eq!(first, ROUND + BUILD);
        site.state.committed.fetch_add(1, Ordering::SeqCst);
        let (rows, second) = site.ask(0).await;
        assert_eq!((rows, second), (Some(1), BUILD * PAUSE_TIMES + ROUND + BUILD));
        tokio::time::sleep(KEPT * 2).await;
        assert_eq!(site.ask(0).await.1, ROUND + BUILD, "a request after the pause does not wait");
    }

    #[tokio::test(start_paused = true)]
    async fn an_answer_is_reused_while_nothing_is_committed() {
        let site = Site::new(State::default());
        site.ask(0).await;
        site.ask(0).await;
        assert_eq!(site.built(), 1);
        tokio::time::sleep(KEPT * 2).await;
        site.ask(0).await;
        assert_eq!(site.built(), 2);
        assert_eq!(site.state.rounds.load(Ordering::SeqCst), 3, "each build asked the quorum for the commit index");
    }

    #[tokio::test(start_paused = true)]
    async fn a_refusal_reaches_all_requests_that_share_it_and_is_not_reused() {
        let mut site = Site::new(State { unreachable: true, ..State::default() });
        let answers = join_all([site.ask(0), site.ask(0), site.ask(0)]).await;
        assert!(answers.iter().all(|(rows, took)| rows.is_none() && *took == ROUND), "{answers:?}");
        site.state.unreachable = false;
        assert_eq!(site.ask(0).await, (Some(0), ROUND + BUILD));
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_is_built_for_cancelled_requests_and_nothing_stays_behind() {
        let site = Site::new(State::default());
        join_all([site.ask(0), site.ask(0)]).await;
        site.state.committed.fetch_add(1, Ordering::SeqCst);
        assert!(tokio::time::timeout(ms(10), site.ask(0)).await.is_err(), "it pauses");
        tokio::time::sleep(KEPT * 3).await;
        assert_eq!(site.built(), 1);
        assert!(site.listings.builds().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_build_ends_when_its_clients_have_gone_although_the_next_one_waits() {
        let site = Site::new(State::default());
        let gone = tokio::time::timeout(ms(10), site.ask(0));
        let (gone, (rows, took)) = futures::join!(gone, site.ask(5));
        assert!(gone.is_err() && rows.is_some());
        assert_eq!(took, ms(10) + ROUND + BUILD);
    }

    #[tokio::test(start_paused = true)]
    async fn a_cancelled_request_does_not_wait_for_a_place() {
        let site = Site::new(State::default());
        let _busy = [site.listings.place(Holder::User(1)).await, site.listings.place(Holder::User(1)).await];
        assert!(tokio::time::timeout(ms(10), site.ask(0)).await.is_err(), "both places of the user are taken");
        tokio::time::sleep(KEPT * 2).await;
        assert!(site.listings.builds().is_empty());
    }
}
