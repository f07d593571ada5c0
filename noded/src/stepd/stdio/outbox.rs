//! Frames for srun: numbered, kept until srun has acknowledged them, and bounded.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::VecDeque;

use muster_proto::wire::{FromTasks, from_tasks};
use prost::Message;
use tokio::sync::{Notify, broadcast};

/// Output that srun has not acknowledged; beyond it the pipes of running tasks are not read.
pub(crate) const UNACKNOWLEDGED_BYTES_MAX: usize = 1024 * 1024;
/// Memory of a frame besides its content, bytes. Counted because a task may write single letters.
const FRAME_BYTES: usize = 256;
/// Frames that are kept for observers (sattach), the same for all: 16 MiB at most. An observer that lags further behind misses the
/// oldest.
const OBSERVER_FRAMES_MAX: usize = 256;
/// Output that sattach shows from the time before it attached, bytes.
const RECENT_BYTES_MAX: usize = 128 * 1024;
/// Observers at a time.
const OBSERVERS_MAX: usize = 32;

/// Frames for the owner, and copies for observers.
#[derive(Default)]
pub(crate) struct Outbox {
    /// Numbered without gaps, each with its size.
    frames: RefCell<VecDeque<(FromTasks, usize)>>,
    bytes: Cell<usize>,
    last_seq: Cell<u64>,
    /// Made for the first observer, because its buffer is large and most steps have none.
    observers: OnceCell<broadcast::Sender<FromTasks>>,
    /// The newest output and the end of the step, each frame with its size.
    recent: RefCell<VecDeque<(FromTasks, usize)>>,
    recent_bytes: Cell<usize>,
    /// A frame was added.
    pub(crate) added: Notify,
    /// Frames were acknowledged.
    pub(crate) room: Notify,
    /// For all pipes of tasks.
    pub(super) read_buffer: RefCell<Vec<u8>>,
}

impl Outbox {
    /// Adds a frame.
    pub(crate) fn push(&self, body: from_tasks::Body) {
        let seq = self.last_seq.get() + 1;
        self.last_seq.set(seq);
        let frame = FromTasks { seq, body: Some(body), input_taken: 0 };
        let size = frame.encoded_len() + FRAME_BYTES;
        if let Some(observers) = self.observers.get() {
            // Fails if all have left.
            let _ = observers.send(frame.clone());
        }
        if matches!(frame.body, Some(from_tasks::Body::Output(_) | from_tasks::Body::Over(_))) {
            self.keep_recent(frame.clone(), size);
        }
        self.frames.borrow_mut().push_back((frame, size));
        self.bytes.set(self.bytes.get() + size);
        self.added.notify_waiters();
    }

    /// The number of frames that were added.
    pub(crate) fn last_seq(&self) -> u64 {
        self.last_seq.get()
    }

    fn keep_recent(&self, frame: FromTasks, size: usize) {
        let (mut recent, mut bytes) = (self.recent.borrow_mut(), self.recent_bytes.get() + size);
        recent.push_back((frame, size));
        while bytes > RECENT_BYTES_MAX
            && let Some((_, size)) = recent.pop_front()
        {
            bytes -= size;
        }
        self.recent_bytes.set(bytes);
    }

    /// What a new observer gets first.
    pub(crate) fn recent(&self) -> Vec<FromTasks> {
        self.recent.borrow().iter().map(|(frame, _)| frame.clone()).collect()
    }

    /// Whether more output may be read.
    pub(crate) fn has_room(&self) -> bool {
        self.bytes.get() < UNACKNOWLEDGED_BYTES_MAX
    }

    /// Whether the rest of an ended task's output may be read. Running tasks never use this room up, so they delay no exit.
    pub(super) fn has_room_for_last_output(&self) -> bool {
        self.bytes.get() < UNACKNOWLEDGED_BYTES_MAX * 3 / 2
    }

    /// Whether a notice that a user has sent may be added. Output alone never uses this room up.
    pub(crate) fn has_room_for_notice(&self) -> bool {
        self.bytes.get() < 2 * UNACKNOWLEDGED_BYTES_MAX
    }

    /// The first frame after `seq` that is still kept.
    pub(crate) fn after(&self, seq: u64) -> Option<FromTasks> {
        let frames = self.frames.borrow();
        let first = frames.front()?.0.seq;
        let at = usize::try_from(seq.saturating_add(1).saturating_sub(first)).ok()?;
        frames.get(at).map(|(frame, _)| frame.clone())
    }

    /// srun has received everything up to `seq`.
    pub(crate) fn acknowledge(&self, seq: u64) {
        let mut frames = self.frames.borrow_mut();
        let mut freed = 0;
        while frames.front().is_some_and(|(frame, _)| frame.seq <= seq) {
            freed += frames.pop_front().map_or(0, |(_, size)| size);
        }
        self.bytes.set(self.bytes.get() - freed);
        if freed > 0 {
            self.room.notify_waiters();
        }
    }

    /// Whether everything was acknowledged.
    pub(crate) fn is_empty(&self) -> bool {
        self.frames.borrow().is_empty()
    }

    /// Number of the first frame that srun has not acknowledged, or of the next one. It grows when srun accepts something.
    pub(crate) fn first_seq(&self) -> u64 {
        self.frames.borrow().front().map_or(self.last_seq.get() + 1, |(frame, _)| frame.seq)
    }

    /// All frames from now on; nothing if too many observe already.
    pub(crate) fn observe(&self) -> Option<broadcast::Receiver<FromTasks>> {
        let observers = self.observers.get_or_init(|| broadcast::Sender::new(OBSERVER_FRAMES_MAX));
        (observers.receiver_count() < OBSERVERS_MAX).then(|| observers.subscribe())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output(bytes: usize) -> from_tasks::Body {
        let data = vec![b'x'; bytes].into();
        from_tasks::Body::Output(muster_proto::wire::Output { task: 0, stderr: false, data })
    }

    #[test]
    fn a_full_outbox_has_room_again_once_acknowledged() {
        let outbox = Outbox::default();
        outbox.push(output(UNACKNOWLEDGED_BYTES_MAX));
        assert!(!outbox.has_room());
        outbox.acknowledge(1);
        assert!(outbox.has_room() && outbox.is_empty());
    }

    #[test]
    fn frames_are_kept_for_the_next_attach_until_they_are_acknowledged() {
        let outbox = Outbox::default();
        (0..3).for_each(|_| outbox.push(output(1)));
        outbox.acknowledge(1);
        assert_eq!(outbox.after(0).unwrap().seq, 2);
        assert_eq!(outbox.after(2).unwrap().seq, 3);
        assert_eq!(outbox.after(3), None);
        assert_eq!(outbox.after(u64::MAX), None);
    }

    #[test]
    fn observers_that_do_not_read_share_one_buffer() {
        let outbox = Outbox::default();
        let mut observers: Vec<_> = std::iter::from_fn(|| outbox.observe()).collect();
        assert_eq!(observers.len(), OBSERVERS_MAX);
        (0..2 * OBSERVER_FRAMES_MAX).for_each(|_| outbox.push(output(1)));
        assert!(matches!(observers[0].try_recv(), Err(broadcast::error::TryRecvError::Lagged(_))));
        assert_eq!(observers[0].try_recv().unwrap().seq, OBSERVER_FRAMES_MAX as u64 + 1);
        drop(observers);
        assert!(outbox.observe().is_some(), "an observer that is gone leaves room");
    }

    #[test]
    fn single_letters_fill_the_outbox_too() {
        let outbox = Outbox::default();
        let frames = std::iter::repeat_with(|| outbox.push(output(1))).take_while(|()| outbox.has_room()).count();
        assert!(frames < UNACKNOWLEDGED_BYTES_MAX / FRAME_BYTES, "{frames}");
    }
}
