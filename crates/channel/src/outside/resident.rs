//! A thread that stays, for a part of a daemon that uses one file system all the time.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Semaphore, mpsc, oneshot};

use super::hangs::{RunningCall, hangs};
use super::lane::HANGS_AFTER;

/// Calls that wait for the thread. Further callers wait for a place, and leave nothing behind when they give up.
const CALLS_WAITING_MAX: usize = 256;
/// A thread for blocking calls ends after so much time without work.
const THREAD_IDLE: Duration = Duration::from_secs(300);

/// One thread with a runtime of its own. Its work may block, and then only the other work of this thread waits.
///
/// Unlike a [`Lane`](super::Lane), it starts no thread for a call. So it is cheap, keeps the order of its work, and goes on
/// while jobs use up the processes of the host. Work that has waited for some seconds is listed as a hang.
#[derive(Clone)]
pub struct Resident {
    subject: &'static str,
    target: Arc<str>,
    queue: mpsc::UnboundedSender<Message>,
    places: Arc<Semaphore>,
}

enum Message {
    Work(Box<dyn FnOnce() + Send>, RunningCall),
    /// The sender is dropped when the tasks have ended.
    Stop(oneshot::Sender<()>),
}

impl Resident {
    /// `subject` and `target` name a hang, as those of a lane do.
    ///
    /// # Errors
    /// The system refuses the thread or its runtime.
    pub fn start(subject: &'static str, target: &str) -> io::Result<Self> {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().thread_keep_alive(THREAD_IDLE).build()?;
        let (queue, messages) = mpsc::unbounded_channel();
        std::thread::Builder::new().name("resident".to_owned()).spawn(move || {
            let stopped = runtime.block_on(work_loop(messages));
            runtime.shutdown_background();
            drop(stopped);
        })?;
        Ok(Self { subject, target: target.into(), queue, places: Arc::new(Semaphore::new(CALLS_WAITING_MAX)) })
    }

    /// Runs `work` after all that was given before. The caller must limit how much it gives while the thread hangs.
    pub fn run(&self, work: impl FnOnce() + Send + 'static) {
        let running = RunningCall::begin(self.subject, self.target.to_string(), HANGS_AFTER);
        // Fails only after `stop`.
        let _ = self.queue.send(Message::Work(Box::new(work), running));
    }

    /// Starts a task on the thread, under the same rule as [`Resident::run`].
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.run(|| drop(crate::tasks::spawn(task)));
    }

    /// Runs `task` on the thread and returns its result. The task is cancelled if the caller gives up.
    ///
    /// # Errors
    /// The thread was stopped.
    pub async fn call<T: Send + 'static>(&self, task: impl Future<Output = T> + Send + 'static) -> io::Result<T> {
        let place = self.places.clone().acquire_owned().await.expect("the semaphore is never closed");
        let (mut sender, receiver) = oneshot::channel();
        self.spawn(async move {
            drop(place);
            tokio::select! {
                biased;
                () = sender.closed() => {}
                result = task => drop(sender.send(result)),
            }
        });
        receiver.await.map_err(|_| io::Error::other("the daemon is stopping"))
    }

    /// Whether work has waited for so long that it is listed as a hang.
    pub fn hangs(&self) -> bool {
        hangs().iter().any(|hang| hang.subject == self.subject && hang.target == *self.target)
    }

    /// Finishes the work of [`Resident::run`], and ends each task where it awaits something.
    pub async fn stop(&self) {
        let (stopped, has_stopped) = oneshot::channel();
        let _ = self.queue.send(Message::Stop(stopped));
        let _ = has_stopped.await;
    }
}

async fn work_loop(mut messages: mpsc::UnboundedReceiver<Message>) -> Option<oneshot::Sender<()>> {
    loop {
        match messages.recv().await? {
            Message::Work(work, _running) => work(),
            Message::Stop(stopped) => return Some(stopped),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    #[tokio::test]
    async fn work_waits_in_its_order_behind_a_hang_and_a_call_that_was_given_up_never_begins() {
        let resident = Resident::start("in order", "/spool").unwrap();
        let done = Arc::new(Mutex::new(Vec::new()));
        let note = |name: &'static str| {
            let done = done.clone();
            move || done.lock().unwrap().push(name)
        };
        let (heal, healed) = std::sync::mpsc::channel::<()>();
        resident.run(move || _ = healed.recv());
        resident.run(note("first"));
        let given_up = note("given up");
        let call = resident.call(async move { given_up() });
        assert!(tokio::time::timeout(Duration::from_millis(20), call).await.is_err());
        resident.run(note("second"));
        assert!(done.lock().unwrap().is_empty());

        drop(heal);
        assert_eq!(resident.call(async { 7 }).await.unwrap(), 7);
        assert_eq!(*done.lock().unwrap(), ["first", "second"]);
    }

    #[tokio::test]
    async fn a_stop_ends_the_tasks_and_later_calls_fail() {
        let resident = Resident::start("stopped", "/spool").unwrap();
        let (lives, mut has_ended) = oneshot::channel::<()>();
        resident.spawn(async move {
            let _lives = lives;
            std::future::pending::<()>().await;
        });
        resident.stop().await;
        assert_eq!(has_ended.try_recv(), Err(oneshot::error::TryRecvError::Closed));
        assert!(resident.call(async {}).await.is_err());
    }
}
