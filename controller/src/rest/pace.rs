//! Very long answers that are written at the same time take turns. Even at a low priority, clients that poll the whole queue
//! would keep all processors busy, and jobs would start later. An answer that is alone is not slowed.

use std::io::{self, Write};
use std::sync::{Mutex, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

/// So much of an answer is written without a pause: about 1,000 jobs with all fields.
const UNPACED_BYTES_MAX: usize = 4 << 20;
/// The processor time of one turn.
const TURN: Duration = Duration::from_millis(10);
/// Together, the answers use one part in so many of this host's processors.
const PARTS: u32 = 20;

/// The thread that has ended the last turn, and when the pause after it ends.
static LAST_TURN: Mutex<Option<(ThreadId, Instant)>> = Mutex::new(None);

/// Pauses its thread between the pieces of a text.
pub(super) struct Paced<W> {
    out: W,
    written: usize,
    /// By the thread's processor time, so a client that reads slowly uses up no turns.
    turn_began: Duration,
}

impl<W> Paced<W> {
    pub(super) fn new(out: W) -> Self {
        Self { out, written: 0, turn_began: thread_time() }
    }
}

impl<W: Write> Write for Paced<W> {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        if self.written > UNPACED_BYTES_MAX && thread_time() >= self.turn_began + TURN {
            thread::sleep(end_turn());
            self.turn_began = thread_time();
        }
        self.out.write(piece).inspect(|bytes| self.written += bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Returns the time until this thread's next turn.
fn end_turn() -> Duration {
    let pause = TURN * PARTS / thread::available_parallelism().map_or(1, |count| count.get() as u32);
    let (own, now) = (thread::current().id(), Instant::now());
    let mut last = LAST_TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let next = last.filter(|(thread, _)| *thread != own).map_or(now, |(_, free)| free.max(now));
    *last = Some((own, next + pause));
    next - now
}

fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}
