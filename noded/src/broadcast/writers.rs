//! The processes that write files for jobs. They belong to the job, and end with it.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use muster_model::agent::AttemptKey;
use muster_proto::wire::{BroadcastDone, BroadcastStart};
use nix::errno::Errno;
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, Command};
use tokio::sync::mpsc;

use crate::containment::process::Process;
use crate::containment::search::Search;
use crate::containment::{daemon_children, unprotect};
use crate::host::{own_program, shortage};
use crate::job_user::JobUser;

/// Files that are written at a time for one job on this node. Each takes a process. One sbcast writes one; scripts run several.
const WRITERS_PER_ATTEMPT_MAX: usize = 16;
/// The error number of a failure that has none of its own. The message says what happened.
const FAILED: u32 = 1;

/// The processes by attempt, until they are reaped. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Writers(Arc<Mutex<BTreeMap<AttemptKey, Vec<Process>>>>);

impl Writers {
    /// Those of one attempt.
    pub(crate) fn of(&self, attempt: AttemptKey) -> Vec<Process> {
        self.lock().get(&attempt).cloned().unwrap_or_default()
    }

    /// Writes a file from `data`. Returns early if the sender of `data` is dropped or the job ends. `program` is the node daemon's own.
    pub(crate) async fn write(
        &self,
        program: &Path,
        user: &JobUser,
        namespace: &str,
        start: BroadcastStart,
        data: mpsc::Receiver<Bytes>,
    ) -> BroadcastDone {
        let attempt = AttemptKey { sluid: start.sluid, attempt: start.attempt };
        if let Err(e) = own_program::answers(program, shortage::EXEC_WAIT_MAX).await {
            return not_written(&e);
        }
        let child = match self.start(attempt, command(program, user, &start).arg(namespace)) {
            Ok(child) => child,
            Err(e) if e.raw_os_error() == Some(Errno::EAGAIN as i32) => {
                let message = "too many files are being written for this job on this node: try again";
                return failed(Errno::EAGAIN as u32, message);
            }
            Err(e) => return not_written(&e),
        };
        unprotect(child.id());
        let writers = self.clone();
        // In a task of its own, so that the process stays registered until it is reaped, even if the caller is gone.
        let writing = muster_channel::spawn(async move {
            let pid = child.id().unwrap_or(0) as i32;
            let done = feed(child, data).await;
            daemon_children::forget(pid);
            writers.forget(attempt, pid);
            done
        });
        writing.await.unwrap_or_else(|e| failed(FAILED, &e.to_string()))
    }

    fn start(&self, attempt: AttemptKey, command: &mut Command) -> io::Result<Child> {
        let mut all = self.lock();
        let of_attempt = all.entry(attempt).or_default();
        if of_attempt.len() >= WRITERS_PER_ATTEMPT_MAX {
            return Err(Errno::EAGAIN.into());
        }
        // May wait: it runs on the spool's thread.
        let mut child = daemon_children::start(|| command.spawn(), |child| child.id().map(|pid| pid as i32))?;
        let (search, pid) = (Search::default(), child.id().unwrap_or(0) as i32);
        of_attempt.extend(search.read(pid));
        if let Some(why) = search.failure() {
            // The end of the job would not find it. It has got no data yet.
            let _ = child.start_kill();
            daemon_children::forget(pid);
            return Err(io::Error::other(why));
        }
        Ok(child)
    }

    fn forget(&self, attempt: AttemptKey, pid: i32) {
        let mut all = self.lock();
        if let Some(of_attempt) = all.get_mut(&attempt) {
            of_attempt.retain(|process| process.pid != pid);
            if of_attempt.is_empty() {
                all.remove(&attempt);
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<AttemptKey, Vec<Process>>> {
        self.0.lock().expect("no holder of this lock panics")
    }
}

fn command(program: &Path, user: &JobUser, start: &BroadcastStart) -> Command {
    let groups: Vec<String> = user.groups.iter().map(u32::to_string).collect();
    let groups = if groups.is_empty() { "-".to_owned() } else { groups.join(",") };
    let times = format!("{},{}", start.modified_ms, start.accessed_ms);
    let times = if start.preserve { times } else { "-".to_owned() };
    let mut command = Command::new(program);
    command.arg("copy-as-user").args([user.uid.to_string(), user.gid.to_string(), groups]);
    command.args([format!("{:o}", start.mode), start.size.to_string(), u8::from(start.force).to_string(), times]);
    command.arg(&start.path).arg(u8::from(start.make_directory).to_string()).current_dir("/").env_clear();
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    command
}

async fn feed(mut child: Child, mut data: mpsc::Receiver<Bytes>) -> BroadcastDone {
    let mut stdin = child.stdin.take().expect("it was piped");
    loop {
        let piece = tokio::select! {
            // It was killed with its job, or wrote an error to its standard error.
            _ended = child.wait() => break,
            piece = data.recv() => piece,
        };
        let Some(piece) = piece else { break };
        if stdin.write_all(&piece).await.is_err() {
            break;
        }
    }
    drop((stdin, data));
    match child.wait_with_output().await {
        Ok(output) if output.status.success() => BroadcastDone { error: 0, message: String::new() },
        Ok(output) => {
            let number = output.status.code().and_then(|code| u32::try_from(code).ok()).filter(|number| *number != 0);
            failed(number.unwrap_or(FAILED), &String::from_utf8_lossy(&output.stderr))
        }
        Err(e) => not_written(&e),
    }
}

/// The answer for a file that was not written because of the node.
pub(crate) fn not_written(error: &io::Error) -> BroadcastDone {
    failed(FAILED, &error.to_string())
}

fn failed(error: u32, message: &str) -> BroadcastDone {
    BroadcastDone { error, message: message.to_owned() }
}
