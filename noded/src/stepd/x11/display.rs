//! A display is opened once, by the command that has the allocation, and lives until the job ends.

use std::cell::{Cell, OnceCell};
use std::{fs, io};

use muster_channel::x11::Cookie;
use muster_dialect::errno::{ESLURM_ALREADY_DONE, ESLURM_X11_NOT_AVAIL};
use tokio::sync::{Mutex, Semaphore, mpsc};
use tracing::warn;

use super::as_user;
use super::authority::Authority;
use super::listener::{self, Client};
use crate::spool::paths;
use crate::stepd::state::StepState;

/// X11 clients of a job on a node that are forwarded at a time.
const X11_STREAMS_MAX: usize = 128;

#[derive(Default)]
pub(crate) struct Display {
    /// The process group that changes the authority file. It is not killed with the step, because it may hold a lock.
    pub(crate) writer_group: Cell<Option<i32>>,
    pub(super) opened: OnceCell<OpenDisplay>,
    /// Locked while the file is being changed.
    authority: Mutex<Option<Authority>>,
}

pub(super) struct OpenDisplay {
    /// The value of `DISPLAY`.
    pub(super) name: String,
    pub(super) clients: Mutex<mpsc::Receiver<Client>>,
    pub(super) streams: Semaphore,
}

impl Display {
    /// Steps that start after this get its variables.
    pub(super) async fn open(&self, state: &StepState, cookie: Cookie) -> io::Result<()> {
        let mut written = self.authority.lock().await;
        if state.is_ending.get() {
            return Err(io::Error::other(ESLURM_ALREADY_DONE.text()));
        }
        if written.is_some() {
            return Err(io::Error::other("the job has a display already"));
        }
        let (number, listeners) = listener::bind().await?;
        let authority = Authority::of(&state.launch, number);
        let authority = authority.ok_or_else(|| io::Error::other(ESLURM_X11_NOT_AVAIL.text()))?;
        let (name, path) = (format!("localhost:{number}.0"), authority.path.clone());
        let wrote = as_user::run(state, || authority.write(&cookie)).await;
        wrote.map_err(|e| io::Error::other(format!("cannot write {path}: {e}")))?;
        *written = Some(authority);
        fs::write(paths::X11, format!("DISPLAY={name}\0XAUTHORITY={path}\0"))?;
        let clients = Mutex::new(listener::accept(listeners, cookie));
        self.opened.get_or_init(|| OpenDisplay { name, clients, streams: Semaphore::new(X11_STREAMS_MAX) });
        Ok(())
    }

    /// Removes the cookie. The port closes with this process.
    pub(crate) async fn close(&self, state: &StepState) {
        let Some(authority) = self.authority.lock().await.take() else { return };
        if let Err(e) = as_user::run(state, || authority.remove()).await {
            warn!("cannot remove the X11 cookie in {}: {e}", authority.path);
        }
    }
}
