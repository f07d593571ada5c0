//! Starts the processes that read files, and limits their number. One that hangs keeps its place until it is gone.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_proto::wire::{FilePart, ReadFilePart};
use prost::Message;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, Command};
use tokio::time::timeout;

use crate::containment::{daemon_children, unprotect};
use crate::host::{own_program, shortage};

/// Files that one user reads at a time on a node. So a user's hung file system takes few of the places.
const READERS_PER_USER_MAX: usize = 4;
/// Files that all users together read at a time on a node. Each takes a process.
const READERS_MAX: usize = 64;
/// How long a node waits for a part of a job's output.
const READ_WAIT_MAX: Duration = Duration::from_secs(4);

/// The number of processes of each user. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Readers(Arc<Mutex<BTreeMap<u32, usize>>>);

/// The place of one process.
struct Place {
    readers: Readers,
    uid: u32,
}

impl Readers {
    /// `program` is the node daemon's own.
    pub(crate) async fn read(&self, program: &Path, request: ReadFilePart) -> FilePart {
        let Some(place) = self.take_place(request.uid) else {
            return not_read("earlier reads have not ended: a file system of this node may hang");
        };
        let mut child = match start(program).await {
            Ok(child) => child,
            Err(error) => return not_read(error),
        };
        let answer = timeout(READ_WAIT_MAX, exchange(&mut child, &request)).await;
        muster_channel::spawn(async move {
            let pid = child.id().unwrap_or(0).cast_signed();
            let _ = child.kill().await;
            daemon_children::forget(pid);
            drop(place);
        });
        match answer {
            Ok(Ok(part)) => part,
            Ok(Err(error)) => not_read(error),
            Err(_) => not_read(format!("the file system has not answered within {} s", READ_WAIT_MAX.as_secs())),
        }
    }

    fn take_place(&self, uid: u32) -> Option<Place> {
        let mut counts = self.0.lock().expect("no holder of this lock panics");
        let is_full = counts.values().sum::<usize>() >= READERS_MAX;
        if is_full || counts.get(&uid).is_some_and(|count| *count >= READERS_PER_USER_MAX) {
            return None;
        }
        *counts.entry(uid).or_default() += 1;
        Some(Place { readers: self.clone(), uid })
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut counts = self.readers.0.lock().expect("no holder of this lock panics");
        counts.entry(self.uid).and_modify(|count| *count -= 1);
        counts.retain(|_, count| *count != 0);
    }
}

async fn start(program: &Path) -> io::Result<Child> {
    own_program::answers(program, shortage::EXEC_WAIT_MAX).await?;
    let mut command = Command::new(program);
    command.arg("read-as-user").current_dir("/").env_clear();
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
    // May wait: it runs on the spool's thread.
    let child = daemon_children::start(|| command.spawn(), |child| child.id().map(u32::cast_signed))?;
    unprotect(child.id());
    Ok(child)
}

async fn exchange(child: &mut Child, request: &ReadFilePart) -> io::Result<FilePart> {
    child.stdin.take().expect("it was piped").write_all(&request.encode_to_vec()).await?;
    let mut answer = Vec::new();
    child.stdout.take().expect("it was piped").read_to_end(&mut answer).await?;
    Ok(FilePart::decode(&answer[..])?)
}

/// The answer for a file that was not read.
pub(crate) fn not_read(why: impl Display) -> FilePart {
    FilePart { error: why.to_string(), ..FilePart::default() }
}
