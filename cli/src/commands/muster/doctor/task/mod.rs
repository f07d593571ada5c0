//! `muster doctor task WORD...`: the part of `--deep` that runs on a node, as the task of a test job.
//!
//! A task uses no more than its job was given, even if the node fails to confine it. It prints its verdicts, and exits
//! with 0.

mod confinement;
mod cuda;
mod gpu;
mod home;
mod pmi;

use super::super::command_line::Arguments;
use super::super::told;
use super::report::describe_host;
use super::verdict::{Verdict, print_value};

pub(super) fn run(arguments: &Arguments<'_>) -> u8 {
    let result = match arguments.operands[..] {
        ["host"] => {
            print_value("host", &describe_host());
            Ok(())
        }
        ["home", folder] => {
            home::try_folder(folder.as_ref());
            Ok(())
        }
        ["pmi"] => pmi::exchange(),
        ["cpus", count] => number(count).and_then(confinement::count_cores),
        ["cpuset", count] => number(count).and_then(confinement::leave_cores),
        ["memory", limit_mib, fill_mib] => {
            number(limit_mib).and_then(|it| confinement::fill_memory(it, number(fill_mib)?))
        }
        ["detach"] => confinement::detach(),
        ["detached", pid] => number(pid).map(confinement::await_end),
        ["gpu-files", ref gpus @ ..] => gpu::open_files(gpus),
        ["gpu-uuid", ref gpus @ ..] => gpu::identify(gpus).map(drop),
        ["gpu-load", ref gpus @ ..] => gpu::identify_and_load(gpus),
        _ => return told("this version has no such test"),
    };
    if let Err(why) = result {
        Verdict::Failed(why.to_string()).print();
    }
    0
}

fn number(word: &str) -> std::io::Result<usize> {
    word.parse().map_err(std::io::Error::other)
}

fn variable(name: &str) -> std::io::Result<String> {
    std::env::var(name).map_err(|_| std::io::Error::other(format!("a task lacks the variable {name}")))
}
