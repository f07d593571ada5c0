//! Decodes and prints the records of a long listing on several processors.

use std::num::NonZero;
use std::ops::Range;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;

/// Records that a thread takes at a time.
const PART_RECORDS: usize = 128;
/// Threads of one listing: a login host has many users.
const THREADS_MAX: usize = 4;
/// Finished parts that a thread keeps ready. So a slow reader of the output costs no memory.
const READY_PARTS_MAX: usize = 4;

/// Runs `work` on each part of `0..count`, and gives `take` the results in their order.
pub(crate) fn in_parts<T: Send, R>(
    count: usize,
    work: impl Fn(Range<usize>) -> T + Sync,
    take: impl FnOnce(&mut dyn Iterator<Item = T>) -> R,
) -> R {
    let parts = count.div_ceil(PART_RECORDS);
    let threads = if parts < 2 { 1 } else { thread::available_parallelism().map_or(1, NonZero::get).min(THREADS_MAX) };
    let work = &|part: usize| work(part * PART_RECORDS..count.min((part + 1) * PART_RECORDS));
    thread::scope(|scope| {
        let start = |first: usize| {
            let (sender, receiver) = sync_channel(READY_PARTS_MAX);
            let own = move || (first..parts).step_by(threads).all(|part| sender.send(work(part)).is_ok());
            thread::Builder::new().spawn_scoped(scope, own).ok().map(|_| receiver)
        };
        // This thread has the first share, and that of each thread that the user's limits do not allow.
        let others: Vec<Option<Receiver<T>>> = (0..threads).map(|at| (at > 0).then(|| start(at)).flatten()).collect();
        let result = |part: usize| others[part % threads].as_ref().and_then(|it| it.recv().ok());
        take(&mut (0..parts).map(|part| result(part).unwrap_or_else(|| work(part))))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_record_comes_once_and_in_order() {
        for count in [0, 1, PART_RECORDS, PART_RECORDS + 1, 10_000] {
            let all: Vec<usize> = in_parts(count, Vec::from_iter, |parts| parts.flatten().collect());
            assert_eq!(all, Vec::from_iter(0..count));
        }
    }

    #[test]
    fn the_threads_end_when_the_reader_stops() {
        assert_eq!(in_parts(usize::MAX / 2, |part| part.start, |parts| parts.nth(1)), Some(PART_RECORDS));
    }
}
