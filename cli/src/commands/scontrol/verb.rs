//! Which verb is meant. Verbs may be shortened while they stay unambiguous.

use super::{Control, batch_script, configuration, hosts, jobs, logging, pids, ping, reboot, show, update};
use crate::request::version;

/// Name, what it does, and what runs.
type Verb = (&'static str, &'static str, fn(&Control, &[String]) -> u8);

/// Verbs with code, in the order in which shortened ones are looked for.
const VERBS: &[Verb] = &[
    ("show", "show jobs, nodes, partitions, steps, the configuration and more", show::run),
    ("update", "change a job, node, partition or reservation", update::run),
    ("hold", "hold jobs; their users cannot release them where an administrator did it", |control, ids| {
        jobs::hold(control, ids, false)
    }),
    ("uhold", "hold jobs that their users may release", |control, ids| jobs::hold(control, ids, true)),
    ("release", "release held jobs", jobs::release),
    ("requeue", "put jobs back into the queue", |control, ids| jobs::requeue(control, ids, false)),
    ("requeuehold", "put jobs back into the queue, held", |control, ids| jobs::requeue(control, ids, true)),
    ("suspend", "stop the processes of jobs", |control, ids| jobs::suspend(control, ids, false)),
    ("resume", "let suspended jobs go on", |control, ids| jobs::suspend(control, ids, true)),
    ("top", "move jobs before the user's other jobs", jobs::top),
    ("notify", "write a line to the standard error of a job", jobs::notify),
    ("ping", "say which controllers answer", |control, words| {
        alone(control, words, "keyword:ping", || ping::run(control))
    }),
    ("takeover", "make a backup controller the leader, by default the first", super::takeover::run),
    ("shutdown", "stop the controllers; jobs and node daemons go on", super::shutdown::run),
    ("getaddrs", "the addresses of nodes", super::addresses::run),
    ("completing", "list the jobs that nodes have not released yet", |control, words| {
        alone(control, words, "keyword:completing", || super::completing::run(control))
    }),
    ("reconfigure", "read the configuration again", |control, words| {
        alone(control, words, "keyword:reconfigure", || configuration::reconfigure(control))
    }),
    ("setdebug", "change how much the controllers, or nodes=LIST, log", logging::set_level),
    ("setdebugflags", "add (+FLAG) or remove (-FLAG) DebugFlags, also of nodes=LIST", logging::set_flags),
    ("listpids", "list the processes of jobs on this host", pids::run),
    ("listjobs", "list the jobs on this host", pids::jobs),
    ("liststeps", "list the steps on this host", pids::steps),
    ("pidinfo", "the job of a process on this host", super::local_node::pidinfo),
    ("getent", "the user and the groups of each step on this host", super::getent::run),
    ("write", "write the batch script of a job, or the configuration", batch_script::run),
    ("create", "make nodes, a partition or a reservation", update::create),
    ("delete", "remove nodes, a partition or a reservation", update::delete),
    ("reboot", "reboot nodes when they are free", reboot::request),
    ("cancel_reboot", "take back a reboot that has not begun", reboot::cancel),
    ("power", "suspend or resume nodes by power saving", super::power::run),
    ("token", "print a token for the REST API", super::token::run),
    ("cluster", "send the next commands to this cluster; without a name, to that of this host", super::cluster::switch),
    ("errnumstr", "the text of an error number", hosts::errnumstr),
    ("version", "print the version", version),
];

/// Verbs of Slurm without code.
const NOT_BUILT: &[&str] = &["abort", "fsdampeningfactor", "schedloglevel"];

/// So `sh` is `show`, `to` is `top`, and `get` is `getaddrs`.
const NEVER_SHORTENED: &[&str] = &["getent", "shutdown", "token"];

/// Runs one command line, without the program's name.
pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let Some((word, rest)) = words.split_first() else { return 0 };
    let wanted = word.to_ascii_lowercase();
    if wanted == "help" {
        return control.print(&help());
    }
    if wanted == "wait_job" {
        return jobs::wait(control, rest);
    }
    if let Some((.., verb)) = VERBS.iter().find(|(name, ..)| *name == wanted) {
        return verb(control, rest);
    }
    if NOT_BUILT.contains(&wanted.as_str()) {
        return control.fail(&format!("{wanted}: not supported by this version"));
    }
    // `list` has always meant `listpids`.
    let wanted = if wanted.len() > 1 && "list".starts_with(&wanted) { "listp".to_owned() } else { wanted };
    let is_meant = |name: &str| wanted.len() > 1 && name.starts_with(&wanted) && !NEVER_SHORTENED.contains(&name);
    let mut longer = VERBS.iter().filter(|(name, ..)| is_meant(name));
    match (longer.next(), longer.next()) {
        (Some((.., verb)), None) => verb(control, rest),
        _ => control.fail(&format!("invalid keyword: {word}")),
    }
}

pub(crate) fn help() -> String {
    let mut text = "scontrol [OPTION...] [COMMAND]\n\nCommands:\n".to_owned();
    for (name, about, _) in VERBS {
        text += &format!("  {name:<13}  {about}\n");
    }
    text += "  wait_job       wait until the nodes of a job are ready\n\nKnown to Slurm, and not supported by this version:\n";
    text += &format!("  {}\n", NOT_BUILT.join(" "));
    text
}

/// `version`: printed whatever follows it, which is an error as in Slurm.
fn version(control: &Control, words: &[String]) -> u8 {
    let printed = control.print(&format!("{}\n", version::SLURM));
    alone(control, words, "version keyword", || printed)
}

/// Runs a verb that takes no words.
fn alone(control: &Control, words: &[String], what: &str, run: impl FnOnce() -> u8) -> u8 {
    if words.is_empty() { run() } else { control.fail(&format!("too many arguments for {what}")) }
}
