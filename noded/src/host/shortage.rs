//! Temporary shortage of processes, memory, descriptors or disk space. A job may have caused it, so it is no reason to
//! drain the node for good: what has to be started is retried, and the health check reports the shortage while it
//! lasts.

use std::fs::File;
use std::io;
use std::thread;
use std::time::{Duration, Instant};

use muster_channel::outside::{Lane, Unanswered};
use nix::errno::Errno;
use tracing::warn;

/// How long the start of a step waits. After that the step counts as not started, and a batch job runs elsewhere.
pub(crate) const START_WAIT_MAX: Duration = Duration::from_secs(60);
/// How long a task waits to execute its program. A shortage may also come from the limits of its user.
pub(crate) const EXEC_WAIT_MAX: Duration = Duration::from_secs(10);
/// Pause between two tries, doubled each time. Other processes may end during that time.
const PAUSE_FIRST: Duration = Duration::from_millis(10);
const PAUSE_LONGEST: Duration = Duration::from_secs(1);

/// Repeats `work` while it fails because of a shortage, for up to `limit`.
pub(crate) async fn retry<T>(limit: Duration, mut work: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    retry_async(limit, move || std::future::ready(work())).await
}

/// The same for work that runs in a lane, which needs a thread.
pub(crate) async fn retry_async<T, F>(limit: Duration, mut work: impl FnMut() -> F) -> io::Result<T>
where
    F: Future<Output = io::Result<T>>,
{
    let mut pauses = Pauses::new(limit);
    loop {
        match (work().await, pauses.next()) {
            (Err(e), Some(pause)) if is_shortage(&e) => {
                if pause == PAUSE_FIRST {
                    warn!("cannot start a program now ({e}): retrying");
                }
                tokio::time::sleep(pause).await;
            }
            (done, _) => return done,
        }
    }
}

/// Calls `work` in `lane`. `limit` includes the wait until the system has a thread for it.
pub(crate) async fn call<T: Send + 'static>(
    lane: &'static Lane,
    target: &str,
    limit: Duration,
    work: impl FnOnce() -> T + Clone + Send + 'static,
) -> io::Result<T> {
    let began = Instant::now();
    let once = move || {
        let work = work.clone();
        lane.io(target, limit.saturating_sub(began.elapsed()), move || Ok(work()))
    };
    retry_async(limit, once).await
}

/// Like [`retry`], for a process that has nothing else to do.
///
/// Blocks: it sleeps between the tries.
pub(crate) fn retry_blocking<T>(limit: Duration, mut work: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    let mut pauses = Pauses::new(limit);
    loop {
        match (work(), pauses.next()) {
            (Err(e), Some(pause)) if is_shortage(&e) => thread::sleep(pause),
            (done, _) => return done,
        }
    }
}

/// Whether the same call may succeed later.
pub(crate) fn is_shortage(e: &io::Error) -> bool {
    let cause = match e.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(Unanswered::NoThread { why, .. }) => why,
        _ => e,
    };
    let errno = cause.raw_os_error().map(Errno::from_raw);
    let (processes, files) = ([Errno::EAGAIN, Errno::ENOMEM], [Errno::EMFILE, Errno::ENFILE]);
    errno.is_some_and(|errno| [processes, files, [Errno::ENOSPC, Errno::EDQUOT]].as_flattened().contains(&errno))
}

/// Tries whether a process could be started now. A thread takes the same room in the kernel's tables.
pub(crate) fn check() -> io::Result<()> {
    let thread = thread::Builder::new().stack_size(64 * 1024).spawn(|| ())?;
    let _ = thread.join();
    // May wait: this device of the kernel always answers.
    File::open("/dev/null").map(drop)
}

/// The pauses of one series of tries.
struct Pauses {
    began: Instant,
    limit: Duration,
    next: Duration,
}

impl Pauses {
    fn new(limit: Duration) -> Self {
        Self { began: Instant::now(), limit, next: PAUSE_FIRST }
    }

    /// `None` once the limit has passed.
    fn next(&mut self) -> Option<Duration> {
        let pause = self.next;
        self.next = (pause * 2).min(PAUSE_LONGEST);
        (self.began.elapsed() < self.limit).then_some(pause)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failing<T>(errno: Errno) -> io::Result<T> {
        Err(errno.into())
    }

    #[tokio::test]
    async fn only_a_shortage_is_retried() {
        let answers = || vec![Ok(7), failing(Errno::EMFILE), failing(Errno::EAGAIN)];
        let (mut one, mut other) = (answers(), answers());
        assert_eq!(retry(Duration::MAX, || one.pop().unwrap()).await.unwrap(), 7);
        assert_eq!(retry_blocking(Duration::MAX, || other.pop().unwrap()).unwrap(), 7);
        let missing = retry(Duration::MAX, || failing::<()>(Errno::ENOENT)).await;
        assert_eq!(missing.unwrap_err().kind(), io::ErrorKind::NotFound);
        let lasting = retry(Duration::ZERO, || failing::<()>(Errno::EAGAIN)).await;
        assert_eq!(lasting.unwrap_err().raw_os_error(), Some(Errno::EAGAIN as i32));
    }

    #[test]
    fn a_lane_without_a_thread_is_a_shortage() {
        let no_thread = Unanswered::NoThread { target: "/prolog".into(), why: Errno::EAGAIN.into() };
        assert!(is_shortage(&no_thread.into()));
    }

    #[test]
    fn this_host_can_start_processes() {
        check().unwrap();
    }
}
