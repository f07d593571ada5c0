//! Deals the processors of a step to its tasks, by the second and third level of `--distribution`.
//!
//! At both levels, `block` stays at a socket or core until it is used up. `cyclic` goes to the next one after each task,
//! and `fcyclic` after each processor.

use std::collections::VecDeque;

use muster_dialect::distribution::Inner;

use crate::step_protocol::confinement::Processor;

/// What the tasks of a step need on this node.
#[derive(Clone, Copy)]
pub(super) struct Demand {
    pub(super) tasks: usize,
    pub(super) cpus_per_task: usize,
    /// This and the next: 0 is no limit.
    pub(super) threads_per_core: usize,
    pub(super) tasks_per_socket: usize,
    pub(super) sockets: Inner,
    pub(super) cores: Inner,
}

/// The free threads of each core of a socket. The next ones are at the front, and nothing is empty.
type Socket<'a> = VecDeque<&'a [Processor]>;

/// The processors of each task. `whole_cores`: a task leaves no thread of its cores to the next. When all processors are
/// dealt, they are dealt again.
pub(super) fn deal(usable: &[Processor], demand: &Demand, whole_cores: bool) -> Vec<Vec<Processor>> {
    let mut sockets: VecDeque<Socket<'_>> = VecDeque::new();
    let mut take = |task: usize, is_last: bool| {
        if sockets.is_empty() {
            let all = usable.chunk_by(|a, b| a.socket == b.socket);
            sockets = all.map(|socket| socket.chunk_by(|a, b| a.core == b.core).collect()).collect();
        }
        let mut socket = sockets.pop_front()?;
        let (taken, rest) = socket.pop_front()?.split_first()?;
        let moves_on = |order| order == Inner::FullCyclic || (order == Inner::Cyclic && is_last);
        if !(rest.is_empty() || (whole_cores && is_last)) {
            put_back(&mut socket, rest, moves_on(demand.cores));
        }
        if !socket.is_empty() {
            let is_full = is_last && (task + 1).is_multiple_of(demand.tasks_per_socket);
            put_back(&mut sockets, socket, moves_on(demand.sockets) || is_full);
        }
        Some(*taken)
    };
    let count = demand.cpus_per_task;
    (0..demand.tasks).map(|task| (1..=count).filter_map(|nth| take(task, nth == count)).collect()).collect()
}

fn put_back<T>(queue: &mut VecDeque<T>, item: T, at_the_end: bool) {
    if at_the_end { queue.push_back(item) } else { queue.push_front(item) }
}
