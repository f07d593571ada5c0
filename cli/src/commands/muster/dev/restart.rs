//! `muster dev restart NAME`. The running `muster dev` starts the daemon, so that it can also end it and its jobs.
//!
//! Each cluster has a socket in its private folder. A request is the daemon's name. The answer is [`DONE`], or an error.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use futures::future::select_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::time::timeout;

use super::super::command_line::Arguments;
use super::super::links::failure_at;
use super::super::told;
use super::daemons;
use super::processes::Processes;
use crate::connect::block_on;

const SOCKET: &str = "run/restart";
const DONE: &str = "ok";
/// Longest time for one request. The others wait meanwhile.
const RESTART_TIMEOUT: Duration = Duration::from_secs(60);

/// The socket of one cluster.
pub(super) struct Listener {
    folder: PathBuf,
    socket: UnixListener,
}

/// A connection of `muster dev restart`.
pub(super) struct Request {
    folder: PathBuf,
    stream: UnixStream,
}

pub(super) fn run(arguments: &Arguments<'_>) -> u8 {
    let folder = match (arguments.value("dir"), std::env::var_os("SLURM_CONF")) {
        (Some(folder), _) => PathBuf::from(folder),
        (None, Some(file)) => Path::new(&file).with_file_name(""),
        (None, None) => return told("SLURM_CONF is not set: run the line that muster dev has printed, or use --dir"),
    };
    let socket = folder.join(SOCKET);
    match block_on(ask(&socket, arguments.operand())).map_err(failure_at(&socket)) {
        Ok(answer) if answer == DONE => 0,
        Ok(answer) if answer.is_empty() => told("muster dev has ended"),
        Ok(answer) => told(&answer),
        Err(why) => told(&format!("cannot reach muster dev: {why}")),
    }
}

/// The caller has locked the folder, so a socket that exists is left from an earlier run.
pub(super) fn listen(folder: PathBuf) -> Result<Listener, String> {
    let path = folder.join(SOCKET);
    let _may_be_missing = fs::remove_file(&path);
    let socket = UnixListener::bind(&path).map_err(failure_at(&path))?;
    Ok(Listener { folder, socket })
}

pub(super) async fn accept(listeners: &[Listener]) -> Result<Request, String> {
    let (accepted, index, _) = select_all(listeners.iter().map(|it| Box::pin(it.socket.accept()))).await;
    let folder = listeners[index].folder.clone();
    let (stream, _) = accepted.map_err(failure_at(&folder))?;
    Ok(Request { folder, stream })
}

impl Request {
    pub(super) async fn serve(mut self, processes: &mut Processes) {
        let answer = match timeout(RESTART_TIMEOUT, self.restart(processes)).await {
            Ok(Ok(())) => DONE.to_owned(),
            Ok(Err(why)) => why,
            Err(_) => format!("the daemon did not start within {} s", RESTART_TIMEOUT.as_secs()),
        };
        let _caller_may_be_gone = self.stream.write_all(answer.as_bytes()).await;
    }

    async fn restart(&mut self, processes: &mut Processes) -> Result<(), String> {
        let mut name = String::new();
        self.stream.read_to_string(&mut name).await.map_err(failure_at(&self.folder))?;
        let config = daemons::read_config(&self.folder)?;
        let found = daemons::controllers(&config).chain(daemons::nodes(&config)).find(|daemon| daemon.name == name);
        let daemon = found.ok_or(format!("slurm.conf has no controller or node {name} with a loopback address"))?;
        processes.turn_to(&self.folder);
        processes.stop(&name).await;
        daemons::start(&[daemon], processes).await
    }
}

async fn ask(socket: &Path, name: &str) -> io::Result<String> {
    let mut stream = UnixStream::connect(socket).await?;
    stream.write_all(name.as_bytes()).await?;
    stream.shutdown().await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer)
}
