//! Threads for one kind of call to the outside.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::{Semaphore, oneshot};

use super::hangs::RunningCall;

/// A call that has not returned after this time is listed as a hang, unless its lane has another time.
pub const HANGS_AFTER: Duration = Duration::from_secs(3);
/// Calls of one lane that run at once for one target. A path that hangs then leaves threads for the other paths.
const THREADS_PER_TARGET_MAX: usize = 4;

/// Threads for one kind of call. Each lane is a `static`, so the threads of a daemon that can hang have a fixed limit.
///
/// Calls for one target begin in the order in which they were made. So with one thread they never overlap.
#[derive(Debug)]
pub struct Lane {
    subject: &'static str,
    hangs_after: Duration,
    threads: Semaphore,
    targets: Mutex<BTreeMap<String, Arc<Semaphore>>>,
}

/// A call has given no result. If it has begun, it may still take effect.
#[derive(Debug, thiserror::Error)]
pub enum Unanswered {
    /// The deadline has passed.
    #[error("{target} has not answered within {} s", limit.as_secs_f32())]
    TimedOut {
        /// The path or host.
        target: String,
        /// The time that the call was given.
        limit: Duration,
    },
    /// The system has refused a thread.
    #[error("cannot start a thread for {target}: {why}")]
    NoThread {
        /// The path or host.
        target: String,
        /// The error of the system.
        why: io::Error,
    },
}

impl From<Unanswered> for io::Error {
    fn from(error: Unanswered) -> Self {
        let kind = match &error {
            Unanswered::TimedOut { .. } => io::ErrorKind::TimedOut,
            Unanswered::NoThread { why, .. } => why.kind(),
        };
        Self::new(kind, error)
    }
}

impl Lane {
    /// `subject` tells an operator what the calls are for. It is the key of the configuration, if there is one.
    pub const fn new(subject: &'static str, threads_max: usize) -> Self {
        Self {
            subject,
            hangs_after: HANGS_AFTER,
            threads: Semaphore::const_new(threads_max),
            targets: Mutex::new(BTreeMap::new()),
        }
    }

    /// Sets the time after which a call is listed as a hang, for calls that are long even when all is well.
    #[must_use]
    pub const fn hangs_after(mut self, time: Duration) -> Self {
        self.hangs_after = time;
        self
    }

    /// Runs `work` on a thread of its own, and waits for at most `limit`. That time includes the wait for a free thread.
    /// `target` is the path or host that `work` may wait for.
    ///
    /// Work that has not begun when its caller gives up never begins. A result that comes too late is dropped on the lane's
    /// thread. That thread ends with the call.
    ///
    /// # Errors
    /// See [`Unanswered`].
    ///
    /// # Panics
    /// If `work` panics.
    pub async fn call<T: Send + 'static>(
        &'static self,
        target: impl Display,
        limit: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Unanswered> {
        let (sender, result) = oneshot::channel();
        let work = move |running: RunningCall| {
            let result = work();
            drop(running);
            let _ = sender.send(result);
        };
        let target = target.to_string();
        let run = async {
            self.begin(&target, Box::new(work)).await?;
            Ok(result.await.expect("the work of a lane does not panic"))
        };
        match tokio::time::timeout(limit, run).await {
            Ok(Ok(result)) => Ok(result),
            Ok(Err(why)) => Err(Unanswered::NoThread { target, why }),
            Err(_) => Err(Unanswered::TimedOut { target, limit }),
        }
    }

    /// Like [`Lane::call`], for work that returns an error of the system.
    ///
    /// # Errors
    /// The error of `work`, or one of the kind `TimedOut` that names the target.
    pub async fn io<T: Send + 'static>(
        &'static self,
        target: impl Display,
        limit: Duration,
        work: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        self.call(target, limit, work).await?
    }

    /// Starts `work` when a thread is free. It is boxed, so that this is compiled once.
    async fn begin(&'static self, target: &str, work: Box<dyn FnOnce(RunningCall) + Send>) -> io::Result<()> {
        let of_target = self.threads_of(target).acquire_owned().await.expect("the semaphore is never closed");
        let of_lane = self.threads.acquire().await.expect("the semaphore is never closed");
        let running = RunningCall::begin(self.subject, target.to_owned(), self.hangs_after);
        let runtime = Handle::current();
        std::thread::Builder::new().name("outside".to_owned()).spawn(move || {
            // Children and sockets that `work` creates belong to the runtime of the caller.
            let _entered = runtime.enter();
            work(running);
            drop((of_target, of_lane));
        })?;
        Ok(())
    }

    fn threads_of(&self, target: &str) -> Arc<Semaphore> {
        let mut targets = self.targets.lock().unwrap_or_else(PoisonError::into_inner);
        // Each call that runs or waits holds a reference. Cleaning only at some sizes keeps a burst of targets cheap.
        if targets.len().is_power_of_two() {
            targets.retain(|_, threads| Arc::strong_count(threads) > 1);
        }
        let new = || Arc::new(Semaphore::new(THREADS_PER_TARGET_MAX));
        targets.entry(target.to_owned()).or_insert_with(new).clone()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::RwLock;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;
    use crate::outside::hangs;

    const SHORT: Duration = Duration::from_millis(20);
    const LONG: Duration = Duration::from_secs(60);

    fn targets_that_hang(subject: &str) -> Vec<String> {
        hangs().into_iter().filter(|hang| hang.subject == subject).map(|hang| hang.target).collect()
    }

    #[tokio::test]
    async fn a_call_that_hangs_is_given_up_and_listed_until_it_returns() {
        static LANE: Lane = Lane::new("one thread", 1).hangs_after(Duration::ZERO);
        let (heal, healed) = std::sync::mpsc::channel::<()>();
        let error = LANE.call("/share/nhc", SHORT, move || healed.recv()).await.unwrap_err();
        assert_eq!(error.to_string(), "/share/nhc has not answered within 0.02 s");
        assert_eq!(targets_that_hang("one thread"), ["/share/nhc"]);

        drop(heal);
        assert_eq!(LANE.call("/share/nhc", LONG, || 7).await.unwrap(), 7);
        assert!(targets_that_hang("one thread").is_empty());
    }

    #[tokio::test]
    #[allow(
        clippy::await_holding_lock,
        clippy::readonly_write_lock,
        reason = "the lock stands for a file server that hangs"
    )]
    async fn a_target_that_hangs_takes_few_threads_and_its_late_calls_never_begin() {
        static LANE: Lane = Lane::new("two targets", THREADS_PER_TARGET_MAX + 1);
        static SERVER: RwLock<()> = RwLock::new(());
        static BEGUN: AtomicUsize = AtomicUsize::new(0);
        let away = SERVER.write().unwrap();
        for _ in 0..3 * THREADS_PER_TARGET_MAX {
            let work = || {
                BEGUN.fetch_add(1, Ordering::SeqCst);
                drop(SERVER.read());
            };
            assert!(LANE.call("/hung", SHORT, work).await.is_err());
        }
        assert_eq!(LANE.call("/well", LONG, || 7).await.unwrap(), 7);

        drop(away);
        let _all = LANE.threads.acquire_many(THREADS_PER_TARGET_MAX as u32 + 1).await.unwrap();
        assert_eq!(BEGUN.load(Ordering::SeqCst), THREADS_PER_TARGET_MAX);
    }
}
