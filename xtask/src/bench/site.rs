//! A cluster for measurements: Muster's demo cluster or Slurm 26.05, each in its own directory.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use anyhow::{Context, Result, ensure};

/// A running cluster. It ends when this value is dropped.
pub(super) struct Site {
    pub(super) name: &'static str,
    pub(super) directory: PathBuf,
    path: String,
    stop: Vec<String>,
}

impl Site {
    /// Three controllers, four nodes of 64 CPUs, by `deploy/demo up`.
    pub(super) fn muster() -> Result<Self> {
        Self::muster_with(&[])
    }

    /// The same, with the programs in `folder`, which may be of another version.
    pub(super) fn other(folder: &Path) -> Result<Self> {
        let folder = folder.canonicalize().with_context(|| folder.display().to_string())?;
        Self::demo("other", &[("MUSTER_BIN_DIR", folder.display().to_string())])
    }

    /// The same, with variables for `deploy/demo`.
    pub(super) fn muster_with(variables: &[(&str, String)]) -> Result<Self> {
        Self::demo("muster", variables)
    }

    pub(super) fn demo(name: &'static str, variables: &[(&str, String)]) -> Result<Self> {
        let directory = fresh_directory(&format!("{name}-bench"))?;
        let script = deploy("demo");
        let mut start = Command::new(&script);
        let cpus = std::env::var("MUSTER_DEMO_CPUS").unwrap_or_else(|_| "64".into());
        start.arg("up").env("MUSTER_DEMO_DIR", &directory).env("MUSTER_DEMO_CPUS", cpus);
        start.env("MUSTER_DEMO_PROFILE", std::env::var("MUSTER_DEMO_PROFILE").unwrap_or_else(|_| "release".into()));
        start.envs(variables.iter().map(|(name, value)| (name, value)));
        eprintln!("starting {name} in {}", directory.display());
        ensure!(start.stdout(std::io::stderr()).status()?.success(), "deploy/demo up failed");
        let path = format!("{}:{}", directory.join("bin").display(), std::env::var("PATH").unwrap_or_default());
        Ok(Self { name, directory, path, stop: vec![script, "stop".into()] })
    }

    /// One slurmctld, and four nodes of the same size, by `deploy/peer` with these variables.
    pub(super) fn slurm(variables: &[(&str, &str)]) -> Result<Self> {
        let directory = fresh_directory("slurm-bench")?;
        let script = deploy("peer");
        eprintln!("starting Slurm in {}", directory.display());
        let mut start = Command::new(&script);
        start.arg("start").arg(&directory).envs(variables.iter().copied());
        let status = start.stdout(std::io::stderr()).status()?;
        ensure!(status.success(), "deploy/peer start failed");
        let path = format!("{}:{}", directory.join("bin").display(), std::env::var("PATH").unwrap_or_default());
        let stop = vec![script, "stop".into(), directory.display().to_string()];
        Ok(Self { name: "slurm", directory, path, stop })
    }

    /// A command of this cluster, by name. It runs in the scratch folder, with only this cluster's environment.
    pub(super) fn command(&self, program: &str) -> Command {
        let found = self.path.split(':').map(|folder| Path::new(folder).join(program)).find(|path| path.exists());
        let mut command = Command::new(found.unwrap_or_else(|| program.into()));
        for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("SLURM_")) {
            command.env_remove(name);
        }
        command.env("PATH", &self.path).env("SLURM_CONF", self.directory.join("etc/slurm.conf"));
        command.env("MUSTER_DEMO_DIR", &self.directory).current_dir(&self.directory);
        command
    }

    /// Runs the command to its end. An error contains its output.
    pub(super) fn run(&self, program: &str, arguments: &[&str]) -> Result<String> {
        let output: Output = self.command(program).args(arguments).output().with_context(|| program.to_owned())?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "{} {program} {arguments:?}: {said}", self.name);
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// The pid of a daemon.
    pub(super) fn pid(&self, daemon: &str) -> Result<String> {
        let path = self.directory.join(format!("run/{daemon}.pid"));
        Ok(std::fs::read_to_string(&path).with_context(|| path.display().to_string())?.trim().to_owned())
    }

    /// Cancels all jobs and waits until none is left.
    pub(super) fn clear(&self) -> Result<()> {
        let user = self.run("id", &["-un"])?;
        self.run("scancel", &["-u", user.trim()])?;
        self.wait_empty()
    }

    /// Waits until no job is pending, running or completing.
    pub(super) fn wait_empty(&self) -> Result<()> {
        while !self.run("squeue", &["-h"])?.trim().is_empty() {
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        Ok(())
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let _ = Command::new(&self.stop[0]).args(&self.stop[1..]).env("MUSTER_DEMO_DIR", &self.directory).status();
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// Path of a script in deploy/.
pub(super) fn deploy(name: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask stands in the workspace");
    root.join("deploy").join(name).display().to_string()
}

fn fresh_directory(name: &str) -> Result<PathBuf> {
    let directory = std::env::temp_dir().join(format!("{name}-{}", std::process::id()));
    std::fs::create_dir(&directory).with_context(|| format!("{}", directory.display()))?;
    Ok(directory)
}
