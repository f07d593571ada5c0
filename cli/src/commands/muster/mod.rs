//! `muster`: commands that Slurm does not have. They found the cluster, manage its controllers and configuration
//! versions, and confirm that a node is dead.

mod adopt;
mod advice;
mod audit;
mod certificates;
mod clock;
mod config;
mod dev;
mod doctor;
mod drain;
mod erase_user;
mod fence;
mod fence_text;
mod import;
mod init;
mod joining;
mod links;
mod manual;
mod node;
mod ping;
mod pki;
mod replica;
mod replicas;
mod simulate;
mod snapshot;
mod snapshot_lists;
mod table;
mod upgrade;
mod watch;
mod watch_text;
mod why;

use crate::connect::{Reach, Reporter, Site, to_stdout};
use crate::request::version;

const REPORTER: Reporter = Reporter { program: "muster", verbosity: 0 };

const HELP: &str = "\
Usage: muster COMMAND

  adopt DIR --dry-run [--json]        what of a Slurm site's files is kept, enforced or ignored
  adopt DIR [--force]                 use these files; --force: also if Muster lets in what Slurm keeps out
  init [--name NAME] [--prepare]      found the cluster that slurm.conf describes, and print its join lines
  join TOKEN                          get this host's configuration and certificates, and start its daemon
  token create|list|revoke            tokens for muster join
  renew                               refresh this host's copy of the configuration, and its certificates
  doctor [--json]                     check munge, clocks, disks, names, devices, and run a test job on each node
  status [--json]                     replicas, and who leads
  replica list [--json]               the same
  replica add NAME                    wait until the controller NAME of slurm.conf is admitted and votes
  replica remove NAME                 take a replica out; refused where too few of the others answer
  replica replace NAME                give the place of a dead replica to a new, empty controller NAME
  replica transfer [NAME]             hand leadership over, before maintenance for instance
  clock correct                       set cluster time back to the controllers' clocks, after they were wrong
  watch [--since INDEX] [--json]      what changes, as it changes; more words: muster watch --help
  audit [--user|--job|--since ...]    who changed what, when, and from which host: muster audit --help
  why JOBID [--json]                  why a job does not start, and what would let it start now
  upgrade check [--json]              whether it is safe to upgrade now, which versions run, and the next step
  upgrade nodes [NODES] [--batch N] [--timeout SECONDS] [--force]
                                      restart node daemons into the installed program, N at a time; jobs continue
  upgrade status [--json]             versions and feature levels of the replicas
  upgrade finish                      put the newest level that all know in force: then no program can go back
  drain NODES [--why TEXT] [--wait]   give nodes no new jobs, and show or await the jobs that they still have
  node confirm-dead NODE --why TEXT   give proof that a node is off, so that its jobs may run elsewhere
  snapshot save FILE                  the whole state of the cluster as a file, while it runs
  snapshot list                       the scheduled snapshots of each controller
  snapshot inspect FILE               what such a file holds, and whether it is whole
  snapshot restore FILE               on the host of a controller with an empty directory: the cluster goes on from it
  snapshot adopted                    after a restore: the jobs that began after the snapshot, and the nodes that are silent
  snapshot resume --why TEXT          after a restore: start older jobs although a silent node may run them
  import slurm OPTIONS                accounts, usage and job history of a Slurm site: muster import --help
  erase-user NAME [--uid UID] --yes   delete what the history has about a user
  fence NODE [--why TEXT] [--force]   switch a DOWN node off by its fence agents; --dry-run: say what would be done
  fence cancel NODE [--why TEXT]      call a fence operation off
  fence list|history [--json]         fence operations that are open, or all; which nodes keep a lease
  pki init|issue|renew|status         certificates of replicas, nodes and users (muster pki --help)
  simulate TRACE [--with CHANGES]...  how long jobs would wait with another configuration: muster simulate --help
  config show [VERSION]               the configuration in force, or an older version
  config history [--json]             all versions: who applied them, when, from where and why
  config versions [--json]            the same versions with their hashes
  config check [FILE]                 errors, and keys without effect, in this host's slurm.conf or in FILE
  config diff [FILE]                  what apply would change, and what scontrol has changed
  config diff VERSION VERSION         what differs between two versions
  config apply [FILE] [--why TEXT]    put the files in force; --force: also if they undo a newer version
  config edit [NAME] [--why TEXT]     change slurm.conf, or another file of the version in force, in $EDITOR
  config rollback N [--why TEXT]      put the files of version N in force again
  config drift [--json]               hosts whose own files differ, and daemons that need a restart
  dev [--dir DIR] [--nodes N]         run a private cluster on this machine until Ctrl-C: muster dev --help
  links [DIR]                         create sbatch, squeue, … as links to this program, by default beside it
  manuals DIR                         write man pages and shell completions, as in /usr/share
  version                             what this is
  sbatch, srun, salloc, scancel, …    Slurm's commands, as under their own names
";

/// Runs the command with the words after its name.
pub(crate) fn run(words: &[String]) -> u8 {
    let json = words.iter().any(|word| word == "--json");
    let words: Vec<&str> = words.iter().map(String::as_str).filter(|word| *word != "--json").collect();
    match words.as_slice() {
        [] => usage(),
        ["--help" | "-h" | "help", ..] => print(HELP),
        ["--version" | "-V" | "version"] => print(&format!("{}\n", version::MUSTER)),
        ["pki", rest @ ..] if pki::wants_help(rest) => pki::help(),
        [command, rest @ ..] if rest.iter().any(|word| matches!(*word, "--help" | "-h")) => help_of(command),
        all if json && !has_json(all) => told(&format!("muster {} has no option --json", all[0])),
        ["init", rest @ ..] => with_configuration(|site| init::run(site, rest)),
        ["join", rest @ ..] => joining::join::run(rest),
        ["token", rest @ ..] => joining::token::run(rest, json),
        ["renew"] => joining::renew::run(),
        ["doctor", rest @ ..] => doctor::run(rest, json),
        ["status"] | ["replica", "list"] => with_site(|site, reach| replicas::run(site, reach, json)),
        ["replica", rest @ ..] => replica::run(rest),
        ["upgrade", rest @ ..] => upgrade::run(rest, json),
        ["clock", rest @ ..] => clock::run(rest),
        ["audit", rest @ ..] => audit::run(rest, json),
        ["watch", rest @ ..] => watch::run(rest, json),
        ["drain", rest @ ..] => drain::run(rest),
        ["node", "confirm-dead", rest @ ..] => node::confirm_dead(rest),
        ["erase-user", rest @ ..] => erase_user::run(rest),
        ["import", rest @ ..] => import::run(rest),
        ["snapshot", rest @ ..] => snapshot::run(rest),
        ["fence", rest @ ..] => fence::run(rest, json),
        ["dev", rest @ ..] => dev::run(rest),
        ["links", rest @ ..] => links::run(rest),
        ["manuals", dir] => manual::run(dir),
        ["why", job] => why::run(job, json),
        ["simulate", rest @ ..] => simulate::run(rest, json),
        ["pki", rest @ ..] => with_configuration(|site| pki::run(site, rest, json)),
        ["adopt", rest @ ..] => adopt::run(rest, json),
        ["config", rest @ ..] => config::run(rest, json),
        [other, ..] => {
            REPORTER.error(&format!("no such command: {}", words.join(" ")));
            REPORTER.bare(&format!("Try \"muster --help\" for more information about {other}"));
            1
        }
    }
}

/// Whether the command can print JSON. `config` and `upgrade` refuse it themselves where they cannot.
fn has_json(words: &[&str]) -> bool {
    match words {
        ["token" | "replica", rest @ ..] => rest == ["list"],
        ["fence", rest @ ..] => matches!(rest, ["list" | "history"]),
        ["upgrade", "finish"] => false,
        ["init" | "join" | "renew" | "drain" | "node" | "import" | "snapshot" | "manuals", ..] => false,
        ["clock" | "dev" | "erase-user" | "links", ..] => false,
        _ => true,
    }
}

/// The part of [`HELP`] about this command.
fn help_of(command: &str) -> u8 {
    match command {
        "audit" => return print(&format!("{}\n", audit::USAGE)),
        "init" => return print(init::USAGE),
        "join" => return print(joining::join::USAGE),
        "token" => return print(joining::token::USAGE),
        "dev" => return print(dev::USAGE),
        "doctor" => return print(doctor::USAGE),
        "watch" => return print(&format!("{}\n", watch::USAGE)),
        "import" => return print(import::USAGE),
        "simulate" => return print(simulate::USAGE),
        _ => {}
    }
    let mut is_meant = false;
    let lines = HELP.lines().filter(|line| {
        // A line that is indented further continues the one before.
        if !line.starts_with("   ") {
            is_meant = line.split_whitespace().next() == Some(command);
        }
        is_meant
    });
    let lines: Vec<&str> = lines.collect();
    if lines.is_empty() {
        return told(&format!("no such command: {command}"));
    }
    print(&format!("Usage of muster {command}:\n\n{}\n", lines.join("\n")))
}

fn usage() -> u8 {
    crate::connect::to_stderr(HELP);
    1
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
    fn commands_that_print_only_text_refuse_json() {
        assert!(has_json(&["token", "list"]) && has_json(&["fence", "history"]) && has_json(&["status"]));
        assert!(!has_json(&["token", "create", "node"]) && !has_json(&["fence", "n1"]) && !has_json(&["drain", "n1"]));
    }
}
