//! The steps of sgather. `tar` packs the source on a node, and unpacks the step's output on this host.

use std::io::{self, BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

use muster_dialect::hostlist;

/// The line before the archive. The site's prologs and plug-ins may have printed others.
const ARCHIVE_MARK: &str = "sgather: the archive begins";
/// Beginnings of the variables that lead srun to the job. Other variables would shape the step, or change its output.
const KEPT_VARIABLES: [&str; 5] =
    ["SLURM_CLUSTER", "SLURM_CONF", "SLURM_JOB_ID", "SLURM_SACK", "SLURM_WORKING_CLUSTER"];
const DROPPED_VARIABLES: [&str; 4] = ["SLURM_", "SRUN_", "_SLURM_SPANK_", "TAR_OPTIONS"];

/// What is copied, and how.
pub(super) struct Transfer<'a> {
    /// The absolute path of the directory that has the source.
    pub(super) directory: &'a Path,
    pub(super) name: &'a Path,
    pub(super) destination: &'a str,
    pub(super) compresses: bool,
    pub(super) skips_missing: bool,
    pub(super) preserves: bool,
    pub(super) is_recursive: bool,
}

impl Transfer<'_> {
    /// Returns the path of the copy, which appears only when it is complete. `None`: the node lacks the source.
    pub(super) fn copy_from(&self, node: &str) -> io::Result<Option<PathBuf>> {
        let copy = std::path::absolute(format!("{}.{node}", self.destination))?;
        let parent = copy.parent().unwrap_or(&copy).canonicalize()?;
        if let Ok(source) = self.directory.join(self.name).canonicalize()
            && (parent.starts_with(&source) || copy.canonicalize().is_ok_and(|it| it == source))
        {
            return Err(io::Error::other("the copy would be part of the source"));
        }
        let staging = tempfile::Builder::new().prefix(".sgather").tempdir_in(parent)?;
        let mut command = srun(&[node.to_owned()]);
        command.args(["/bin/sh", "-c", self.packing_script().as_str(), "sgather"]);
        command.arg(self.directory).arg(self.name);
        let mut step = command.stdout(Stdio::piped()).spawn()?;
        let output = BufReader::new(step.stdout.take().expect("it is a pipe"));
        let unpacked = self.unpack(output, staging.path());
        let status = step.wait()?;
        let has_source = unpacked?;
        check("the step", status)?;
        if has_source {
            std::fs::rename(staging.path().join(self.name), &copy)?;
            return Ok(Some(copy));
        }
        if self.skips_missing { Ok(None) } else { Err(io::Error::other("the source does not exist")) }
    }

    pub(super) fn remove_sources(&self, nodes: &[String]) -> io::Result<()> {
        let option = if self.is_recursive { "-rf" } else { "-f" };
        let mut command = srun(nodes);
        command.args(["rm", option]).arg(self.directory.join(self.name));
        check("the step", command.stdout(Stdio::null()).status()?)
    }

    /// The script takes the directory and the name as arguments. Without a source, it prints nothing.
    fn packing_script(&self) -> String {
        let mut script = r#"[ -e "$1/$2" ] || exit 0; "#.to_owned();
        if !self.is_recursive {
            script += r#"[ ! -d "$1/$2" ] || { echo "sgather: $1/$2 is a directory: use -r" >&2; exit 1; }; "#;
        }
        let options = if self.compresses { "-chzf" } else { "-chf" };
        format!(r#"{script}cd "$1" && echo && echo '{ARCHIVE_MARK}' && exec tar {options} - "./$2""#)
    }

    /// Returns whether `output` had an archive.
    fn unpack(&self, mut output: impl BufRead, directory: &Path) -> io::Result<bool> {
        let mut lines = (&mut output).split(b'\n').map_while(Result::ok);
        if !lines.any(|line| line == ARCHIVE_MARK.as_bytes()) {
            return Ok(false);
        }
        let mut command = Command::new("tar");
        command.args([if self.compresses { "-xzf" } else { "-xf" }, "-", "--no-same-owner"]);
        command.arg(if self.preserves { "-p" } else { "-m" });
        command.env_remove("TAR_OPTIONS").current_dir(directory);
        let mut tar = command.stdin(Stdio::piped()).spawn()?;
        // tar stops reading at the end of the archive, which an epilog's lines may follow. Its status decides.
        let _closed = io::copy(&mut output, &mut tar.stdin.take().expect("it is a pipe"));
        check("tar", tar.wait()?)?;
        io::copy(&mut output, &mut io::sink())?;
        Ok(true)
    }
}

/// A step with one task on each of the nodes. It does not wait for the job's other steps.
fn srun(nodes: &[String]) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.arg0("srun").stdin(Stdio::null());
    command.args(["--job-name=sgather", "--quiet", "--overlap", "--mem=0", "--mpi=none", "--chdir=/"]);
    command.arg(format!("--nodelist={}", hostlist::fold(nodes)));
    command.arg(format!("--nodes={}", nodes.len()));
    command.arg(format!("--ntasks={}", nodes.len()));
    for (name, _) in std::env::vars_os() {
        let is_among = |starts: &[&str]| starts.iter().any(|start| name.to_string_lossy().starts_with(start));
        if is_among(&DROPPED_VARIABLES) && !is_among(&KEPT_VARIABLES) {
            command.env_remove(&name);
        }
    }
    command
}

fn check(program: &str, status: ExitStatus) -> io::Result<()> {
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("{program} has failed ({status})"))) }
}
