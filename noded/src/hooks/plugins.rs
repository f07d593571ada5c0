//! Starts the processes of `plugin_host`, and logs what they say.

use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_spank::{Callback, Plugstack};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::{Child, ChildStderr};
use tokio::sync::watch;
use tracing::{Instrument, info, warn};

use super::running::{Deadline, quiet, start, wait};
use super::{STARTS_MAX, Variables};
use crate::host::shortage;

/// For slurmd_exit.
const EXIT_MAX: Duration = Duration::from_secs(5);
/// One line of a plug-in in the log. A longer one is split.
const LINE_BYTES_MAX: u64 = 8 * 1024;

static PLUGINS: Lane = Lane::new("PlugStackConfig", STARTS_MAX);

/// The SPANK plug-ins of this node.
#[derive(Clone, Debug, Default)]
pub struct NodePlugins {
    /// The node daemon's own.
    pub program: PathBuf,
    /// Each process reads it anew.
    pub plugstack: Plugstack,
}

impl NodePlugins {
    /// Keeps a process for the context `slurmd`, and replaces it for each new value, until that is `None`.
    pub async fn daemon_loop(mut wanted: watch::Receiver<Option<Self>>) {
        let inherited =
            std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let variables: Variables = inherited.filter(|(name, _)| name != "NOTIFY_SOCKET").collect();
        loop {
            let Some(plugins) = wanted.borrow_and_update().clone() else { return };
            let child = tokio::select! {
                started = plugins.start_for_daemon(&variables) => {
                    started.inspect_err(|e| warn!("spank: cannot run init: {e}")).unwrap_or_default()
                }
                changed = wanted.changed() => match changed {
                    Ok(()) => continue,
                    Err(_) => return,
                },
            };
            if wanted.changed().await.is_err() {
                return;
            }
            // Waiting closes its standard input.
            if let Some(child) = child
                && let Err(why) = wait(child, Deadline::after(EXIT_MAX)).await
            {
                warn!("spank: init or slurmd_exit: {why}");
            }
        }
    }

    /// Runs the callback of a prolog or an epilog, if the node has plug-ins.
    pub(super) async fn run(&self, callback: Callback, variables: &Variables, limit: Duration) -> Result<(), String> {
        let deadline = Deadline::after(limit);
        let plugstack = self.plugstack.clone();
        let has_plugins = move || !plugstack.is_empty();
        if !shortage::call(&PLUGINS, &self.plugstack.path, limit, has_plugins).await.map_err(|e| e.to_string())? {
            return Ok(());
        }
        let child = self.start(callback, variables, deadline).await.map_err(|e| e.to_string())?;
        wait(child, deadline).await
    }

    /// `None`: there are no plug-ins.
    async fn start_for_daemon(&self, variables: &Variables) -> io::Result<Option<Child>> {
        let plugstack = self.plugstack.clone();
        if shortage::call(&PLUGINS, &self.plugstack.path, Duration::MAX, move || plugstack.is_empty()).await? {
            return Ok(None);
        }
        self.start(Callback::Init, variables, Deadline::after(Duration::MAX)).await.map(Some)
    }

    async fn start(&self, callback: Callback, variables: &Variables, deadline: Deadline) -> io::Result<Child> {
        let command = || {
            let mut command = quiet(&self.program);
            command.args(["spank", callback.name(), &self.plugstack.path, &self.plugstack.directories]);
            command.stdin(Stdio::piped()).stderr(Stdio::piped());
            command
        };
        let mut child = start(&PLUGINS, command, variables, deadline).await?;
        muster_channel::spawn(log_loop(child.stderr.take().expect("it is a pipe")).in_current_span());
        Ok(child)
    }
}

async fn log_loop(pipe: ChildStderr) {
    let (mut reader, mut line) = (BufReader::new(pipe), Vec::new());
    while let Ok(1..) = (&mut reader).take(LINE_BYTES_MAX).read_until(b'\n', &mut line).await {
        let text = String::from_utf8_lossy(line.trim_ascii_end());
        match text.strip_prefix("error: ") {
            Some(text) => warn!("{text}"),
            None => info!("{text}"),
        }
        line.clear();
        tokio::task::yield_now().await;
    }
}
