//! The installed program, and the restart into it, for `muster upgrade`.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::Peer;
use muster_proto::wire::{DaemonProgram, Signed, UpgradeDaemon};
use tokio::process::Command;
use tonic::Status;
use tracing::info;

use super::context::NodeApi;
use crate::containment::daemon_children;
use crate::host::own_program::OWN_PROGRAM;

/// How long the installed program may take to print its version.
const VERSION_WAIT_MAX: Duration = Duration::from_secs(20);

impl NodeApi {
    /// For root and SlurmUser. The daemon never restarts into a program that does not run on this host.
    pub(super) async fn upgrade_daemon(&self, peer: &Peer, signed: Signed) -> Result<DaemonProgram, Status> {
        let (speaker, _open, request): (_, _, UpgradeDaemon) = self.open(peer, &signed).await?;
        let refused = |refusal: String| Ok(DaemonProgram { refusal, ..DaemonProgram::default() });
        if !self.is_admin(speaker.uid) {
            return refused("only root and SlurmUser may upgrade nodes".into());
        }
        let path = self.steps.program().ok_or_else(|| Status::unimplemented("this node has no program"))?;
        let installed_version = match version_of(&path).await {
            Ok(version) => version,
            Err(why) => return refused(format!("{} does not run: {why}", path.display())),
        };
        let installed = path.clone();
        let replaced = match OWN_PROGRAM.call(path.display(), VERSION_WAIT_MAX, move || is_replaced(&installed)).await {
            Ok(replaced) => replaced,
            Err(why) => return refused(why.to_string()),
        };
        if request.restart {
            info!("uid {} restarts this daemon into version {installed_version}", speaker.uid);
            self.restart.notify_one();
        }
        let problem = self.steps.check().await.err().unwrap_or_default();
        Ok(DaemonProgram { installed_version, replaced, problem, refusal: String::new() })
    }
}

/// Whether the file at `path` is another one than this process runs.
///
/// Blocks: it looks at the file.
fn is_replaced(path: &Path) -> bool {
    let identity = |path: &Path| path.metadata().ok().map(|file| (file.dev(), file.ino()));
    identity(path) != identity(Path::new("/proc/self/exe"))
}

/// The version in `slurm 26.05.0 (muster-noded 0.7.0)`.
async fn version_of(program: &Path) -> Result<String, String> {
    let mut command = Command::new(program);
    command.arg("--version").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = daemon_children::start_in_lane(OWN_PROGRAM.start(command, VERSION_WAIT_MAX)).await;
    let child = child.map_err(|e| e.to_string())?;
    let pid = child.id().unwrap_or(0) as i32;
    let output = tokio::time::timeout(VERSION_WAIT_MAX, child.wait_with_output()).await;
    daemon_children::forget(pid);
    let output = output.map_err(|_| format!("no answer within {VERSION_WAIT_MAX:?}"))?.map_err(|e| e.to_string())?;
    let (text, error) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    let version = text.trim().split_once("(muster-noded ").and_then(|(_, rest)| rest.strip_suffix(')'));
    let why = || error.lines().next().map_or_else(|| format!("no version, {}", output.status), str::to_owned);
    version.map(str::to_owned).ok_or_else(why)
}
