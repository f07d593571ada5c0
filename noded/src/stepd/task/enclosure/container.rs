//! `--container`: each task runs through the site's OCI runtime, with the commands of oci.conf.
//!
//! Everything here but `new` runs in a child with the user's rights, inside the task's cgroups. So a bundle can do nothing
//! that its user could not do.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use muster_dialect::step::StepId;
use nix::libc;
use nix::sys::prctl::set_child_subreaper;
use nix::sys::signal::SigSet;
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{Pid, getuid};

use super::bundle::{Bundle, CONFIG};
use super::exclusion::without_matches;
use crate::step_protocol::confinement::Runtime;
use crate::step_protocol::messages::Launch;
use crate::stepd::plan::environment::Environment;

const ENVIRONMENT: &str = "environment";
/// Searched for the runtime after the job's own `PATH`.
const SYSTEM_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The containers of one step.
pub(crate) struct Container<'a> {
    launch: &'a Launch,
    runtime: &'a Runtime,
    /// The user's bundle.
    pub(crate) bundle: String,
    /// Makes the names of directories unpredictable for other users.
    nonce: u64,
}

/// What the letters of patterns stand for.
type Letters = Vec<(char, Vec<String>)>;

impl<'a> Container<'a> {
    pub(super) fn new(launch: &'a Launch, runtime: &'a Runtime, bundle: String) -> Self {
        Self { launch, runtime, bundle, nonce: rand::random() }
    }

    /// Replaces this process by the runtime, or returns the exit code of the container.
    pub(crate) fn run(&self, task: u32, work_dir: &str, argv: &[String], env: &Environment) -> Result<i32> {
        let (directory, mut letters) = self.letters(task, work_dir);
        let root = self.write_files(&directory, &letters, argv, &without_matches(env, &self.runtime.env_exclude)?)?;
        let env = &without_matches(env, &self.runtime.runtime_env_exclude)?;
        letters.extend([('r', vec![root.to_string_lossy().into_owned()]), ('@', argv.to_vec())]);
        let command = |pattern| shell(pattern, &letters, env);
        if !self.runtime.run.is_empty() {
            return Err(command(&self.runtime.run).exec()).context("RunTimeRun");
        }
        // The container becomes a child of this process when the runtime has created it and ends.
        set_child_subreaper(true)?;
        ensure!(command(&self.runtime.create).status()?.success(), "RunTimeCreate failed");
        let state = command(&self.runtime.query).stderr(Stdio::inherit()).output()?.stdout;
        let state: serde_json::Value = serde_json::from_slice(&state).context("RunTimeQuery")?;
        let pid = state["pid"].as_i64().and_then(|pid| i32::try_from(pid).ok()).context("RunTimeQuery names no pid")?;
        // Not earlier: the container would inherit the mask.
        SigSet::all().thread_block()?;
        ensure!(command(&self.runtime.start).status()?.success(), "RunTimeStart failed");
        forward_signals(Pid::from_raw(pid))
    }

    /// Removes what is left of a task's container. Commands fail if the runtime has done that already.
    pub(crate) fn remove(&self, task: u32, work_dir: &str, pid: Option<i32>, env: &Environment) {
        let (directory, mut letters) = self.letters(task, work_dir);
        letters.extend(pid.map(|pid| ('p', vec![pid.to_string()])));
        if let Ok(env) = without_matches(env, &self.runtime.runtime_env_exclude) {
            self.runtime.cleanup.iter().for_each(|pattern| _ = shell(pattern, &letters, &env).status());
        }
        let _ = fs::remove_dir_all(directory);
    }

    /// Returns the root file system.
    fn write_files(&self, directory: &Path, letters: &Letters, argv: &[String], env: &Environment) -> Result<PathBuf> {
        make_private(directory).context(directory.display().to_string())?;
        let end = &self.runtime.variable_end;
        if !end.is_empty() {
            let text: String = env.iter().map(|(name, value)| format!("{name}={value}{end}")).collect();
            fs::write(directory.join(ENVIRONMENT), text)?;
        }
        if self.runtime.ignores_config_json {
            return Ok(PathBuf::from(&self.bundle));
        }
        let mut bundle = Bundle::read(Path::new(&self.bundle))?;
        bundle.disable_hooks(&self.runtime.disabled_hooks);
        if !self.runtime.mount_spool_dir.is_empty() {
            // Slurm mounts the directory of the step, which has one of this name for each task.
            let pattern = format!("{}/task-%t", self.runtime.mount_spool_dir);
            bundle.bind(&directory.to_string_lossy(), &expand(&pattern, letters, str::to_owned));
        }
        let root = bundle.root.clone();
        fs::write(directory.join(CONFIG), bundle.for_task(argv, env, self.launch.step == StepId::BATCH.0))?;
        Ok(root)
    }

    /// The directory of the task's files, and the letters of oci.conf(5).
    fn letters(&self, task: u32, work_dir: &str) -> (PathBuf, Letters) {
        let order = self.launch.order.as_ref().expect("tasks come from an order");
        let ids = [
            ('j', self.launch.job_id().to_string()),
            ('n', self.launch.node_name.clone()),
            ('s', self.launch.step.to_string()),
            ('t', task.to_string()),
            ('u', order.job.as_ref().map(|job| job.identity.user_name.clone()).unwrap_or_default()),
            ('U', getuid().to_string()),
            ('Z', work_dir.to_owned()),
        ];
        let mut letters: Letters = ids.map(|(letter, text)| (letter, vec![text])).into();
        let parent = expand(&self.runtime.directory, &letters, str::to_owned);
        let directory = format!("{parent}/oci-{:016x}-{task}", self.nonce);
        let bundle = if self.runtime.ignores_config_json { &self.bundle } else { &directory };
        let paths = [('b', bundle.clone()), ('e', format!("{directory}/{ENVIRONMENT}")), ('m', directory.clone())];
        letters.extend(paths.map(|(letter, text)| (letter, vec![text])));
        (directory.into(), letters)
    }
}

/// Passes all signals on to a child until it ends, and returns its exit code. They have to be blocked.
fn forward_signals(child: Pid) -> Result<i32> {
    loop {
        match waitpid(child, Some(WaitPidFlag::WNOHANG))? {
            WaitStatus::Exited(_, code) => return Ok(code),
            WaitStatus::Signaled(_, signal, _) => return Ok(128 + signal as i32),
            _ => {}
        }
        let mut signal = 0;
        // SAFETY: the pointers are to live values. The wrappers of nix do not know real-time signals.
        unsafe {
            if libc::sigwait(SigSet::all().as_ref(), &mut signal) == 0 && signal != libc::SIGCHLD {
                libc::kill(child.as_raw(), signal);
            }
        }
    }
}

/// Makes a directory that no other user can enter or replace.
fn make_private(directory: &Path) -> Result<()> {
    if let Some(parent) = std::path::absolute(directory)?.parent() {
        DirBuilder::new().recursive(true).mode(0o755).create(parent)?;
        check_protected(parent)?;
    }
    Ok(DirBuilder::new().mode(0o700).create(directory)?)
}

/// Fails if another user could replace a part of the path. It begins at the root, so what was checked cannot change.
fn check_protected(path: &Path) -> Result<()> {
    path.parent().map_or(Ok(()), check_protected)?;
    let about = fs::symlink_metadata(path)?;
    ensure!([0, getuid().as_raw()].contains(&about.uid()), "{} belongs to another user", path.display());
    if about.is_symlink() {
        // Without a slash at the end, which would hide a further link.
        let target: PathBuf = path.with_file_name(fs::read_link(path)?).components().collect();
        return check_protected(&target);
    }
    let is_protected = about.mode() & 0o022 == 0 || about.mode() & libc::S_ISVTX != 0;
    ensure!(is_protected, "others may write to {}, and it is not sticky", path.display());
    Ok(())
}

fn shell(pattern: &str, letters: &Letters, env: &Environment) -> Command {
    let path = env.get("PATH").map_or(SYSTEM_PATH.to_owned(), |own| format!("{own}:{SYSTEM_PATH}"));
    let mut command = Command::new("/bin/sh");
    command.arg("-c").arg(expand(pattern, letters, quoted)).env_clear().envs(env).env("PATH", path);
    command
}

/// Unknown letters stay as they are.
fn expand(pattern: &str, letters: &Letters, print: fn(&str) -> String) -> String {
    let replaced = |part: &str| match letters.iter().find(|(letter, _)| part.starts_with(*letter)) {
        Some((_, words)) => words.iter().map(|word| print(word)).collect::<Vec<_>>().join(" ") + &part[1..],
        None => format!("%{part}"),
    };
    let pieces = pattern.split("%%").map(|piece| {
        let mut parts = piece.split('%');
        parts.next().unwrap_or_default().to_owned() + &parts.map(replaced).collect::<String>()
    });
    pieces.collect::<Vec<_>>().join("%")
}

/// As one word of the shell.
fn quoted(word: &str) -> String {
    let is_plain = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c));
    if is_plain { word.to_owned() } else { muster_dialect::shell::quoted(word) }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn arguments_reach_the_runtime_unchanged() {
        let letters = vec![('@', ["it's $HOME", "", "%j"].map(String::from).into()), ('j', vec!["7".into()])];
        let output = shell("printf '<%%s>' %j.%x %@", &letters, &Environment::new()).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), "<7.%x><it's $HOME><><%j>");
    }

    #[test]
    fn a_directory_that_others_could_replace_is_refused() {
        let base = tempfile::Builder::new().permissions(fs::Permissions::from_mode(0o700)).tempdir().unwrap();
        let [open, link] = ["open", "link"].map(|name| base.path().join(name));
        make_private(&open.join("inner")).unwrap();
        symlink("open/inner", &link).unwrap();
        for (mode, is_made) in [(0o777, false), (0o1777, true)] {
            fs::set_permissions(&open, fs::Permissions::from_mode(mode)).unwrap();
            assert_eq!([&open, &link].map(|parent| make_private(&parent.join("a/b")).is_ok()), [is_made; 2]);
        }
    }
}
