//! Forks a process that becomes the user's task.
//!
//! The child is a copy of a process with one thread, so its locks and memory are consistent. It ends in exec or _exit.

use std::borrow::Cow;
use std::io::Write;
use std::os::fd::AsFd;
use std::process::{Command, Stdio};

use muster_dialect::raw;
use muster_dialect::step::LOGIN_FAILED;
use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, SigmaskHow, Signal, sigaction, sigprocmask};
use nix::sys::stat::{Mode, umask};
use nix::unistd::{ForkResult, Pid, chdir, fork, setpgid, setsid};

use super::children;
use super::enclosure::Enclosure;
use super::exec::{execute, lower_limit};
use super::labels::Labels;
use super::mpi_access::MpiAccess;
use super::plugins::Plugins;
use super::start_report::Reporter;
use super::{login, notice, opening};
use crate::containment::unprotect_task;
use crate::host::shortage;
use crate::step_protocol::messages::EXIT_CODE_1;
use crate::stepd::debugger;
use crate::stepd::pam::Session;
use crate::stepd::plan::environment::Environment;
use crate::stepd::plan::{Plan, TaskEnd, TaskPlan, environment};
use crate::stepd::stdio::files::{Descriptor, TaskStreams};

/// Slurm's status of a job whose files could not be opened: as if ended by signal 53.
const OPEN_FAILED: u32 = 53;
/// Exit code of a task whose prolog failed, or that could not become its user.
const LAUNCH_FAILED: i32 = 1;
/// Tells a program of the site in which role it runs.
const SCRIPT_CONTEXT: &str = "SLURM_SCRIPT_CONTEXT";
/// Lines of a task prolog's output that are read.
const PROLOG_LINES_MAX: usize = 10_000;

/// Data that all tasks of the step share.
pub(crate) struct TaskContext<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) enclosure: Enclosure<'a>,
    /// For a debugger.
    pub(crate) stops_at_exec: bool,
    pub(crate) node_name: &'a str,
    pub(crate) mpi: MpiAccess,
    pub(crate) plugins: &'a Plugins,
    /// Only with `UsePAM`.
    pub(crate) session: Option<&'a Session>,
    pub(crate) task_prolog: &'a str,
    /// Only if output to files gets labels.
    pub(crate) labels: Option<Labels>,
}

/// Starts one task. Through `reporter` it reports when its files are open, or why it cannot run.
pub(crate) fn spawn(
    context: &TaskContext<'_>,
    task: &TaskPlan,
    streams: &TaskStreams,
    reporter: Option<&Reporter>,
) -> nix::Result<Pid> {
    // A process that leads a group cannot start a session.
    fork_child(!context.plan.has_terminal(task), || become_task(context, task, streams, reporter))
}

/// Starts the epilog of a task, with `/dev/null` for input and output.
pub(crate) fn spawn_epilog(context: &TaskContext<'_>, program: &str, task: &TaskPlan) -> nix::Result<Pid> {
    spawn_after(context, task, |env| {
        let mut env = env.clone();
        env.insert(SCRIPT_CONTEXT.into(), "epilog_task".into());
        execute(&[program.to_owned()], &env, 0)
    })
}

/// Starts a process with the user, cgroups and environment of a task that has ended.
pub(crate) fn spawn_after(
    context: &TaskContext<'_>,
    task: &TaskPlan,
    work: impl FnOnce(&Environment) -> i32,
) -> nix::Result<Pid> {
    fork_child(true, || {
        opening::close_others(None);
        let entered = context.enclosure.enter(task);
        set_rlimits(context);
        if entered.is_err() || context.plan.user.take_identity().is_err() || context.enclosure.label_programs().is_err()
        {
            return LAUNCH_FAILED;
        }
        umask(Mode::from_bits_truncate(context.plan.umask));
        let _ = enter_directory(context);
        let mut env = context.plugins.environment(context.plan);
        environment::of_task(&mut env, task.local, task.global, std::process::id());
        context.plan.gpus.bind(&mut env, task.local, &|local| context.enclosure.cores(local));
        work(&env)
    })
}

/// Forks. The child runs `work`, which ends in exec or returns an exit code.
pub(crate) fn fork_child(leads_group: bool, work: impl FnOnce() -> i32) -> nix::Result<Pid> {
    // The supervisor's handler would swallow a SIGTERM that reaches the child before `reset_signals`.
    let terminate = SigSet::from(Signal::SIGTERM);
    terminate.thread_block()?;
    // SAFETY: another thread can only be one of `proc_files::bounded`, which holds no lock that the child needs. The
    // child never returns from here.
    let forked = unsafe { fork() };
    if !matches!(forked, Ok(ForkResult::Child)) {
        terminate.thread_unblock()?;
    }
    match forked? {
        ForkResult::Parent { child } => {
            // Parent and child both do this, so that a signal to the group reaches the child in any case.
            if leads_group {
                let _ = setpgid(child, child);
            }
            Ok(child)
        }
        ForkResult::Child => {
            reset_signals();
            unprotect_task();
            if leads_group {
                let _ = setpgid(Pid::from_raw(0), Pid::from_raw(0));
            }
            let code = work();
            // SAFETY: _exit has no preconditions; destructors of the parent's copy must not run here.
            unsafe { nix::libc::_exit(code) }
        }
    }
}

fn become_task(context: &TaskContext<'_>, task: &TaskPlan, streams: &TaskStreams, reporter: Option<&Reporter>) -> i32 {
    let plan = context.plan;
    let session = if plan.has_terminal(task) { own_terminal(&streams.stdin) } else { Ok(()) };
    let placed = session.and_then(|()| opening::place_made(streams).map_err(errno));
    let pmi = context.mpi.inherit(task.local);
    let labels = context.labels.as_ref().map(Labels::descriptor);
    let kept = [reporter.map(AsFd::as_fd), pmi.as_ref().map(AsFd::as_fd), labels];
    opening::close_others(kept.into_iter().flatten().chain(context.plugins.kept_descriptors()));
    if let Err(e) = context.enclosure.enter(task) {
        return fail(&e.to_string());
    }
    let Ok(of_login) = log_in(context, reporter) else { return LAUNCH_FAILED };
    set_rlimits(context);
    if let Some(nice) = &plan.nice {
        nice.apply();
    }
    let privileged = context.plugins.init_privileged(task);
    if let Err(errno) = placed.and_then(|()| plan.user.take_identity()) {
        notice::print(&format!("{}cannot become uid {}: {}", notice::prefix(), plan.user.uid, errno.desc()));
        return LAUNCH_FAILED;
    }
    umask(Mode::from_bits_truncate(plan.umask));
    let entered = enter_directory(context);
    let argv = match prepare(plan, task, streams) {
        Ok(argv) => argv,
        Err((wait_status, why)) => {
            reporter.inspect(|reporter| reporter.refuse(wait_status, &why));
            return LAUNCH_FAILED;
        }
    };
    if let Some(reporter) = reporter {
        let handle = if task.local == 0 && streams.has_error_file() { opening::error_handle() } else { None };
        reporter.ready(handle.as_ref());
    }
    if let Some(Err(e)) = context.labels.as_ref().map(|labels| labels.interpose(task.global, streams)) {
        return fail(&format!("cannot label the output: {e}"));
    }
    context.plugins.on_files_open();
    if let Err(why) = privileged.and_then(|()| context.enclosure.label_programs()) {
        return fail(&why);
    }
    if let Err(line) = entered {
        // In a step, Slurm prints this twice: once by the supervisor and once by the task.
        (0..if plan.is_batch { 1 } else { 2 }).for_each(|_| notice::print(&line));
    }
    if plan.task_end == TaskEnd::WithProgram {
        return run(context, task, &argv, of_login.as_ref());
    }
    let waited = children::run_and_wait(plan.task_end, || run(context, task, &argv, of_login.as_ref()));
    waited.unwrap_or_else(|errno| fail(&format!("cannot wait for the children of the task: {}", errno.desc())))
}

/// Reads the variables of a login, if the job wants them. The result is the task's first report.
fn log_in(context: &TaskContext<'_>, reporter: Option<&Reporter>) -> Result<Option<Environment>, ()> {
    let (Some(login), Some(reporter)) = (&context.plan.login, reporter) else { return Ok(None) };
    let Some(variables) = login::read(context, login) else {
        reporter.refuse(EXIT_CODE_1, LOGIN_FAILED);
        return Err(());
    };
    reporter.ready(None);
    Ok(Some(variables))
}

/// Opens the files of the task, and chooses its program. The error is a wait status and a text.
fn prepare<'a>(plan: &'a Plan, task: &TaskPlan, streams: &TaskStreams) -> Result<Cow<'a, [String]>, (u32, String)> {
    opening::open_named(streams, &plan.work_dir).map_err(|e| (OPEN_FAILED, e.to_string()))?;
    plan.program.of_task(task.global).map_err(|e| (EXIT_CODE_1, e.to_string()))
}

/// The last steps before the program itself. The user controls all of them.
fn run(context: &TaskContext<'_>, task: &TaskPlan, argv: &[String], of_login: Option<&Environment>) -> i32 {
    let plan = context.plan;
    let mut env = context.plugins.environment(plan);
    if let Some(of_login) = of_login {
        login::fill(&mut env, of_login);
    }
    environment::of_task(&mut env, task.local, task.global, std::process::id());
    let gpus = plan.gpus.bind(&mut env, task.local, &|local| context.enclosure.cores(local));
    gpus.verbose.iter().for_each(|line| notice::print(line));
    if gpus.is_outside {
        notice::print(&format!(
            "{}Bind request does not specify any devices within the allocation for task {}. Binding to the first \
             device in the allocation instead.",
            notice::prefix(),
            task.global
        ));
    }
    if let Err(why) = context.enclosure.bind(task, context.node_name, &mut env) {
        return fail(&why);
    }
    context.mpi.name(task.local, &mut env);
    let argv = &match context.plugins.init_task(argv, &mut env) {
        Ok(argv) => argv,
        Err(why) => return fail(&why),
    };
    for prolog in [context.task_prolog, &plan.task_prolog] {
        if !prolog.is_empty() && !run_task_prolog(prolog, &mut env) {
            notice::print(&format!("{}TaskProlog failed status=1", notice::prefix()));
            return LAUNCH_FAILED;
        }
    }
    if context.enclosure.container.is_none() {
        super::tmpdir::provide(&mut env, task.local == 0);
    }
    if let Some(Err(errno)) = context.stops_at_exec.then(debugger::stop_at_exec) {
        return fail(&format!("cannot stop the task for the debugger: {}", errno.desc()));
    }
    let Some(container) = &context.enclosure.container else { return execute(argv, &env, plan.virtual_limit_bytes) };
    let ran = container.run(task.global, &plan.work_dir, argv, &env);
    ran.unwrap_or_else(|e| fail(&format!("container {}: {e:#}", container.bundle)))
}

/// Tells the user why the task cannot run. Returns its exit code.
fn fail(why: &str) -> i32 {
    notice::print(&(notice::prefix() + why));
    LAUNCH_FAILED
}

fn reset_signals() {
    for signal in Signal::iterator().filter(|signal| !matches!(signal, Signal::SIGKILL | Signal::SIGSTOP)) {
        let default = SigAction::new(SigHandler::SigDfl, SaFlags::empty(), SigSet::empty());
        // SAFETY: the default action runs no code of this program.
        let _ = unsafe { sigaction(signal, &default) };
    }
    let _ = sigprocmask(SigmaskHow::SIG_SETMASK, Some(&SigSet::empty()), None);
}

fn own_terminal(stdin: &Descriptor) -> nix::Result<()> {
    setsid()?;
    match stdin {
        Descriptor::Made(slave) => rustix::process::ioctl_tiocsctty(slave).map_err(errno),
        Descriptor::Named { .. } | Descriptor::AsOutput => Ok(()),
    }
}

fn errno(error: rustix::io::Errno) -> Errno {
    Errno::from_raw(error.raw_os_error())
}

fn set_rlimits(context: &TaskContext<'_>) {
    if let Some(session) = context.session {
        session.limit_task();
    }
    for limit in &context.plan.rlimits {
        let resource = match limit.name.as_str() {
            "CPU" => Resource::RLIMIT_CPU,
            "FSIZE" => Resource::RLIMIT_FSIZE,
            "DATA" => Resource::RLIMIT_DATA,
            "STACK" => Resource::RLIMIT_STACK,
            "CORE" => Resource::RLIMIT_CORE,
            "RSS" => Resource::RLIMIT_RSS,
            "NPROC" => Resource::RLIMIT_NPROC,
            "NOFILE" => Resource::RLIMIT_NOFILE,
            "MEMLOCK" => Resource::RLIMIT_MEMLOCK,
            "AS" => Resource::RLIMIT_AS,
            _ => continue,
        };
        // A soft limit above the hard limit of this node is lowered to it.
        if let Ok((_, hard)) = getrlimit(resource) {
            let _ = setrlimit(resource, limit.soft.min(hard), hard);
        }
    }
    lower_limit(Resource::RLIMIT_RSS, context.plan.resident_limit_bytes);
}

/// Enters the working directory. If that fails, it enters /tmp and returns a message for the user.
fn enter_directory(context: &TaskContext<'_>) -> Result<(), String> {
    let dir = &context.plan.work_dir;
    chdir(&*raw::name(if dir.is_empty() { "/" } else { dir })).map_err(|errno| {
        let _ = chdir("/tmp");
        notice::no_directory(dir, errno.desc())
    })
}

/// Runs a task prolog, and carries out the lines `export NAME=value`, `unset NAME` and `print text` of its output.
fn run_task_prolog(prolog: &str, env: &mut Environment) -> bool {
    let mut command = Command::new(raw::name(prolog));
    command.env_clear().envs(env.iter().map(|(name, value)| (raw::name(name), raw::name(value))));
    command.env(SCRIPT_CONTEXT, "prolog_task").stdin(Stdio::null()).stderr(Stdio::inherit());
    let Ok(output) = shortage::retry_blocking(shortage::EXEC_WAIT_MAX, || command.output()) else { return false };
    for line in raw::text(&output.stdout).lines().take(PROLOG_LINES_MAX) {
        match line.split_once(' ') {
            Some(("export", pair)) => {
                if let Some((name, value)) = pair.split_once('=') {
                    env.insert(name.trim().to_owned(), value.to_owned());
                }
            }
            Some(("unset", name)) => {
                env.remove(name.trim());
            }
            Some(("print", text)) => {
                let _ = writeln!(std::io::stdout(), "{text}");
            }
            _ => {}
        }
    }
    let _ = std::io::stdout().flush();
    output.status.success()
}
