//! Starts the processes of `plugin_host`, and logs what they say.

use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use muster_spank::{Callback, Plugstack};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::{Child, ChildStderr};
use tokio::sync::watch;
use tracing::{Instrument, info, warn};

use super::{Variables, quiet, start, wait};

/// For slurmd_exit.
const EXIT_MAX: Duration = Duration::from_secs(5);
const LINE_BYTES_MAX: u64 = 8 * 1024;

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
            let started = (!plugins.plugstack.is_empty()).then(|| plugins.start(Callback::Init, &variables));
            let child = started.and_then(|it| it.inspect_err(|e| warn!("spank: cannot run init: {e}")).ok());
            if wanted.changed().await.is_err() {
                return;
            }
            // Waiting closes its standard input.
            if let Some(child) = child
                && let Err(why) = wait(child, Some(EXIT_MAX)).await
            {
                warn!("spank: init or slurmd_exit: {why}");
            }
        }
    }

    pub(super) fn start(&self, callback: Callback, variables: &Variables) -> io::Result<Child> {
        let mut command = quiet(&self.program);
        command.args(["spank", callback.name(), &self.plugstack.path, &self.plugstack.directories]);
        command.stdin(Stdio::piped()).stderr(Stdio::piped());
        let mut child = start(command, variables)?;
        tokio::spawn(log_loop(child.stderr.take().expect("it is a pipe")).in_current_span());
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
