//! Programs of the site that run on this node as the daemon's user: prolog, epilog, health check, reboot, feature helpers,
//! and the program for steps that cannot be killed.

mod features;
mod output;
mod plugin_host;
mod plugins;
mod running;

use std::path::Path;
use std::time::Duration;

use muster_channel::outside::{Lane, PATH, programs};
use muster_dialect::conf::{FeatureHelpers, HealthCheck, JobContainer, NamespaceScript};
use muster_dialect::hook_variables;
use muster_dialect::sluid::sluid;
use muster_dialect::step::PROLOG_LACKS_MEMORY;
use muster_dialect::variables::{Node, gpus};
use muster_model::agent::StepKey;
use muster_proto::wire::PrepareAttempt;
use muster_spank::Callback;
use rustix::process::{Signal, getpid, kill_process};
use tracing::{info, warn};

use crate::containment::cgroup::hook::HookGroups;
use crate::containment::daemon_children;
use crate::host::shortage;
use crate::job_variables;
pub(crate) use output::output_of;
pub use plugin_host::host_plugins;
pub use plugins::NodePlugins;
use running::{Deadline, quiet, run, run_in, wait};

/// Before each variable whose name comes from the job. So its user cannot set `LD_PRELOAD` or `PATH`.
const CONTROL_PREFIX: &str = "SPANK_";

/// Threads that start the programs of one key. A path that hangs takes only a few of them.
const STARTS_MAX: usize = 32;
/// `UnkillableStepProgram` is killed after this time. It may wait for the same file server as the step.
const UNKILLABLE_RUN_MAX: Duration = Duration::from_secs(300);

static PROLOG: Lane = Lane::new("Prolog", STARTS_MAX);
static EPILOG: Lane = Lane::new("Epilog", STARTS_MAX);
static NAMESPACE_SCRIPTS: Lane = Lane::new("job_container.conf", STARTS_MAX);
static HEALTH_CHECK: Lane = Lane::new("HealthCheckProgram", STARTS_MAX);
static UNKILLABLE_STEP: Lane = Lane::new("UnkillableStepProgram", STARTS_MAX);
static REBOOT: Lane = Lane::new("RebootProgram", 1);

/// With `PrologFlags=Serial`, a prolog or an epilog runs only while it holds this. The others wait in the order of their arrival.
static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

type Variables = Vec<(String, String)>;

/// The site's programs, as configured.
#[derive(Clone, Debug, Default)]
pub struct Hooks {
    /// `RebootProgram`: a command line for the shell.
    pub reboot: Option<String>,
    /// `SlurmdParameters=shutdown_on_reboot`.
    pub shuts_down_on_reboot: bool,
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
    /// `PrologFlags=Serial`.
    pub is_serial: bool,
    /// `PrologFlags=RunInJob`.
    pub runs_in_job: bool,
    /// `PrologTimeout`.
    pub prolog_timeout_s: Option<u32>,
    /// `EpilogTimeout`.
    pub epilog_timeout_s: Option<u32>,
    /// `TaskProlog`.
    pub task_prolog: Option<String>,
    /// `TaskEpilog`.
    pub task_epilog: Option<String>,
    /// `UnkillableStepProgram`.
    pub unkillable_step: Option<String>,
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
        let mut command = quiet(Path::new("/bin/sh"));
        match features {
            "" => command.args(["-c", line]),
            _ => command.args(["-c", &format!("{line} \"$1\""), "sh", features]),
        };
        command.env_clear().env("PATH", PATH).envs(node.identity()).current_dir("/");
        let start = REBOOT.io("/bin/sh", Duration::MAX, move || command.spawn());
        let ended = match daemon_children::start_in_lane(start).await {
            Ok(child) => wait(child, Deadline::after(Duration::MAX)).await,
            Err(why) => Err(why.to_string()),
        };
        if let Err(why) = ended {
            warn!("RebootProgram {line}: {why}");
        }
        if self.hooks.shuts_down_on_reboot {
            info!("shutdown_on_reboot: this daemon ends");
            // A process may always signal itself.
            let _ = kill_process(getpid(), Signal::TERM);
        }
    }

    /// Runs `HealthCheckProgram`. As in Slurm, its exit status has no effect: it drains the node by itself.
    pub(crate) async fn check_health(&self) {
        let HealthCheck { program: Some(program), timeout_s, .. } = &self.hooks.health_check else { return };
        let limit = Duration::from_secs((*timeout_s).max(1).into());
        if let Err(why) = run(&HEALTH_CHECK, Path::new(program), &self.node_variables(), limit).await {
            warn!("HealthCheckProgram {program}: {why}");
        }
    }

    /// Runs `UnkillableStepProgram`. As in Slurm, steps such as `batch` are named by their numbers.
    pub(crate) async fn on_unkillable_step(&self, job_id: u32, step: StepKey) {
        let Some(program) = &self.hooks.unkillable_step else { return };
        let ids = [
            ("SLURM_JOB_ID", job_id.to_string()),
            ("SLURM_JOB_SLUID", sluid(step.attempt.sluid)),
            ("SLURM_STEP_ID", step.step.to_string()),
        ];
        let mut variables = self.node_variables();
        variables.extend(ids.map(owned));
        info!("running UnkillableStepProgram {program}");
        if let Err(why) = run(&UNKILLABLE_STEP, Path::new(program), &variables, UNKILLABLE_RUN_MAX).await {
            warn!("UnkillableStepProgram {program}: {why}");
        }
    }

    fn node_variables(&self) -> Variables {
        let node = Node { name: self.node_name, slurm_conf: self.slurm_conf, ..Node::default() };
        node.identity().into_iter().chain([("PATH", PATH.to_owned())]).map(owned).collect()
    }

    /// Runs the programs line by line, and those of one pattern in the reverse order of their names, as Slurm does. Stops at the
    /// first that fails, and returns the node's drain reason.
    pub(crate) async fn run(
        &self,
        hook: Hook,
        prepare: &PrepareAttempt,
        groups: Option<HookGroups>,
    ) -> Result<(), String> {
        let (patterns, timeout_s, name, callback) = match hook {
            Hook::Prolog => (&self.hooks.prolog, self.hooks.prolog_timeout_s, "Prolog", Callback::JobProlog),
            Hook::Epilog => (&self.hooks.epilog, self.hooks.epilog_timeout_s, "Epilog", Callback::JobEpilog),
        };
        let lane = if hook == Hook::Prolog { &PROLOG } else { &EPILOG };
        let limit = timeout_s.map_or(Duration::MAX, |seconds| Duration::from_secs(u64::from(seconds)));
        let variables = self.variables(hook, prepare);
        let failed = |what: &str, why: String| {
            warn!("{name} {what}: {why}");
            format!("{name} error")
        };
        let _turn = if self.hooks.is_serial { Some(TURN.lock().await) } else { None };
        let ran = self.hooks.plugins.run(callback, &variables, limit).await;
        ran.map_err(|why| failed("of SPANK plug-ins", why))?;
        for pattern in patterns {
            let copy = pattern.clone();
            let found = shortage::call(lane, pattern, limit, move || programs(&copy)).await;
            for program in found.map_err(|why| failed(pattern, why.to_string()))?.into_iter().rev() {
                let ran = run_in(groups.as_ref(), lane, &program, &variables, limit).await;
                if ran.is_err() && groups.as_ref().is_some_and(HookGroups::has_exceeded_memory) {
                    warn!("{name} {}: {PROLOG_LACKS_MEMORY}", program.display());
                    return Err(PROLOG_LACKS_MEMORY.to_owned());
                }
                ran.map_err(|why| failed(&program.to_string_lossy(), why))?;
                info!("{} succeeded", program.display());
            }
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
        let ran = run(&NAMESPACE_SCRIPTS, Path::new(&script.path), &variables, limit).await;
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
