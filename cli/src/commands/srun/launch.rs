//! What srun itself does around a step: it checks and copies the program, and runs its own prolog and epilog.

use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};

use muster_dialect::variables::PRESERVED;
use muster_dialect::{cpus_per_node, hostlist};
use muster_fields::request::OptionError;
use muster_proto::durable::StepSpec;
use muster_proto::wire::StepMade;
use nix::unistd::{AccessFlags, access};
use tokio::process::Command;

use super::broadcast::Broadcast;
use super::tasks::exit_code;
use super::{mpi, multi_prog};
use crate::connect::{Reach, Reporter, Site, Variables, failed, os_error, user_name};
use crate::request::{Draft, Source, plugins};

/// Applies what follows from options and the command, before the size of the step is decided.
pub(super) fn complete(draft: &mut Draft, command: &[String]) -> Result<(), OptionError> {
    if draft.client.launch.external_launcher {
        // The daemons of mpirun get everything that the job has on their nodes, beside any other step.
        for (name, value) in [("overlap", ""), ("whole", ""), ("mpi", "none"), ("cpu-bind", "none"), ("mem", "0")] {
            draft.apply(name, Some(value), Source::Environment)?;
        }
        draft.job.request.tres_per_task.clear();
        draft.step.gpu_bind.clear();
    }
    match command.first() {
        Some(path) if draft.step.multi_prog => multi_prog::read(draft, path),
        _ => Ok(()),
    }
}

#[derive(Clone, Debug)]
pub(super) struct Launch {
    /// Nodes that srun connects to itself.
    pub(super) tree_width: u32,
    /// `--no-kill`.
    pub(super) survives_node_failure: bool,
    broadcast: Option<Broadcast>,
    prolog: Option<String>,
    epilog: Option<String>,
    /// As the user wrote it.
    command: Vec<String>,
}

impl Launch {
    /// Also completes `spec`.
    pub(super) fn plan(draft: &Draft, site: &Site, spec: &mut StepSpec) -> Result<Self, OptionError> {
        let (options, config, command) = (&draft.client.launch, &site.config, spec.exec.args.clone());
        mpi::choose(spec, if draft.client.interactive { "none" } else { &config.mpi_default })?;
        let tests = config.launch_parameters.contains_key("test_exec") || std::env::var_os("SLURM_TEST_EXEC").is_some();
        let broadcast = match &options.broadcast {
            // As in Slurm, the file of `--multi-prog` is copied, and the programs that it names are not.
            Some(given) if spec.multi_prog => Some(Broadcast::plan(command[0].clone(), given, draft, site, spec)?),
            Some(given) => Some(Broadcast::plan(find_program(spec)?, given, draft, site, spec)?),
            None if tests && !spec.multi_prog => find_program(spec).map(|_| None)?,
            None => None,
        };
        let script = |own: &Option<String>, of_site: &Option<String>| {
            own.clone()
                .or_else(|| of_site.clone())
                .filter(|path| !path.is_empty() && !path.eq_ignore_ascii_case("none"))
        };
        let prolog = script(&options.prolog, &config.scripts.srun_prolog);
        let epilog = script(&options.epilog, &config.scripts.srun_epilog);
        // As in Slurm, `--async` calls no local_user_init.
        let waits_for_plugins = plugins::are_loaded() && !draft.client.is_async;
        spec.attaches_late = broadcast.is_some() || prolog.is_some() || waits_for_plugins;
        (spec.preserve_env, spec.narrated) = (options.preserve_env, options.narrated);
        spec.exact &= !options.whole;
        let tree_width = options.tree_width.unwrap_or(config.tree_width);
        Ok(Self { tree_width, survives_node_failure: draft.job.no_kill, broadcast, prolog, epilog, command })
    }

    /// Completes the environment of the tasks.
    pub(super) fn name(&self, spec: &StepSpec, mut environment: Variables) -> Variables {
        if spec.pty {
            environment.set("SLURM_PTY_PORT", "0");
            environment.set("SLURM_PTY_WIN_COL", spec.pty_columns.to_string());
            environment.set("SLURM_PTY_WIN_ROW", spec.pty_rows.to_string());
        }
        if !spec.mpi.is_empty() && !spec.mpi_is_default {
            environment.set("SLURM_MPI_TYPE", spec.mpi.as_str());
        }
        for name in PRESERVED.into_iter().filter(|_| spec.preserve_env) {
            std::env::var(name).into_iter().for_each(|value| environment.set(name, value));
        }
        self.broadcast.iter().for_each(|broadcast| broadcast.name(&mut environment));
        environment
    }

    /// The step exists, and its tasks wait for srun to attach. The error is the exit code.
    pub(super) async fn before(&self, reach: &Reach, step: &StepMade, reporter: Reporter) -> Result<(), u8> {
        plugins::before_tasks(step, &self.command)?;
        if let Some(broadcast) = &self.broadcast
            && let errors @ [_, ..] = &broadcast.carry_out(reach, step).await[..]
        {
            reporter.error(&errors.join("\n"));
            reporter.fatal(&format!("Failed to broadcast '{}'. Step launch aborted.", broadcast.program));
            return Err(failed());
        }
        match self.run(self.prolog.as_deref(), "prolog_srun", step, reporter).await {
            0 => Ok(()),
            code => {
                reporter.error(&format!("srun prolog failed rc = {code}. Aborting step."));
                Err(failed())
            }
        }
    }

    /// The step has ended.
    pub(super) async fn after(&self, step: &StepMade, reporter: Reporter) {
        self.run(self.epilog.as_deref(), "epilog_srun", step, reporter).await;
    }

    /// Runs a script with the command as its arguments. As in Slurm, one that cannot be started counts as a success.
    async fn run(&self, script: Option<&str>, context: &str, step: &StepMade, reporter: Reporter) -> u8 {
        let Some(script) = script else { return 0 };
        let mut command = Command::new(Path::new(".").join(script));
        command.args(&self.command).envs(variables(step)).env("SLURM_SCRIPT_CONTEXT", context).kill_on_drop(true);
        match command.status().await {
            Ok(status) => exit_code(status.into_raw().cast_unsigned()),
            Err(error) => {
                reporter.info(&format!("Access denied for {script}: {}", os_error(&error)));
                0
            }
        }
    }
}

/// For prolog and epilog, besides those of srun itself.
fn variables(step: &StepMade) -> Vec<(String, String)> {
    let (nodes, tasks): (Vec<&str>, Vec<u32>) =
        step.places.iter().map(|place| (place.node.as_str(), place.tasks)).unzip();
    let uid = nix::unistd::getuid().as_raw();
    let values = [
        ("JOB_ID JOBID", step.job_id.to_string()),
        ("STEP_ID STEPID", step.step_id.to_string()),
        ("JOB_UID", uid.to_string()),
        ("JOB_USER", user_name(uid)),
        ("NODELIST", hostlist::fold(&nodes)),
        ("NNODES", nodes.len().to_string()),
        ("NTASKS NPROCS", tasks.iter().sum::<u32>().to_string()),
        ("TASKS_PER_NODE", cpus_per_node::print(&tasks)),
    ];
    values
        .iter()
        .flat_map(|(names, value)| names.split(' ').map(|name| (format!("SLURM_{name}"), value.clone())))
        .collect()
}

/// The program on this host, found as a node would find it.
fn find_program(spec: &StepSpec) -> Result<String, OptionError> {
    let name = &spec.exec.args[0];
    let search = if name.contains('/') { String::new() } else { std::env::var("PATH").unwrap_or_default() };
    let mut paths = search.split(':').chain([""]).map(|top| Path::new(&spec.exec.work_dir).join(top).join(name));
    let found = paths.find(|path| path.is_file() && access(path, AccessFlags::X_OK).is_ok());
    let found = found.ok_or_else(|| OptionError::Fatal(format!("Can not execute {name}")))?;
    Ok(found.components().collect::<PathBuf>().display().to_string())
}
