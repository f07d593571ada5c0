//! The lines that wait for one output, and the thread that writes them. An output that hangs then delays no other thread.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::outside::{HANGS_AFTER, RunningCall};

/// Lines that wait for one output, bytes. Further ones are dropped and counted.
const WAITING_BYTES_MAX: usize = 4 << 20;

/// One piece of work for the thread of an output.
pub(super) enum Entry {
    Line(Vec<u8>),
    /// The lines after it go to a new file.
    Reopen,
}

pub(super) struct Queue {
    state: Mutex<State>,
    has_entries: Condvar,
    is_empty: Condvar,
}

#[derive(Default)]
struct State {
    entries: VecDeque<Entry>,
    bytes: usize,
    dropped: u64,
    is_writing: bool,
}

impl Queue {
    /// Starts the thread, which calls `write` for each entry. `target` names the output for operators.
    pub(super) fn start(target: String, write: impl FnMut(Entry) + Send + 'static) -> io::Result<Arc<Self>> {
        let queue = Arc::new(Self { state: Mutex::default(), has_entries: Condvar::new(), is_empty: Condvar::new() });
        let of_thread = queue.clone();
        std::thread::Builder::new().name("log".to_owned()).spawn(move || of_thread.write_loop(&target, write))?;
        Ok(queue)
    }

    /// Never waits for the output.
    pub(super) fn push(&self, entry: Entry) {
        let mut state = self.state();
        match &entry {
            Entry::Line(_) if state.bytes >= WAITING_BYTES_MAX => {
                state.dropped += 1;
                return;
            }
            Entry::Line(line) => state.bytes += line.len(),
            Entry::Reopen if matches!(state.entries.back(), Some(Entry::Reopen)) => return,
            Entry::Reopen => {}
        }
        state.entries.push_back(entry);
        self.has_entries.notify_one();
    }

    /// Waits until all entries are written, but for at most `limit`.
    pub(super) fn flush(&self, limit: Duration) {
        let is_busy = |state: &mut State| state.is_writing || !state.entries.is_empty();
        drop(self.is_empty.wait_timeout_while(self.state(), limit, is_busy));
    }

    fn write_loop(&self, target: &str, mut write: impl FnMut(Entry)) {
        loop {
            let (entries, dropped) = self.take_all();
            if dropped > 0 {
                tracing::warn!("{dropped} lines of the log were dropped, because {target} was too slow");
            }
            for entry in entries {
                let _running = RunningCall::begin("the log", target.to_owned(), HANGS_AFTER);
                write(entry);
            }
        }
    }

    /// Waits for entries. Returns them with the number of lines that were dropped after them.
    fn take_all(&self) -> (VecDeque<Entry>, u64) {
        let mut state = self.state();
        state.is_writing = false;
        self.is_empty.notify_all();
        let waited = self.has_entries.wait_while(state, |state| state.entries.is_empty());
        let mut state = waited.unwrap_or_else(PoisonError::into_inner);
        let taken = std::mem::take(&mut *state);
        state.is_writing = true;
        (taken.entries, taken.dropped)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn an_output_that_hangs_keeps_the_first_lines_and_counts_the_others() {
        let (heal, healed) = mpsc::channel::<()>();
        let (sender, begun) = mpsc::channel();
        let write = move |entry| {
            let Entry::Line(line) = entry else { unreachable!() };
            sender.send(line[0]).unwrap();
            let _ = healed.recv();
        };
        let queue = Queue::start("a test".to_owned(), write).unwrap();
        queue.push(Entry::Line(vec![0]));
        assert_eq!(begun.recv().unwrap(), 0);
        for number in 1..=5 {
            queue.push(Entry::Line(vec![number; WAITING_BYTES_MAX / 2]));
        }
        assert_eq!(queue.state().dropped, 3);

        drop(heal);
        queue.flush(Duration::from_secs(60));
        assert_eq!(Vec::from_iter(begun.try_iter()), [1, 2]);
    }
}
