//! One controller on loopback with the nodes of the corpus. Its jobs are held, so it needs no node daemon.

use std::collections::BTreeMap;
use std::io::Write;
use std::net::TcpListener;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};

use super::corpus::{Fields, fields};

/// It ends when this value is dropped.
pub(super) struct Site {
    directory: PathBuf,
    programs: PathBuf,
    controller: Child,
}

impl Site {
    pub(super) fn start() -> Result<Self> {
        let programs = programs()?;
        // In memory, because each submit waits for the disk.
        let directory = Path::new("/dev/shm").join(format!("muster-requests-{}", std::process::id()));
        std::fs::create_dir(&directory)?;
        std::fs::write(directory.join("slurm.conf"), configuration(&directory)?)?;
        let mut controller = Command::new(programs.join("muster-controller"));
        controller.args(["-D", "--name", "c1", "-f"]).arg(directory.join("slurm.conf")).stdout(Stdio::null());
        let site = Self { controller: controller.spawn().context("muster-controller")?, directory, programs };
        site.must("muster", &["init"])?;
        Ok(site)
    }

    /// The job id, or the exit code and the last line of the error.
    pub(super) fn submit(&self, script: &str) -> Result<Result<String, (i32, String)>> {
        let mut sbatch = self.command("sbatch", &["-H", "--parsable"]).stdin(Stdio::piped()).spawn()?;
        sbatch.stdin.take().context("no pipe")?.write_all(script.as_bytes())?;
        let output = sbatch.wait_with_output()?;
        let last = |bytes: &[u8]| String::from_utf8_lossy(bytes).lines().last().unwrap_or_default().to_owned();
        Ok(match output.status.code().unwrap_or(-1) {
            0 => Ok(last(&output.stdout)),
            code => Err((code, last(&output.stderr))),
        })
    }

    /// All jobs, by id.
    pub(super) fn jobs(&self) -> Result<BTreeMap<String, Fields>> {
        let text = self.must("scontrol", &["-o", "show", "job"])?;
        Ok(text
            .lines()
            .map(|line| fields(line.split(' ')))
            .filter_map(|job| Some((job.get("JobId")?.clone(), job)))
            .collect())
    }

    fn must(&self, name: &str, words: &[&str]) -> Result<String> {
        let output = self.command(name, words).output()?;
        ensure!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    }

    fn command(&self, name: &str, words: &[&str]) -> Command {
        let mut command = Command::new(self.programs.join("muster"));
        command.arg0(name).args(words).env_clear().env("SLURM_CONF", self.directory.join("slurm.conf"));
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let _ = self.controller.kill().and_then(|()| self.controller.wait());
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// `MUSTER_BIN_DIR`, else the folder of this program, after a build.
fn programs() -> Result<PathBuf> {
    if let Some(folder) = std::env::var_os("MUSTER_BIN_DIR") {
        return Ok(std::path::absolute(folder)?);
    }
    ensure!(
        Command::new(env!("CARGO")).args(["build", "--workspace", "--bins"]).status()?.success(),
        "the build failed"
    );
    Ok(std::env::current_exe()?.with_file_name(""))
}

fn configuration(directory: &Path) -> Result<String> {
    let (first, second) = (TcpListener::bind("127.0.0.1:0")?, TcpListener::bind("127.0.0.1:0")?);
    let (port, replica_port) = (first.local_addr()?.port(), second.local_addr()?.port());
    let (user, directory) = (String::from_utf8(Command::new("id").arg("-un").output()?.stdout)?, directory.display());
    Ok(format!(
        "SlurmctldHost=c1(127.0.0.1)\nSlurmctldPort={port}\nSlurmctldParameters=muster_replica_port={replica_port}\n\
         SlurmUser={user}\nAuthType=auth/none\nTLSType=tls/none\nSlurmctldDebug=error\nStateSaveLocation={directory}/state\n\
         SlurmctldPidFile={directory}/pid\n{}",
        include_str!("../../requests/site.conf")
    ))
}
