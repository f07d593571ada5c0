//! Runs `muster` on one node of a test job, with `srun` on this host.

use std::io;
use std::process::Stdio;

use tokio::io::AsyncReadExt;
use tokio::process::Command;
use tokio::time::timeout;

use super::super::verdict::Verdict::{self, Failed};
use super::job::TestJob;

/// What is read of each output of a step. Its tasks print a few lines.
const OUTPUT_BYTES_MAX: u64 = 1 << 20;
/// The caller's other variables could change the test, and are not for the owner of the job to read.
const KEPT_VARIABLES: [&str; 4] = ["SLURM_CONF", "SLURM_CONF_SERVER", "MUSTER_CONF", "MUSTER_HOME"];

/// What a step has printed until it ended, or until its time was over.
pub(super) struct StepOutput {
    pub(super) stdout: String,
    stderr: String,
    /// The exit code of `srun`. `None`: it has not ended in time.
    pub(super) code: Option<i32>,
}

impl StepOutput {
    /// The verdict for a step that has not printed what it should.
    pub(super) fn failure(&self) -> Verdict {
        if self.code.is_none() {
            return Failed("a step hangs".into());
        }
        let printed = Verdict::all_in(&self.stdout).into_iter().find(|it| matches!(it, Failed(_)));
        printed
            .unwrap_or_else(|| Failed(format!("a step has failed: {}", self.stderr.lines().next().unwrap_or_default())))
    }
}

impl TestJob<'_> {
    /// Runs `muster doctor task` with these words, and returns its verdicts.
    pub(super) async fn verdicts(&self, node: &str, options: &[&str], words: &[&str]) -> Result<Vec<Verdict>, Verdict> {
        let output = self.task(node, options, words).await?;
        let mut verdicts = Verdict::all_in(&output.stdout);
        if verdicts.is_empty() || output.code != Some(0) {
            verdicts.push(output.failure());
        }
        Ok(verdicts)
    }

    pub(super) async fn task(&self, node: &str, options: &[&str], words: &[&str]) -> Result<StepOutput, Verdict> {
        self.step(node, options, &[&["doctor", "task"], words].concat()).await
    }

    /// `options` are for `srun`, and `words` for `muster`. Fails if the step has ended because its job has.
    pub(super) async fn step(&self, node: &str, options: &[&str], words: &[&str]) -> Result<StepOutput, Verdict> {
        let output = self.srun(node, options, words).await.map_err(|why| Failed(format!("cannot run srun: {why}")))?;
        if output.code != Some(0) {
            self.look(1).await?;
        }
        Ok(output)
    }

    async fn srun(&self, node: &str, options: &[&str], words: &[&str]) -> io::Result<StepOutput> {
        let mut folder = std::env::current_exe()?;
        folder.pop();
        let mut command = Command::new("/proc/self/exe");
        command.arg0("srun").uid(self.trial.options.uid.as_raw()).gid(self.trial.options.gid.as_raw());
        command.env_clear().envs(KEPT_VARIABLES.iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
        command.env("PATH", format!("{}:/usr/local/bin:/usr/bin:/bin", folder.display()));
        command.arg(format!("--jobid={}", self.id)).arg(format!("--nodelist={node}"));
        command.args(["--nodes=1", "--ntasks=1", "--overlap", "--chdir=/", "--mpi=none"]).args(options);
        // The node searches for the program, because it may have it elsewhere.
        command.args(["/usr/bin/env", "muster"]).args(words);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn()?;
        let mut out = child.stdout.take().expect("it is a pipe").take(OUTPUT_BYTES_MAX);
        let mut err = child.stderr.take().expect("it is a pipe").take(OUTPUT_BYTES_MAX);
        let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
        let ended =
            async { tokio::try_join!(child.wait(), out.read_to_end(&mut stdout), err.read_to_end(&mut stderr)) };
        let ended = timeout(self.trial.wait, ended).await.ok().transpose()?;
        Ok(StepOutput {
            stdout: String::from_utf8_lossy(&stdout).into_owned(),
            stderr: String::from_utf8_lossy(&stderr).into_owned(),
            code: ended.map(|(status, ..)| status.code().unwrap_or(-1)),
        })
    }
}
