//! `muster`: commands that Slurm does not have. They found the cluster, manage its controllers and configuration
//! versions, and confirm that a node is dead.

mod adopt;
mod advice;
mod audit;
mod certificates;
mod clock;
mod command_line;
mod config;
mod dev;
mod doctor;
mod drain;
mod erase_user;
mod fence;
mod fence_text;
mod filter;
mod import;
mod init;
mod joining;
mod links;
mod manual;
mod node;
mod ping;
mod pki;
mod power;
mod replica;
mod replicas;
mod simulate;
mod snapshot;
mod snapshot_lists;
mod submit_filter;
mod table;
mod upgrade;
mod watch;
mod watch_text;
mod web;
mod why;

use self::command_line::{Arguments, JSON, Subcommand, help, without_effect};
use crate::connect::{Reach, Reporter, Site, to_stdout};
use crate::request::version;

const REPORTER: Reporter = Reporter { program: "muster", verbosity: 0 };

/// All subcommands, in the order of `muster --help`.
const SUBCOMMANDS: &[&[Subcommand]] = &[
    adopt::SUBCOMMANDS,
    init::SUBCOMMANDS,
    joining::join::SUBCOMMANDS,
    joining::token::SUBCOMMANDS,
    joining::renew::SUBCOMMANDS,
    doctor::SUBCOMMANDS,
    replica::SUBCOMMANDS,
    clock::SUBCOMMANDS,
    watch::SUBCOMMANDS,
    audit::SUBCOMMANDS,
    why::SUBCOMMANDS,
    web::SUBCOMMANDS,
    upgrade::SUBCOMMANDS,
    drain::SUBCOMMANDS,
    node::SUBCOMMANDS,
    power::SUBCOMMANDS,
    snapshot::SUBCOMMANDS,
    import::SUBCOMMANDS,
    erase_user::SUBCOMMANDS,
    fence::SUBCOMMANDS,
    pki::SUBCOMMANDS,
    simulate::SUBCOMMANDS,
    config::SUBCOMMANDS,
    submit_filter::SUBCOMMANDS,
    dev::SUBCOMMANDS,
    links::SUBCOMMANDS,
    manual::SUBCOMMANDS,
    &[Subcommand::new("version", |_| print(&format!("{}\n", version::MUSTER)))
        .about("", "print Muster's own version")
        .options(&[without_effect(JSON)])],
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
    match words[..] {
        [] | ["--json", ..] => {
            crate::connect::to_stderr(&help::overview());
            1
        }
        ["--help" | "-h" | "help", ..] => print(&help::overview()),
        [group, ..] if words.iter().any(|word| matches!(*word, "--help" | "-h")) => help_of(group),
        _ => Arguments::read(&words).map_or_else(|why| told(&why), |arguments| (arguments.subcommand.run)(&arguments)),
    }
}

fn help_of(group: &str) -> u8 {
    help::of_group(group).map_or_else(|| told(&format!("no such command: {group}")), |text| print(&text))
}

fn told(text: &str) -> u8 {
    REPORTER.error(text);
    1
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
    fn released_spellings_of_version_and_help_work() {
        let asked = |line: &str| run(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        for line in ["-V", "--version", "--json version", "help me", "pki", "pki help"] {
            assert_eq!(asked(line), 0, "{line}");
        }
        assert_eq!(asked("--json"), 1);
    }
}
