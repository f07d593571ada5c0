//! `--try`: runs a command on a temporary copy of a snapshot.
//!
//! Commands such as `sstat` call the nodes that the state names. So the command shares the copy's private network, from which
//! nothing reaches the site. No file of this host's configuration is read.
//!
//! May wait: it runs in place of the daemon.

use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;

use anyhow::{Context, Result};
use muster_controller::SnapshotCopy;
use muster_dialect::date;
use muster_model::cluster::Cluster;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};

use super::{backup, private_network};

/// The keys that listing commands take from their own slurm.conf. None of them names a host, a program or a path.
const KEYS_OF_COMMANDS: [&str; 4] = ["AccountingStorageType", "AccountingStorageTRES", "GresTypes", "TrackWCKey"];

/// Returns the exit code of the command. Without a command, it runs the user's shell.
pub(super) fn run(file: &Path, command: &[OsString]) -> Result<i32> {
    private_network::enter()
        .context("cannot create a network namespace for the copy: run this as root, outside of a container")?;
    let folder = tempfile::Builder::new().prefix("muster-copy-").permissions(Permissions::from_mode(0o700)).tempdir();
    let folder = folder.context("cannot create a folder for the copy: set TMPDIR")?;
    let store = folder.path().join("state");
    let restored = muster_raft_store::restore_copy(&store, backup::open(file)?);
    let (identity, cluster) = restored.with_context(|| format!("{} was not restored", file.display()))?;
    let conf_path = folder.path().join("slurm.conf");
    let text = slurm_conf(&cluster)?;
    fs::write(&conf_path, &text).with_context(|| conf_path.display().to_string())?;
    let time = date::iso((cluster.now_ms() / 1_000).cast_signed(), &muster_channel::time_zone());
    eprintln!("This is a read-only copy of cluster {} as of {time}.", cluster.meta().cluster_name);
    drop(cluster);
    tokio::runtime::Runtime::new()?.block_on(async {
        let files = [(conf_path.display().to_string(), text)].into_iter().collect();
        let copy = SnapshotCopy::start(store, identity, files).await?;
        let code = run_command(command, &conf_path).await;
        copy.stop().await;
        code
    })
}

/// The file that leads commands to the copy.
fn slurm_conf(cluster: &Cluster) -> Result<String> {
    let config = &cluster.config().context("this version cannot read the configuration of the snapshot")?.conf;
    let name = &config.cluster_name;
    let mut text = format!("ClusterName={name}\nSlurmctldHost=copy(127.0.0.1)\nAuthType=auth/none\nTLSType=tls/none\n");
    for key in KEYS_OF_COMMANDS {
        if let Some(value) = config.setting(key) {
            text += &format!("{key}={value}\n");
        }
    }
    Ok(text)
}

/// This process outlives the command, also after a signal, because it has to delete the copy.
async fn run_command(command: &[OsString], conf_path: &Path) -> Result<i32> {
    let shell = std::env::var_os("SHELL").unwrap_or_else(|| "/bin/sh".into());
    let (program, arguments) = command.split_first().unwrap_or((&shell, &[]));
    if command.is_empty() {
        eprintln!("The commands of this shell show the copy. \"exit\" deletes it.");
    }
    // A terminal sends SIGINT to the command too.
    let _interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hang_up = signal(SignalKind::hangup())?;
    let mut child = Command::new(program)
        .args(arguments)
        .env("SLURM_CONF", conf_path)
        .env_remove("SLURM_JWT")
        .spawn()
        .with_context(|| format!("cannot run {}", program.display()))?;
    loop {
        let received = tokio::select! {
            status = child.wait() => {
                let status = status?;
                return Ok(status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)));
            }
            _ = terminate.recv() => Signal::SIGTERM,
            _ = hang_up.recv() => Signal::SIGHUP,
        };
        if let Some(pid) = child.id() {
            kill(Pid::from_raw(pid.cast_signed()), received)?;
        }
    }
}
