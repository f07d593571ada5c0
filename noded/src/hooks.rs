//! Programs of the site that run on this node as the daemon's user: prolog, epilog, health check, reboot and feature helpers.

mod features;
mod output;
mod plugin_host;
mod plugins;

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::programs;
use muster_dialect::conf::{FeatureHelpers, HealthCheck, JobContainer, NamespaceScript};
use muster_dialect::hook_variables;
use muster_dialect::variables::{Node, gpus};
use muster_proto::wire::PrepareAttempt;
use muster_spank::Callback;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tracing::{info, warn};

use crate::containment::{daemon_children, unprotect};
use crate::host::shortage;
use crate::job_variables;
pub(crate) use output::output_of;
pub use plugin_host::host_plugins;
pub use plugins::NodePlugins;

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// Longest `NAME=value` with its closing NUL that the kernel passes to a program, bytes (`MAX_ARG_STRLEN`).
const VARIABLE_BYTES_MAX: usize = 128 * 1024;
/// The same after the kernel refused all variables together, bytes. Some 20 of these and those of plug-ins fit
/// into the 128 KiB that it always takes.
const SHORT_BYTES_MAX: usize = 1024;
/// Before each variable whose name comes from the job. So its user cannot set `LD_PRELOAD` or `PATH`.
const CONTROL_PREFIX: &str = "SPANK_";

type Variables = Vec<(String, String)>;

/// The site's programs, as configured.
#[derive(Clone, Debug, Default)]
pub struct Hooks {
    /// `RebootProgram`: a command line for the shell.
    pub reboot: Option<String>,
    /// helpers.conf.
    pub features: FeatureHelpers,
    /// `HealthCheckProgram`, and when it runs.
    pub health_check: HealthCheck,
    /// The configured CPUs of this node. With all of them allocated, its state is `ALLOC`.
    pub node_cpus: u32,
    /// `Prolog`: paths, or patterns of paths, in the order of their lines.
    pub prolog: Vec<String>,
    /// `Epilog`, in the same form.
    pub epilog: Vec<String>,
    /// `PrologTimeout`.
    pub prolog_timeout_s: Option<u32>,
    /// `EpilogTimeout`.
    pub epilog_timeout_s: Option<u32>,
    /// `TaskProlog`.
    pub task_prolog: Option<String>,
    /// `TaskEpilog`.
    pub task_epilog: Option<String>,
    /// They run before `prolog` and before `epilog`.
    pub plugins: NodePlugins,
    /// The namespace that each job gets after `prolog`, or the error in this host's job_container.conf.
    pub job_container: Option<Result<JobContainer, String>>,
}

/// Which of the two runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hook {
    Prolog,
    Epilog,
}

/// Variables that are the same for all jobs of a node.
pub(crate) struct HookContext<'a> {
    pub(crate) hooks: &'a Hooks,
    pub(crate) node_name: &'a str,
    pub(crate) slurm_conf: &'a str,
}

impl HookContext<'_> {
    /// Runs `RebootProgram`, with `features` as its last argument unless that is empty. It is not killed when this daemon ends.
    pub(crate) async fn reboot(&self, features: &str) {
        let Some(line) = &self.hooks.reboot else {
            return warn!("cannot reboot: this node's slurm.conf has no RebootProgram");
        };
        let node = Node { name: self.node_name, slurm_conf: self.slurm_conf, ..Node::default() };
        let mut command = Command::new("/bin/sh");
        match features {
            "" => command.args(["-c", line]),
            _ => command.args(["-c", &format!("{line} \"$1\""), "sh", features]),
        };
        command.env_clear().env("PATH", PATH).envs(node.identity()).current_dir("/");
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        let ended = match daemon_children::start(|| command.spawn(), |child| child.id().map(|pid| pid as i32)) {
            Ok(child) => wait(child, None).await,
            Err(why) => Err(why.to_string()),
        };
        if let Err(why) = ended {
            warn!("RebootProgram {line}: {why}");
        }
    }

    /// Runs `HealthCheckProgram`. As in Slurm, its exit status has no effect: it drains the node by itself.
    pub(crate) async fn check_health(&self) {
        let HealthCheck { program: Some(program), timeout_s, .. } = &self.hooks.health_check else { return };
        let ended = match start(quiet(Path::new(program)), &self.node_variables()) {
            Ok(child) => wait(child, Some(Duration::from_secs((*timeout_s).max(1).into()))).await,
            Err(why) => Err(why.to_string()),
        };
        if let Err(why) = ended {
            warn!("HealthCheckProgram {program}: {why}");
        }
    }

    fn node_variables(&self) -> Variables {
        let node = Node { name: self.node_name, slurm_conf: self.slurm_conf, ..Node::default() };
        node.identity().into_iter().chain([("PATH", PATH.to_owned())]).map(owned).collect()
    }

    /// Runs the programs line by line, and those of one pattern by name. Stops at the first that fails, and returns the node's
    /// drain reason.
    pub(crate) async fn run(&self, hook: Hook, prepare: &PrepareAttempt) -> Result<(), String> {
        let (patterns, timeout_s, name, callback) = match hook {
            Hook::Prolog => (&self.hooks.prolog, self.hooks.prolog_timeout_s, "Prolog", Callback::JobProlog),
            Hook::Epilog => (&self.hooks.epilog, self.hooks.epilog_timeout_s, "Epilog", Callback::JobEpilog),
        };
        let limit = timeout_s.map(|seconds| Duration::from_secs(u64::from(seconds)));
        let variables = self.variables(hook, prepare);
        let failed = |what: &str, why: String| {
            warn!("{name} {what}: {why}");
            format!("{name} error")
        };
        let plugins = &self.hooks.plugins;
        if job_variables::has_plugins(prepare.facts.as_ref(), &plugins.plugstack) {
            run(|| plugins.start(callback, &variables), limit).await.map_err(|why| failed("of SPANK plug-ins", why))?;
        }
        for program in patterns.iter().flat_map(|pattern| programs(pattern)) {
            let ran = run(|| start(quiet(&program), &variables), limit).await;
            ran.map_err(|why| failed(&program.to_string_lossy(), why))?;
            info!("{} succeeded", program.display());
        }
        Ok(())
    }

    /// Runs a script of job_container.conf, with the variables of the hook `like` and `more`.
    pub(crate) async fn run_for_namespace(
        &self,
        script: &NamespaceScript,
        like: Hook,
        prepare: &PrepareAttempt,
        more: Vec<(&str, String)>,
    ) -> Result<(), String> {
        let mut variables = self.variables(like, prepare);
        variables.retain(|(name, _)| name != "SLURM_SCRIPT_CONTEXT");
        variables.extend(more.into_iter().map(owned));
        let limit = Duration::from_secs(script.wait_s.into());
        let ran = run(|| start(quiet(Path::new(&script.path)), &variables), Some(limit)).await;
        ran.map_err(|why| format!("{}: {why}", script.key))
    }

    fn variables(&self, hook: Hook, prepare: &PrepareAttempt) -> Variables {
        let (spec, facts) = (prepare.spec.clone().unwrap_or_default(), prepare.facts.clone().unwrap_or_default());
        let context = if hook == Hook::Prolog { "prolog_slurmd" } else { "epilog_slurmd" };
        let node = Node { name: self.node_name, slurm_conf: self.slurm_conf, cpus: facts.node_cpus };
        let gpu_indices = facts.gres.split(';').find_map(|kind| kind.strip_prefix("gpu:")).unwrap_or_default();
        let mut out = vec![("PATH", PATH.to_owned()), ("SLURM_SCRIPT_CONTEXT", context.to_owned())];
        let exec = &spec.exec;
        out.extend(hook_variables::request([&exec.std_in, &exec.std_out, &exec.std_err], &spec.request.features));
        if hook == Hook::Epilog {
            out.extend(hook_variables::exit(facts.wait_status, facts.derived_exit));
        }
        out.extend(node.identity());
        let job = job_variables::job(&spec, &facts);
        out.extend([job.for_hooks(), job.run(), job.terms()].concat());
        out.extend(gpus(gpu_indices));
        let control = job_variables::of_plugins(exec).into_iter();
        out.into_iter()
            .map(owned)
            .chain(control.map(|(name, value)| (format!("{CONTROL_PREFIX}{name}"), value)))
            .collect()
    }
}

fn owned((name, value): (&str, String)) -> (String, String) {
    (name.to_owned(), value)
}

async fn run(start: impl FnMut() -> io::Result<Child>, limit: Option<Duration>) -> Result<(), String> {
    let child = shortage::retry(shortage::NO_END, start).await.map_err(|e| e.to_string())?;
    wait(child, limit).await
}

async fn wait(mut child: Child, limit: Option<Duration>) -> Result<(), String> {
    let pid = child.id().unwrap_or(0) as i32;
    let status = match limit {
        None => child.wait().await,
        Some(limit) => match tokio::time::timeout(limit, child.wait()).await {
            Ok(status) => status,
            Err(_) => {
                kill_group(pid);
                let _ = child.wait().await;
                daemon_children::forget(pid);
                return Err(format!("still running after {limit:?}: killed"));
            }
        },
    };
    daemon_children::forget(pid);
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(status.to_string()),
        Err(e) => Err(e.to_string()),
    }
}

/// Starts the program. Texts of the job that are too long for the kernel are replaced by empty ones: they must not prevent it.
fn start(mut command: Command, variables: &Variables) -> io::Result<Child> {
    match spawn(&mut command, &shortened(variables, VARIABLE_BYTES_MAX)) {
        Err(e) if e.kind() == io::ErrorKind::ArgumentListTooLong => {
            spawn(&mut command, &shortened(variables, SHORT_BYTES_MAX))
        }
        spawned => spawned,
    }
}

fn quiet(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).kill_on_drop(true);
    command
}

fn spawn(command: &mut Command, variables: &Variables) -> io::Result<Child> {
    command.env_clear().envs(variables.iter().map(|(name, value)| (name, value))).current_dir("/");
    let child = daemon_children::start(|| command.spawn(), |child| child.id().map(|pid| pid as i32))?;
    unprotect(child.id());
    Ok(child)
}

/// Empties every value that is longer than `bytes_max` or has a NUL byte. All names stay, for programs under `set -u`.
fn shortened(variables: &Variables, bytes_max: usize) -> Variables {
    let shorten = |(name, value): &(String, String)| {
        let bytes = name.len() + value.len() + 2;
        if bytes <= bytes_max && !value.contains('\0') {
            return (name.clone(), value.clone());
        }
        warn!("prolog or epilog gets an empty {name}: it has {bytes} bytes of at most {bytes_max}, or a NUL byte");
        (name.clone(), String::new())
    };
    variables.iter().map(shorten).collect()
}

fn kill_group(leader: i32) {
    // Without a leader there is no group, and 0 would be this daemon's own.
    if leader > 0 {
        let _ = killpg(Pid::from_raw(leader), Signal::SIGKILL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_that_the_kernel_refuses_are_emptied() {
        let env = [
            ("SLURM_JOB_ID", "7".to_owned()),
            ("SLURM_JOB_COMMENT", "a".repeat(VARIABLE_BYTES_MAX - "SLURM_JOB_COMMENT=".len())),
            ("SLURM_JOB_NAME", "a\0b".to_owned()),
            ("SLURM_JOB_ACCOUNT", "a=b\nc".to_owned()),
        ];
        let given: Vec<String> =
            shortened(&env.map(owned).to_vec(), VARIABLE_BYTES_MAX).into_iter().map(|(_, value)| value).collect();
        assert_eq!(given, ["7", "", "", "a=b\nc"]);
    }

    #[tokio::test]
    async fn many_long_texts_do_not_prevent_a_program_from_starting() {
        let long = "a".repeat(VARIABLE_BYTES_MAX - 100);
        // More than any stack limit lets through: a quarter of it, and 6 MiB at most.
        let names = (0..64).map(|number| format!("TEXT_{number}"));
        let env: Variables = names.map(|name| (name, long.clone())).collect();
        assert!(start(quiet(Path::new("/bin/true")), &env).unwrap().wait().await.unwrap().success());
    }
}
