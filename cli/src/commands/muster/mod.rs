//! `muster`: commands that Slurm does not have. They create the cluster, manage its controllers and configuration
//! versions, and confirm that a node is dead.

mod adopt;
mod advice;
mod audit;
mod automation;
mod certificates;
mod clock;
mod cluster;
mod cluster_definitions;
mod clusters;
mod command_line;
mod config;
mod dev;
mod doctor;
mod drain;
mod env;
mod erase_user;
mod failures;
mod fence;
mod fence_text;
mod filter;
mod idle_gpus;
mod import;
mod init;
mod inside;
mod joining;
mod links;
mod manual;
mod node;
mod node_faults;
mod ping;
mod pki;
mod power;
mod replica;
mod replicas;
mod restored_jobs;
mod shared_files;
mod simulate;
mod simulate_faults;
mod snapshot;
mod snapshot_lists;
mod submit_filter;
mod table;
mod upgrade;
mod waste;
mod watch;
mod watch_text;
mod web;
mod why;

use muster_dialect::errno;

use self::command_line::{Arguments, Subcommand, help};
use crate::connect::{Reach, Refusal, Reporter, Site, to_stdout};
use crate::request::version;

const REPORTER: Reporter = Reporter::new("muster");
/// The error if a controller answers another request than the one that was sent.
const UNEXPECTED_ANSWER: &str = "the controller sent an unexpected answer: compare the versions in \"muster status\"";

const VERSION: &[Subcommand] =
    &[Subcommand::new("version", |_| print(&format!("{}\n", version::MUSTER))).about("", "print Muster's own version")];

/// All subcommands, under the headings and in the order of `muster --help`.
const SECTIONS: &[(&str, &[&[Subcommand]])] = &[
    (
        "For users",
        &[why::SUBCOMMANDS, watch::SUBCOMMANDS, web::SUBCOMMANDS, inside::SUBCOMMANDS, env::SUBCOMMANDS, VERSION],
    ),
    ("For group leaders", &[waste::SUBCOMMANDS]),
    (
        "For operators, daily work",
        &[
            replica::STATUS,
            doctor::SUBCOMMANDS,
            drain::SUBCOMMANDS,
            audit::SUBCOMMANDS,
            power::SUBCOMMANDS,
            erase_user::SUBCOMMANDS,
        ],
    ),
    ("For operators, failed nodes", &[node::SUBCOMMANDS, fence::SUBCOMMANDS, automation::SUBCOMMANDS]),
    (
        "For administrators, configuration",
        &[config::SUBCOMMANDS, cluster::SUBCOMMANDS, submit_filter::SUBCOMMANDS, simulate::SUBCOMMANDS],
    ),
    (
        "For administrators, installation",
        &[
            dev::SUBCOMMANDS,
            adopt::SUBCOMMANDS,
            init::SUBCOMMANDS,
            joining::join::SUBCOMMANDS,
            joining::token::SUBCOMMANDS,
            joining::renew::SUBCOMMANDS,
            joining::revoke::SUBCOMMANDS,
            joining::ca::SUBCOMMANDS,
            import::SUBCOMMANDS,
            joining::move_node::SUBCOMMANDS,
            pki::SUBCOMMANDS,
            links::SUBCOMMANDS,
            manual::SUBCOMMANDS,
        ],
    ),
    ("For administrators, upgrades", &[upgrade::SUBCOMMANDS]),
    ("For administrators, controllers", &[replica::SUBCOMMANDS, clock::SUBCOMMANDS]),
    ("For administrators, backup", &[snapshot::SUBCOMMANDS]),
];

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let mut words: Vec<&str> = words.iter().map(String::as_str).collect();
    // `--json` is the one option that may also stand before the command.
    let leading = words.iter().take_while(|word| **word == "--json").count();
    words.rotate_left(leading);
    if let Some(first @ (&mut "--version" | &mut "-V")) = words.first_mut() {
        *first = "version";
    }
    Arguments::end_options_at_command(&mut words);
    match words[..] {
        [] | ["--json", ..] => {
            crate::connect::to_stderr(&help::overview());
            1
        }
        ["help", command, ..] => print_help(command).unwrap_or_else(|| print(&help::overview())),
        ["--help" | "-h" | "help", ..] => print(&help::overview()),
        [group, ..] if asks_for_help(&words) => help_of(group),
        _ => Arguments::read(&words).map_or_else(|why| told(&why), |arguments| (arguments.subcommand.run)(&arguments)),
    }
}

/// The words after `--` are no options of `muster`.
fn asks_for_help(words: &[&str]) -> bool {
    words.iter().take_while(|word| **word != "--").any(|word| matches!(*word, "--help" | "-h"))
}

fn help_of(group: &str) -> u8 {
    print_help(group).unwrap_or_else(|| told(&format!("no such command: {group}")))
}

/// For a group of subcommands, or one of Slurm's commands. `None`: there is no such command.
fn print_help(command: &str) -> Option<u8> {
    let of_slurm = || super::by_name(command, &["--help".to_owned()]);
    help::of_group(command).map(|text| print(&text)).or_else(of_slurm)
}

fn told(text: &str) -> u8 {
    REPORTER.error(text);
    1
}

/// Reports a refusal of the cluster, with `line` as the last line. The cluster uses two of Slurm's error numbers for refusals
/// that Slurm does not have. Slurm's texts for them would mislead, so the cluster's own explanation replaces `line`.
fn report_refusal(refusal: &Refusal, line: &str) -> u8 {
    let is_generic = [errno::ESLURM_NOT_SUPPORTED, errno::ESLURM_INVALID_NODE_STATE].contains(&refusal.error);
    match refusal.before.split_last() {
        Some((explanation, before)) if is_generic => {
            Refusal { before: before.to_vec(), ..refusal.clone() }.report(REPORTER, explanation)
        }
        _ => refusal.report(REPORTER, line),
    }
}

fn print(text: &str) -> u8 {
    u8::from(!to_stdout(text))
}

/// For commands that contact no other program.
fn with_configuration(work: impl FnOnce(&Site) -> u8) -> u8 {
    match Site::read_all() {
        Ok(site) => work(&site),
        Err(error) => error.report(REPORTER),
    }
}

fn with_site(work: impl FnOnce(&Site, &Reach) -> u8) -> u8 {
    let site = match Site::read_all() {
        Ok(site) => site,
        Err(error) => return error.report(REPORTER),
    };
    match site.reach(REPORTER) {
        Ok(reach) => work(&site, &reach),
        Err(error) => error.report(REPORTER),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_can_be_asked_for_behind_each_command() {
        let asked = |words: &[&str]| run(&words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>());
        let commands =
            ["init", "status", "replica", "watch", "upgrade", "node", "snapshot", "fence", "pki", "config", "simulate"];
        for command in commands {
            assert_eq!(asked(&[command, "--help"]), 0, "{command}");
        }
        assert_eq!(asked(&["replica", "remove", "--help"]), 0);
        assert_eq!(asked(&["none", "--help"]), 1);
    }

    #[test]
    fn each_spelling_of_version_and_help_works() {
        let asked = |line: &str| run(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        for line in ["-V", "--version", "version", "help me", "pki", "pki help"] {
            assert_eq!(asked(line), 0, "{line}");
        }
        assert_eq!(asked("--json"), 1);
    }
}
