//! What both interfaces do. A program that runs without srun is a job of one task, and needs no server.

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::io::{self, Write};
use std::mem::ManuallyDrop;
use std::os::fd::FromRawFd;
use std::os::unix::net::UnixStream;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::texts::{FAIL, INVALID_KEY_LENGTH, INVALID_VAL_LENGTH, NOT_INITIALIZED, Outcome, status};
use crate::wire::{self, Answer};

/// This and the next two include the NUL byte.
pub(crate) const NAME_BYTES_MAX: c_int = 256;
pub(crate) const KEY_BYTES_MAX: c_int = 256;
pub(crate) const VALUE_BYTES_MAX: c_int = 1_024;

static CLIENT: Mutex<Option<Client>> = Mutex::new(None);

/// Who sees a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Space {
    Job,
    Node,
}

pub(crate) struct Client {
    /// It stays open: the task may run another program after this one.
    socket: Option<ManuallyDrop<UnixStream>>,
    /// The values of a job without a server.
    own: BTreeMap<(Space, String), String>,
    pub(crate) rank: c_int,
    pub(crate) size: c_int,
    pub(crate) name: String,
    /// Calls of `PMIX_Ring` so far.
    pub(crate) rings: u32,
}

pub(crate) fn is_open() -> bool {
    lock().is_some()
}

/// A second call changes nothing.
pub(crate) fn open() -> Outcome {
    let mut client = lock();
    if client.is_none() {
        let opened = Client::new().inspect_err(|why| _ = writeln!(io::stderr(), "PMI: {why}"));
        *client = Some(opened.map_err(|_| FAIL)?);
    }
    Ok(())
}

pub(crate) fn close() -> c_int {
    let client = lock().take();
    status(client.ok_or(NOT_INITIALIZED).and_then(|client| client.ask("finalize", &[]).map(drop)))
}

/// Ends all tasks of the step.
pub(crate) fn abort(exit_code: c_int, why: &str) -> ! {
    let _ = writeln!(io::stderr(), "{why}");
    // Another thread may wait in a fence, with the lock.
    if let Some(socket) = socket() {
        let _ = wire::send(&socket, "abort", &[("isworld", "TRUE")]);
    }
    std::process::exit(exit_code)
}

/// Runs `work` with the open client, and gives the status of a C function.
pub(crate) fn with(work: impl FnOnce(&mut Client) -> Outcome) -> c_int {
    status(lock().as_mut().ok_or(NOT_INITIALIZED).and_then(work))
}

impl Client {
    fn new() -> io::Result<Self> {
        let name = format!("single-{}", std::process::id());
        let mut client = Self { socket: socket(), own: BTreeMap::new(), rank: 0, size: 1, name, rings: 0 };
        let Some(socket) = &client.socket else {
            if std::env::var("SLURM_STEP_NUM_TASKS").is_ok_and(|count| count != "1") {
                return Err(io::Error::other("this step has no PMI server: start it with srun --mpi=pmi2"));
            }
            client.own.insert((Space::Job, "PMI_process_mapping".to_owned()), "(vector,(0,1,1))".to_owned());
            client.own.insert((Space::Node, "localRanks".to_owned()), "0".to_owned());
            return Ok(client);
        };
        wire::greet(socket)?;
        let field = |command: &str, key: &str| {
            let value = client.ask(command, &[]).ok().and_then(|mut answer| answer.remove(key));
            value.ok_or_else(|| io::Error::other(format!("the server has not answered {command}")))
        };
        let number = |key| field("fullinit", key)?.parse().map_err(io::Error::other);
        (client.rank, client.size, client.name) = (number("rank")?, number("size")?, field("job-getid", "jobid")?);
        Ok(client)
    }

    pub(crate) fn put(&mut self, space: Space, key: &str, value: &str) -> Outcome {
        if key.len() >= KEY_BYTES_MAX as usize {
            return Err(INVALID_KEY_LENGTH);
        }
        if value.len() > VALUE_BYTES_MAX as usize {
            return Err(INVALID_VAL_LENGTH);
        }
        if self.socket.is_none() {
            self.own.insert((space, key.to_owned()), value.to_owned());
        }
        let command = if space == Space::Job { "kvs-put" } else { "info-putnodeattr" };
        self.ask(command, &[("key", key), ("value", value)]).map(drop)
    }

    /// `waits`: until another task of this node has put the value.
    pub(crate) fn get(&self, space: Space, key: &str, waits: bool) -> Outcome<Option<String>> {
        let command = if space == Space::Job { "kvs-get" } else { "info-getnodeattr" };
        let mut answer = self.ask(command, &[("key", key), ("wait", if waits { "TRUE" } else { "FALSE" })])?;
        Ok(answer.remove("value").or_else(|| self.own.get(&(space, key.to_owned())).cloned()))
    }

    /// Returns when all tasks have called it. Then each sees the values of all.
    pub(crate) fn fence(&self) -> Outcome {
        self.ask("kvs-fence", &[]).map(drop)
    }

    /// The ranks on this node. The server leaves out a list that is longer than a value.
    pub(crate) fn local_ranks(&self) -> Outcome<Vec<c_int>> {
        let list = self.get(Space::Node, "localRanks", false)?.or_else(|| std::env::var("SLURM_GTIDS").ok());
        numbers(&list.ok_or(FAIL)?)
    }

    /// Without a server, the answer is empty.
    fn ask(&self, command: &str, pairs: &[(&str, &str)]) -> Outcome<Answer> {
        let Some(socket) = &self.socket else { return Ok(Answer::new()) };
        let answer = wire::send(socket, command, pairs).and_then(|()| wire::receive(socket));
        answer.ok().filter(|answer| answer.get("rc").is_some_and(|rc| rc == "0")).ok_or(FAIL)
    }
}

/// `0,1,4`.
pub(crate) fn numbers(list: &str) -> Outcome<Vec<c_int>> {
    list.split(',').map(|number| number.trim().parse().map_err(|_| FAIL)).collect()
}

fn socket() -> Option<ManuallyDrop<UnixStream>> {
    let number = std::env::var("PMI_FD").ok()?.parse().ok().filter(|number| *number >= 0)?;
    // SAFETY: the launcher has given this descriptor to the task, and it is never closed here.
    Some(ManuallyDrop::new(unsafe { UnixStream::from_raw_fd(number) }))
}

fn lock() -> MutexGuard<'static, Option<Client>> {
    CLIENT.lock().unwrap_or_else(PoisonError::into_inner)
}
