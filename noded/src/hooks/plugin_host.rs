//! `muster-noded spank CALLBACK PLUGSTACK DIRECTORIES`: runs SPANK plug-ins outside of a step, so that they cannot block
//! or crash the node daemon. Standard error goes to the daemon's log.
//!
//! May wait: it runs in a process of its own.

use std::io::{self, Write};
use std::process::ExitCode;

use muster_spank::{Callback, Context, Failure, Job, Level, Plugstack, Stack, host};

use super::CONTROL_PREFIX;

/// Takes the words after `spank`. After `init` it stays until its standard input ends.
pub fn host_plugins(words: [String; 3]) -> ExitCode {
    let [callback, path, directories] = words;
    let plugstack = Plugstack { path, directories, fetched: None };
    let ran = match [Callback::JobProlog, Callback::JobEpilog].into_iter().find(|it| it.name() == callback) {
        Some(callback) => for_job(&plugstack, callback),
        None => for_daemon(&plugstack),
    };
    ExitCode::from(u8::from(ran.inspect_err(|failure| log(Level::Error, &failure.to_string())).is_err()))
}

/// The environment is that of a prolog.
fn for_job(plugstack: &Plugstack, callback: Callback) -> Result<(), Failure> {
    let number = |name: &str| std::env::var(format!("SLURM_JOB_{name}")).ok()?.parse().ok();
    let job =
        || Some(Job { uid: number("UID")?, gid: number("GID")?, id: number("ID")?, restarts: number("RESTART_COUNT") });
    let given =
        std::env::vars().filter_map(|(name, value)| Some((name.strip_prefix(CONTROL_PREFIX)?.to_owned(), value)));
    host().job = job();
    host().given = given.collect();
    Stack::load(plugstack, Context::JobScript, log)?.map_or(Ok(()), |stack| stack.call(callback))
}

fn for_daemon(plugstack: &Plugstack) -> Result<(), Failure> {
    let Some(stack) = Stack::load(plugstack, Context::Slurmd, log)? else { return Ok(()) };
    stack.call(Callback::Init)?;
    let _ = io::copy(&mut io::stdin(), &mut io::sink());
    stack.call(Callback::SlurmdExit)
}

fn log(level: Level, text: &str) {
    let _ = match level {
        Level::Error => writeln!(io::stderr(), "error: {text}"),
        Level::User | Level::Info => writeln!(io::stderr(), "{text}"),
        Level::Verbose | Level::Debug => Ok(()),
    };
}
