//! A cache for one kind of name service look-up. A look-up continues after its request has timed out, and its result is cached.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, timeout, timeout_at};

use super::user::UsersError;

/// Longest wait for a thread, and for a look-up that a request cannot do without.
pub(super) const LOOKUP: Duration = Duration::from_secs(5);
/// How long an answer is used without asking again. A look-up that has hung for so long is started again.
pub(super) const FRESH: Duration = Duration::from_secs(60);
/// The same for the answer that there is no such user or group.
const FRESH_ABSENCE: Duration = Duration::from_secs(5);
/// How long [`Lookups::last_answer`] has an answer.
const KEPT: Duration = Duration::from_secs(3600);
/// Answers of one kind in the cache.
const CACHED_MAX: usize = 32_768;

/// `None`: there is no such user or group.
pub(super) type Answer<V> = Result<Option<V>, UsersError>;

/// See the module.
#[derive(Debug)]
pub(super) struct Lookups<K, V> {
    entries: Arc<Mutex<BTreeMap<K, Entry<V>>>>,
    look_up: fn(&K) -> io::Result<Option<V>>,
}

#[derive(Debug)]
struct Entry<V> {
    /// The last answer, and when it came. A failure is not an answer.
    known: Option<(Instant, Option<V>)>,
    running: Option<Lookup<V>>,
}

/// A look-up in progress.
#[derive(Clone, Debug)]
struct Lookup<V> {
    began: Instant,
    answer: watch::Receiver<Option<Answer<V>>>,
}

/// Threads for look-ups. A hanging directory must not use up the threads of everything else.
#[derive(Clone, Debug)]
pub(super) struct Threads(Arc<Semaphore>);

impl<K: Clone + Debug + Ord + Send + 'static, V: Clone + Send + Sync + 'static> Lookups<K, V> {
    pub(super) fn new(look_up: fn(&K) -> io::Result<Option<V>>) -> Self {
        Self { entries: Arc::default(), look_up }
    }

    /// A fresh answer. Otherwise waits for the look-up, which all requests for this key share. `deadline` gets the time
    /// when it began.
    pub(super) async fn find(&self, key: &K, threads: &Threads, deadline: impl Fn(Instant) -> Instant) -> Answer<V> {
        let mut lookup = {
            let mut entries = lock(&self.entries);
            let entry = entries.get(key);
            if let Some(answer) = entry.and_then(Entry::fresh) {
                return Ok(answer.clone());
            }
            let running = entry.and_then(|entry| entry.running.clone()).filter(|it| it.began.elapsed() < FRESH);
            running.unwrap_or_else(|| self.start(&mut entries, key, threads))
        };
        let answer = timeout_at(deadline(lookup.began), lookup.answer.wait_for(Option::is_some)).await;
        answer.ok().and_then(|answer| answer.ok()?.clone()).unwrap_or_else(|| Err(too_slow()))
    }

    /// The last answer, also if it is no longer fresh.
    pub(super) fn last_answer(&self, key: &K) -> Option<Option<V>> {
        let entries = lock(&self.entries);
        entries.get(key)?.known.as_ref().filter(|(at, _)| at.elapsed() < KEPT).map(|(_, answer)| answer.clone())
    }

    /// The next [`Lookups::find`] asks again.
    pub(super) fn forget(&self, key: &K) {
        if let Some(entry) = lock(&self.entries).get_mut(key) {
            entry.known = None;
        }
    }

    /// The next [`Lookups::find`] asks again if the last answer was that there is nothing.
    pub(super) fn forget_absence(&self, key: &K) {
        if let Some(entry) = lock(&self.entries).get_mut(key) {
            entry.known.take_if(|(_, answer)| answer.is_none());
        }
    }

    fn start(&self, entries: &mut BTreeMap<K, Entry<V>>, key: &K, threads: &Threads) -> Lookup<V> {
        let (sender, answer) = watch::channel(None);
        let lookup = Lookup { began: Instant::now(), answer };
        if entries.len() >= CACHED_MAX {
            entries.retain(|_, entry| entry.running.is_some() || entry.fresh().is_some());
        }
        if entries.len() < CACHED_MAX || entries.contains_key(key) {
            entries.entry(key.clone()).or_insert(Entry { known: None, running: None }).running = Some(lookup.clone());
        }
        let (entries, threads, look_up) = (self.entries.clone(), threads.clone(), self.look_up);
        let (key, asked, began) = (key.clone(), key.clone(), lookup.began);
        muster_channel::spawn(async move {
            let answer = threads.run(move || look_up(&asked)).await;
            if answer.is_ok() && began.elapsed() > LOOKUP {
                tracing::warn!(?key, seconds = began.elapsed().as_secs(), "the name service is slow");
            }
            if let Some(entry) = lock(&entries).get_mut(&key) {
                entry.end(began, &answer);
            }
            sender.send_replace(Some(answer));
        });
        lookup
    }
}

impl<V: Clone> Entry<V> {
    fn fresh(&self) -> Option<&Option<V>> {
        let (at, answer) = self.known.as_ref()?;
        (at.elapsed() < if answer.is_some() { FRESH } else { FRESH_ABSENCE }).then_some(answer)
    }

    fn end(&mut self, began: Instant, answer: &Answer<V>) {
        self.running.take_if(|running| running.began == began);
        if let Ok(answer) = answer {
            self.known = Some((Instant::now(), answer.clone()));
        }
    }
}

impl Threads {
    pub(super) fn new(count: usize) -> Self {
        Self(Arc::new(Semaphore::new(count)))
    }

    /// A question that hangs keeps its thread, also if the caller has given up.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        question: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> Result<T, UsersError> {
        let place = timeout(LOOKUP, self.0.clone().acquire_owned()).await.map_err(|_| too_slow())?;
        let work = move || {
            let _place = place;
            question()
        };
        // May wait: on a thread of the blocking pool, and the look-ups in progress are limited.
        let answer = tokio::task::spawn_blocking(work).await.unwrap_or_else(|why| Err(why.into()));
        answer.map_err(|why| UsersError::Unavailable(why.to_string()))
    }
}

pub(super) fn too_slow() -> UsersError {
    UsersError::Unavailable("it is too slow".to_owned())
}

fn lock<T>(entries: &Mutex<T>) -> MutexGuard<'_, T> {
    entries.lock().expect("no holder of this lock panics")
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    fn patient(began: Instant) -> Instant {
        began + FRESH
    }

    #[tokio::test]
    async fn requests_share_one_look_up_and_get_its_answer_after_the_first_has_given_up() {
        static ASKED: AtomicU32 = AtomicU32::new(0);
        static GATE: Barrier = Barrier::new(2);
        let lookups = Lookups::new(|_: &u32| {
            let count = ASKED.fetch_add(1, Ordering::Relaxed);
            if count == 0 {
                GATE.wait();
            }
            Ok(Some(count))
        });
        let threads = Threads::new(4);
        assert_eq!(lookups.find(&7, &threads, |began| began).await, Err(too_slow()));
        tokio::task::spawn_blocking(|| GATE.wait());
        let answers = futures::future::join_all((0..8).map(|_| lookups.find(&7, &threads, patient))).await;
        assert_eq!(answers, vec![Ok(Some(0)); 8]);
        assert_eq!(lookups.find(&7, &threads, |began| began).await, Ok(Some(0)));
    }

    #[tokio::test]
    async fn a_failure_is_not_cached() {
        static ASKED: AtomicU32 = AtomicU32::new(0);
        let lookups = Lookups::new(|_: &u32| match ASKED.fetch_add(1, Ordering::Relaxed) {
            0 => Err(io::Error::other("down")),
            count => Ok(Some(count)),
        });
        let threads = Threads::new(1);
        assert_eq!(lookups.find(&7, &threads, patient).await, Err(UsersError::Unavailable("down".into())));
        assert_eq!(lookups.last_answer(&7), None);
        assert_eq!(lookups.find(&7, &threads, patient).await, Ok(Some(1)));
    }
}
