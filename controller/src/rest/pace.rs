//! Very long answers that are written at the same time take turns. Even at a low priority, clients that poll the whole queue
//! would keep all processors busy, and jobs would start later. A turn also gives way to a change of the cluster, because
//! more work follows that at once. An answer that is alone is not slowed.
//!
//! May wait: long answers are written on threads of the blocking pool.

use std::io::{self, Write};
use std::sync::{LazyLock, Mutex, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

/// So much of an answer is written without a pause: about 1,000 jobs with all fields.
const UNPACED_BYTES_MAX: usize = 4 << 20;
/// The processor time of one turn.
const TURN: Duration = Duration::from_millis(10);
/// Together, the answers use one part in so many of this host's processors. Sending them comes on top.
const PARTS: u32 = 30;
/// A turn gives way for one part in so many of `PERIOD`.
const WAY_PARTS: u32 = 8;

/// From the beginning of one turn to that of the next.
static PERIOD: LazyLock<Duration> =
    LazyLock::new(|| TURN * PARTS / thread::available_parallelism().map_or(1, |count| count.get() as u32));
/// The thread that has ended the last turn, and when the pause after it ends.
static LAST_TURN: Mutex<Option<(ThreadId, Instant)>> = Mutex::new(None);

/// Pauses its thread between the pieces of a text.
pub(super) struct Paced<W, A> {
    out: W,
    /// Gives the index of the last applied entry.
    applied: A,
    /// That index shortly before this turn. `None`: the answer is alone, or has given way in this turn.
    applied_before: Option<u64>,
    written: usize,
    /// By the thread's processor time, so a client that reads slowly uses up no turns.
    turn_began: Duration,
}

impl<W, A: Fn() -> u64> Paced<W, A> {
    pub(super) fn new(out: W, applied: A) -> Self {
        Self { out, applied, applied_before: None, written: 0, turn_began: thread_time() }
    }

    fn await_turn(&mut self, wait: Duration) {
        let last_part = wait.min(*PERIOD / WAY_PARTS);
        thread::sleep(wait - last_part);
        self.applied_before = (!wait.is_zero()).then(&self.applied);
        thread::sleep(last_part);
        self.turn_began = thread_time();
    }

    /// Only once in a turn, so that a busy cluster does not stop the answer.
    fn gives_way(&mut self) -> bool {
        self.applied_before.take_if(|before| *before != (self.applied)()).is_some()
    }
}

impl<W: Write, A: Fn() -> u64> Write for Paced<W, A> {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        if self.written > UNPACED_BYTES_MAX && thread_time() >= self.turn_began + TURN {
            self.await_turn(end_turn());
        }
        if self.gives_way() {
            thread::sleep(*PERIOD / WAY_PARTS);
        }
        self.out.write(piece).inspect(|bytes| self.written += bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Returns the time until this thread's next turn.
fn end_turn() -> Duration {
    let (own, now) = (thread::current().id(), Instant::now());
    let mut last = LAST_TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let next = last.filter(|(thread, _)| *thread != own).map_or(now, |(_, free)| free.max(now));
    *last = Some((own, next + *PERIOD));
    next - now
}

fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn an_answer_gives_way_to_the_first_change_of_a_turn_unless_it_is_alone() {
        let index = Cell::new(0);
        let mut answer = Paced::new(io::sink(), || index.get());
        for (wait_ns, gives_way) in [(1, true), (0, false), (1, true)] {
            answer.await_turn(Duration::from_nanos(wait_ns));
            let after_changes = [0, 1, 1].map(|changes| {
                index.set(index.get() + changes);
                answer.gives_way()
            });
            assert_eq!(after_changes, [false, gives_way, false]);
        }
    }
}
