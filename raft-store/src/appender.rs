//! The only writer of the log. It writes all waiting operations together, syncs once, and then calls their callbacks.
//!
//! ```text
//! append, vote, truncate, purge ─► queue ─► write ─► sync ─► callbacks ─► watermark, now and then
//! ```
//!
//! The watermark includes votes, truncations and purges before they are acknowledged. After a clean stop it is exact.
//! It includes new entries within [`WATERMARK_LAG`], because a second sync for each commit would delay the next commit.
//! The cost: if a disk loses entries that it had synced just before a crash, the next start does not notice. Disks that
//! sync correctly are not affected. RocksDB blocks, so this writer has a thread of its own. The simulation's disk only
//! needs a task.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout_at};

use crate::durations::Durations;
use crate::encoding::{Position, VoteRecord};
use crate::fault::Fault;
use crate::stall::Stall;
use crate::store::{LogFiles, LogOp, Watermark, failure};

/// Writes in the queue. If it is full, `append` waits.
const QUEUE_WRITES_MAX: usize = 1_024;
/// Operations that are written together.
const GROUP_OPS_MAX: usize = 8_192;

/// Longest time between the acknowledgement of an entry and the watermark that includes it.
pub(crate) const WATERMARK_LAG: Duration = Duration::from_millis(100);

/// Called when the write is durable, or has failed.
pub(crate) type Callback = Box<dyn FnOnce(io::Result<()>) + Send>;

/// One write of the log.
pub(crate) struct Work {
    pub(crate) ops: Vec<LogOp>,
    pub(crate) effect: Effect,
    pub(crate) done: Callback,
}

/// How a write changes the watermark.
pub(crate) enum Effect {
    /// The log now ends here.
    Append(Position),
    /// The log now ends here, earlier than before.
    Truncate(Option<Position>),
    /// Entries up to here are gone. The log does not end before this position.
    Purge(Position),
    /// This replica voted.
    Vote(VoteRecord),
    /// The watermark stays the same.
    Fact,
    /// The last write: the writer ends after it.
    Stop,
}

/// The queue of the writer. Clones share it.
#[derive(Clone)]
pub(crate) struct Appender {
    queue: mpsc::Sender<Work>,
    durable: watch::Receiver<Option<Position>>,
    times: Arc<Durations>,
    stall: Stall,
}

impl Appender {
    /// Starts the writer of `files`. `mark` is the present watermark.
    pub(crate) fn start(
        files: Arc<dyn LogFiles>,
        mark: Watermark,
        fault: Fault,
        own_thread: bool,
    ) -> io::Result<Appender> {
        let (queue, works) = mpsc::channel(QUEUE_WRITES_MAX);
        let (durable_sender, durable) = watch::channel(mark.last);
        let times = Arc::new(Durations::default());
        let stall = Stall::default();
        let writer = Writer {
            files,
            mark,
            mark_due: None,
            fault,
            durable: durable_sender,
            times: times.clone(),
            stall: stall.clone(),
        };
        if own_thread {
            // This runtime only needs a clock, for the watermark. Writes block the thread.
            let clock = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
            std::thread::Builder::new().name("raft-log".into()).spawn(move || clock.block_on(writer.run(works)))?;
        } else {
            tokio::spawn(writer.run(works));
        }
        Ok(Appender { queue, durable, times, stall })
    }

    /// Queues a write. Its callback is called in any case.
    pub(crate) async fn submit(&self, work: Work) {
        if let Err(mpsc::error::SendError(work)) = self.queue.send(work).await {
            (work.done)(Err(failure("the log is closed")));
        }
    }

    /// Queues a write and waits until it is durable.
    pub(crate) async fn write(&self, ops: Vec<LogOp>, effect: Effect) -> io::Result<()> {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        let done = Box::new(move |result| drop(sender.send(result)));
        self.submit(Work { ops, effect, done }).await;
        receiver.await.unwrap_or_else(|_| Err(failure("the log is closed")))
    }

    /// The last durable entry.
    pub(crate) fn durable(&self) -> watch::Receiver<Option<Position>> {
        self.durable.clone()
    }

    /// The write that is in progress.
    pub(crate) fn stall(&self) -> &Stall {
        &self.stall
    }

    /// The durations of syncs.
    pub(crate) fn times(&self) -> &Durations {
        &self.times
    }
}

struct Writer {
    files: Arc<dyn LogFiles>,
    mark: Watermark,
    /// When the watermark must be raised. `None`: it is exact.
    mark_due: Option<Instant>,
    fault: Fault,
    durable: watch::Sender<Option<Position>>,
    times: Arc<Durations>,
    stall: Stall,
}

/// Operations that are written and synced together.
struct Group {
    ops: Vec<LogOp>,
    effects: Vec<Effect>,
    callbacks: Vec<Callback>,
    stop: bool,
}

impl Group {
    fn of(first: Work, works: &mut mpsc::Receiver<Work>) -> Group {
        let mut group = Group { ops: Vec::new(), effects: Vec::new(), callbacks: Vec::new(), stop: false };
        group.add(first);
        while group.ops.len() < GROUP_OPS_MAX && !group.stop {
            match works.try_recv() {
                Ok(work) => group.add(work),
                Err(_) => break,
            }
        }
        group
    }

    fn add(&mut self, work: Work) {
        self.stop |= matches!(work.effect, Effect::Stop);
        self.ops.extend(work.ops);
        self.effects.push(work.effect);
        self.callbacks.push(work.done);
    }
}

impl Writer {
    async fn run(mut self, mut works: mpsc::Receiver<Work>) {
        while let Some(first) = self.next(&mut works).await {
            let group = Group::of(first, &mut works);
            let _writing = self.stall.begin();
            let written = self.write(&group);
            let pause = self.files.sync_pause();
            if !pause.is_zero() {
                tokio::time::sleep(pause).await;
            }
            let synced = written.and_then(|()| self.sync(&group));
            if self.complete(group, synced) {
                return;
            }
        }
    }

    /// The next write. Raises the watermark when that is due.
    async fn next(&mut self, works: &mut mpsc::Receiver<Work>) -> Option<Work> {
        loop {
            let Some(due) = self.mark_due else { return works.recv().await };
            // Checked first, because under constant load a write is always ready.
            if Instant::now() < due
                && let Ok(work) = timeout_at(due, works.recv()).await
            {
                return work;
            }
            self.raise_mark();
        }
    }

    /// Writes the operations. Before the log gets shorter, the watermark is lowered, so that a crash in between does
    /// not look like damage.
    fn write(&mut self, group: &Group) -> io::Result<()> {
        if let Some(why) = self.fault.why() {
            return Err(failure(why));
        }
        let lowest = group.effects.iter().filter_map(|effect| match effect {
            Effect::Truncate(last) => Some(*last),
            Effect::Append(_) | Effect::Purge(_) | Effect::Vote(_) | Effect::Fact | Effect::Stop => None,
        });
        if let Some(lowest) = lowest.min().filter(|lowest| *lowest < self.mark.last) {
            self.set_mark(Watermark { last: lowest, ..self.mark })?;
        }
        if group.ops.is_empty() { Ok(()) } else { self.files.write(&group.ops) }
    }

    /// Syncs. Then raises the watermark if it must not lag: for a vote, a purge and the last write.
    fn sync(&mut self, group: &Group) -> io::Result<()> {
        if !group.ops.is_empty() {
            let started = Instant::now();
            self.files.sync()?;
            self.times.add(started.elapsed());
        }
        let mut mark = self.mark;
        for effect in &group.effects {
            match effect {
                Effect::Vote(vote) => mark.vote = Some(*vote),
                Effect::Purge(_) | Effect::Stop => mark.last = mark.last.max(self.end_of(group)),
                Effect::Append(_) | Effect::Truncate(_) | Effect::Fact => {}
            }
        }
        if mark == self.mark { Ok(()) } else { self.set_mark(mark) }
    }

    /// Where the log ends once `group` is durable.
    fn end_of(&self, group: &Group) -> Option<Position> {
        group.effects.iter().fold(*self.durable.borrow(), last_after)
    }

    fn set_mark(&mut self, mark: Watermark) -> io::Result<()> {
        let mark = Watermark { sequence: self.mark.sequence + 1, ..mark };
        self.files.set_watermark(&mark)?;
        self.mark = mark;
        Ok(())
    }

    /// Raises the watermark to the last durable entry.
    fn raise_mark(&mut self) {
        self.mark_due = None;
        let last = *self.durable.borrow();
        if last <= self.mark.last || self.fault.why().is_some() {
            return;
        }
        let _writing = self.stall.begin();
        if let Err(error) = self.set_mark(Watermark { last, ..self.mark }) {
            self.fault.set(format!("watermark: {error}"));
        }
    }

    /// Calls the callbacks. Returns whether this was the last group.
    fn complete(&mut self, group: Group, synced: io::Result<()>) -> bool {
        if let Err(error) = &synced {
            self.fault.set_error("log", error);
        } else {
            self.durable.send_replace(self.end_of(&group));
        }
        for done in group.callbacks {
            done(synced.as_ref().copied().map_err(|error| io::Error::new(error.kind(), error.to_string())));
        }
        if self.mark_due.is_none() && *self.durable.borrow() > self.mark.last {
            self.mark_due = Some(Instant::now() + WATERMARK_LAG);
        }
        group.stop
    }
}

/// Where the log ends after `effect`.
fn last_after(last: Option<Position>, effect: &Effect) -> Option<Position> {
    match effect {
        Effect::Append(end) => Some(*end),
        Effect::Truncate(end) => *end,
        Effect::Purge(to) => last.max(Some(*to)),
        Effect::Vote(_) | Effect::Fact | Effect::Stop => last,
    }
}
