//! The process in which a Lua script runs: this program, started again.

use std::io;
use std::os::fd::{AsFd, OwnedFd};

use futures::future::BoxFuture;
use muster_channel::outside::Lane;
use muster_lua::worker::{self, FromWorker, ToWorker};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::process::{Signal, getpid, kill_process_group};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;
use tokio::process::{Child, Command};

use super::program::{Group, PATH, START_MAX};

/// The name under which this program is a worker.
pub const LUA_WORKER: &str = "muster-lua";
/// One message of a worker, such as a batch script that it has changed.
const MESSAGE_BYTES_MAX: usize = 80 << 20;

static WORKERS: Lane = Lane::new(LUA_WORKER, 4);

/// A connection to a worker, which ends when this is dropped.
pub trait Interpreter: Send + Sync {
    /// Sends the message, if there is one, and receives the next. `Err`: how the worker has ended.
    fn exchange(&mut self, message: Option<ToWorker>) -> BoxFuture<'_, Result<FromWorker, String>>;
}

pub(super) struct WorkerProcess {
    /// With the programs that the script has started.
    group: Option<Group>,
    child: Child,
    stream: BufReader<UnixStream>,
}

impl WorkerProcess {
    pub(super) async fn start() -> io::Result<Self> {
        let (own, other) = std::os::unix::net::UnixStream::pair()?;
        own.set_nonblocking(true)?;
        let stream = BufReader::new(UnixStream::from_std(own)?);
        // This path stays valid when a package replaces the file.
        let mut command = Command::new("/proc/self/exe");
        command.env("PATH", std::env::var_os("PATH").unwrap_or(PATH.into())).env_remove("NOTIFY_SOCKET");
        command.arg0(LUA_WORKER).current_dir("/").stdin(OwnedFd::from(other)).process_group(0);
        let child = WORKERS.start(command, START_MAX).await?;
        Ok(Self { group: Some(Group::of(&child)), child, stream })
    }

    async fn try_exchange(&mut self, message: Option<ToWorker>) -> io::Result<FromWorker> {
        if let Some(message) = message {
            self.stream.write_all(&worker::frame(&message)?).await?;
        }
        let length = self.stream.read_u32().await? as usize;
        if length > MESSAGE_BYTES_MAX {
            return Err(io::Error::new(io::ErrorKind::InvalidData, format!("it has sent {length} bytes at once")));
        }
        let mut bytes = vec![0; length];
        self.stream.read_exact(&mut bytes).await?;
        worker::decode(&bytes)
    }
}

impl Interpreter for WorkerProcess {
    fn exchange(&mut self, message: Option<ToWorker>) -> BoxFuture<'_, Result<FromWorker, String>> {
        Box::pin(async move {
            match self.try_exchange(message).await {
                Err(why) if why.kind() != io::ErrorKind::InvalidData => {
                    self.group = None;
                    let status = self.child.wait().await.map_or_else(|why| why.to_string(), |it| it.to_string());
                    Err(format!("its process has ended ({status})"))
                }
                received => received.map_err(|why| why.to_string()),
            }
        })
    }
}

/// The whole life of a worker. Its standard input is the connection to the controller.
///
/// Blocks: it is the main function of a separate process.
pub fn run_lua_worker() -> io::Result<()> {
    let connection = io::stdin().as_fd().try_clone_to_owned()?;
    rustix::stdio::dup2_stdin(std::fs::File::open("/dev/null")?)?;
    // The limit of memory does not see C modules. If the host runs out, the kernel should choose this process.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    let _ = std::fs::write("/proc/self/comm", LUA_WORKER);
    let watched = connection.try_clone()?;
    // A script may be in an endless loop when its controller is killed.
    let watcher = std::thread::Builder::new().spawn(move || {
        while poll(&mut [PollFd::new(&watched, PollFlags::HUP)], None).is_err() {}
        kill_process_group(getpid(), Signal::KILL)
    })?;
    let served = worker::serve(connection.into());
    let _ = watcher.join();
    served
}
