//! The functions that libpmix calls on its own thread, and the answers of srun to them.
//!
//! libpmix keeps the arguments of each call valid until the call returns. All `unsafe` blocks rely on that.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::{c_char, c_int, c_void};
use std::io;
use std::ptr::{null, null_mut};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use muster_proto::wire::mpi_message::Body;
use muster_proto::wire::{MpiFence, MpiFetch};

use super::abi::{
    Context, EventCallback, Info, ModexCallback, Module, NOT_SUPPORTED, OPERATION_SUCCEEDED, OpCallback, Proc,
    RANK_VALID, SUCCESS, Status, TIMEOUT, UNREACHABLE,
};
use super::library::Library;
use crate::mpi_server::srun::{FromSrun, ToSrun};
use crate::mpi_server::world::World;

/// Global, because most calls of libpmix have no argument for it.
static HOST: OnceLock<Host> = OnceLock::new();

struct Host {
    job: Proc,
    size: u32,
    node: u32,
    to_srun: ToSrun,
    open: Mutex<OpenCalls>,
}

#[derive(Default)]
struct OpenCalls {
    /// By their ranks, oldest first.
    fences: BTreeMap<Vec<u32>, VecDeque<Wait>>,
    fetches: BTreeMap<u64, Wait>,
    last_fetch: u64,
    /// Ranks between init and finalize.
    active: BTreeSet<u32>,
}

/// A question to srun that has no answer yet.
struct Wait {
    /// `None` after `PMIxTimeout`. The wait stays, so that no later fence gets its answer.
    caller: Option<Caller>,
    seconds: u32,
}

impl Wait {
    fn new(caller: Caller) -> Self {
        Self { caller: Some(caller), seconds: 0 }
    }

    fn answer(self, data: Bytes, failed: bool) {
        if let Some(caller) = self.caller {
            caller.answer(data, if failed { UNREACHABLE } else { SUCCESS });
        }
    }
}

/// A call that waits for data.
struct Caller(ModexCallback, Context);

// SAFETY: the callbacks of libpmix may be called on any thread.
unsafe impl Send for Caller {}

impl Caller {
    fn answer(self, data: Bytes, status: Status) {
        unsafe extern "C" fn release(data: Context) {
            // SAFETY: it is the box from below, and libpmix releases it once.
            drop(unsafe { Box::from_raw(data.cast::<Vec<u8>>()) });
        }
        let data = Vec::from(data);
        let (start, length) = (if data.is_empty() { null() } else { data.as_ptr() }, data.len());
        // SAFETY: the callback is called once, with its context. The data lives until it is released.
        unsafe { (self.0)(status, start, length, self.1, release, Box::into_raw(Box::new(data)).cast()) }
    }
}

/// Returns the functions for `PMIx_server_init`.
pub(super) fn install(world: &World, job: Proc, to_srun: ToSrun) -> &'static Module {
    const JOB_CONTROL: usize = 19;
    HOST.get_or_init(|| Host { job, size: world.size(), node: world.node, to_srun, open: Mutex::default() });
    let first: [*const c_void; 5] = [on_connected as _, on_finalized as _, on_abort as _, on_fence as _, on_fetch as _];
    let mut module: Module = [null(); _];
    module[..first.len()].copy_from_slice(&first);
    module[JOB_CONTROL] = on_job_control as _;
    Box::leak(Box::new(module))
}

/// Returns when the tasks have ended.
pub(in crate::mpi_server) fn serve(library: &Library, mut from_srun: FromSrun) -> io::Result<()> {
    while let Some(message) = from_srun.receive()? {
        match message {
            Body::Fence(fence) => {
                let caller = open().fences.get_mut(&fence.ranks).and_then(VecDeque::pop_front);
                caller.into_iter().for_each(|caller| caller.answer(fence.data.clone(), fence.failed));
            }
            Body::Fetched(fetch) => {
                let caller = open().fetches.remove(&fetch.id);
                caller.into_iter().for_each(|caller| caller.answer(fetch.data.clone(), fetch.failed));
            }
            Body::Fetch(fetch) => fetch_here(library, fetch),
            Body::World(_) | Body::Abort(_) => {}
        }
    }
    // libpmix reports a lost connection only after a delay.
    let unfinished = open().active.first().copied();
    unfinished.into_iter().for_each(report_lost);
    // No call may time out while libpmix ends.
    *open() = OpenCalls::default();
    library.finalize()
}

/// Fails the calls that have waited for other nodes for `timeout_s`. It counts its rounds and reads no clock, so the
/// time in which a job is suspended does not count.
pub(super) fn timeout_loop(timeout_s: u32) {
    loop {
        std::thread::sleep(Duration::from_secs(1));
        for caller in count_second(timeout_s) {
            caller.answer(Bytes::new(), TIMEOUT);
        }
    }
}

/// Returns the callers whose time is over.
fn count_second(timeout_s: u32) -> Vec<Caller> {
    let mut open = open();
    let OpenCalls { fences, fetches, .. } = &mut *open;
    let mut late = Vec::new();
    for wait in fences.values_mut().flatten().chain(fetches.values_mut()) {
        wait.seconds += 1;
        if wait.seconds > timeout_s {
            late.extend(wait.caller.take());
        }
    }
    late
}

fn host() -> &'static Host {
    HOST.get().expect("it is installed before libpmix starts")
}

fn open() -> MutexGuard<'static, OpenCalls> {
    host().open.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The other ranks would wait for this one for ever.
fn report_lost(rank: u32) {
    if open().active.remove(&rank) && host().size > 1 {
        host().to_srun.send(Body::Abort(format!("task {rank} exited without calling MPI_Finalize")));
    }
}

fn fetch_here(library: &Library, fetch: MpiFetch) {
    unsafe extern "C" fn on_found(status: Status, data: *const u8, length: usize, fetch: Context) {
        // SAFETY: it is the box from below, and this function is called once for it.
        let (fetch, data) = unsafe { (*Box::from_raw(fetch.cast::<MpiFetch>()), slice(data, length)) };
        let (data, failed) = (Bytes::copy_from_slice(data), status != SUCCESS);
        host().to_srun.send(Body::Fetched(MpiFetch { data, failed, ..fetch }));
    }
    let task = Proc { rank: fetch.rank, ..host().job };
    let context = Box::into_raw(Box::new(fetch)).cast();
    // SAFETY: after an error, libpmix does not call `on_found`.
    unsafe {
        if library.fetch(&task, on_found, context).is_err() {
            on_found(UNREACHABLE, null(), 0, context);
        }
    }
}

/// # Safety
/// `start` is null, or points to `length` items.
unsafe fn slice<'a, T>(start: *const T, length: usize) -> &'a [T] {
    // SAFETY: the caller says so.
    if start.is_null() { &[] } else { unsafe { std::slice::from_raw_parts(start, length) } }
}

fn is_of_job(task: &Proc) -> bool {
    let name = |task: Proc| task.namespace.into_iter().take_while(|letter| *letter != 0);
    name(*task).eq(name(host().job))
}

extern "C" fn on_connected(task: &Proc, _: Context, _: OpCallback, _: Context) -> Status {
    open().active.insert(task.rank);
    OPERATION_SUCCEEDED
}

extern "C" fn on_finalized(task: &Proc, _: Context, _: OpCallback, _: Context) -> Status {
    open().active.remove(&task.rank);
    OPERATION_SUCCEEDED
}

unsafe extern "C" fn on_abort(
    task: &Proc,
    _: Context,
    _code: c_int,
    _text: *const c_char,
    _: *const Proc,
    _: usize,
    done: OpCallback,
    context: Context,
) -> Status {
    host().to_srun.send(Body::Abort(format!("task {} called MPI_Abort", task.rank)));
    // SAFETY: the callback is called once, with its context.
    done.inspect(|done| unsafe { done(SUCCESS, context) });
    SUCCESS
}

unsafe extern "C" fn on_fence(
    tasks: *const Proc,
    task_count: usize,
    _: *const Info,
    _: usize,
    data: *const u8,
    length: usize,
    callback: ModexCallback,
    context: Context,
) -> Status {
    // SAFETY: see the module.
    let (tasks, data) = unsafe { (slice(tasks, task_count), slice(data, length)) };
    if !tasks.iter().all(is_of_job) {
        return NOT_SUPPORTED;
    }
    let named: BTreeSet<u32> = tasks.iter().map(|task| task.rank).collect();
    let ranks = if named.last().is_some_and(|rank| *rank >= RANK_VALID) { Vec::new() } else { Vec::from_iter(named) };
    open().fences.entry(ranks.clone()).or_default().push_back(Wait::new(Caller(callback, context)));
    host().to_srun.send(Body::Fence(MpiFence { ranks, data: Bytes::copy_from_slice(data), failed: false }));
    SUCCESS
}

/// A task needs data of a rank on another node that no fence has brought ("direct modex").
extern "C" fn on_fetch(task: &Proc, _: *const Info, _: usize, callback: ModexCallback, context: Context) -> Status {
    if !is_of_job(task) || task.rank >= host().size {
        return NOT_SUPPORTED;
    }
    let mut open = open();
    open.last_fetch += 1;
    let id = open.last_fetch;
    open.fetches.insert(id, Wait::new(Caller(callback, context)));
    drop(open);
    host().to_srun.send(Body::Fetch(MpiFetch { rank: task.rank, asking_node: host().node, id, ..MpiFetch::default() }));
    SUCCESS
}

/// libpmix itself carries out requests to remove files at the end, but only if the host has this function.
extern "C" fn on_job_control(_: Context, _: Context, _: usize, _: Context, _: usize, _: Context, _: Context) -> Status {
    NOT_SUPPORTED
}

pub(super) unsafe extern "C" fn on_lost_connection(
    _: usize,
    _: Status,
    task: *const Proc,
    _: *const Info,
    _: usize,
    _: *const Info,
    _: usize,
    done: EventCallback,
    context: Context,
) {
    // SAFETY: see the module. The callback is called once, with its context.
    unsafe {
        task.as_ref().filter(|task| is_of_job(task)).inspect(|task| report_lost(task.rank));
        done.inspect(|done| done(SUCCESS, null(), 0, None, null_mut(), context));
    }
}
