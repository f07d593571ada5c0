//! `muster config`: the replicated configuration and its history. See docs/operating/configure.md.

mod drift;
mod edit;
mod history;

use muster_dialect::conf::Statements;
use muster_dialect::conf::survey::{self, Effect};
use muster_dialect::options::Opt;
use muster_proto::wire::Reconfigure;

use super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::{REPORTER, print, told, with_site};
use crate::connect::{Reach, Refusal, Site, block_on};
use crate::request::new_config::{apply_files, apply_version, in_force, read_files, read_proposal, texts};

const WHY: Opt = valued("why", "TEXT", "the reason, which is kept in the history");

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("config show", |it| {
        let version = it.operands.first().copied().filter(|version| *version != "0");
        with_cluster(async |reach| history::show(reach, version).await)
    })
    .about("[VERSION]", "print the active configuration, or an older version"),
    Subcommand::new("config", list).options(&[JSON]),
    Subcommand::new("config history", list)
        .about("", "list the last 64 versions: who applied them, when, from where and why")
        .options(&[JSON]),
    Subcommand::new("config versions", |it| with_cluster(async |reach| history::list_hashes(reach, it.json()).await))
        .about("", "list the last 64 versions with their hashes")
        .options(&[JSON]),
    Subcommand::new("config check", |it| check(&file(it)))
        .about("[FILE]", "find errors and keys without effect in this host's slurm.conf, or in FILE")
        .exit_codes("1 if there is an error, or a restriction that is not enforced"),
    Subcommand::new("config diff", |it| with_cluster(async |reach| diff(reach, &file(it)).await))
        .about("[FILE]", "show what config apply would change, and what scontrol has changed")
        .exit_codes("1 if there is a difference, 2 if the files have errors"),
    Subcommand::new("config diff", |it| {
        with_cluster(async |reach| history::diff(reach, it.operands[0], it.operands[1]).await)
    })
    .about("VERSION VERSION", "show what differs between two versions")
    .exit_codes("1 if there is a difference"),
    Subcommand::new("config apply", |it| with_cluster(async |reach| apply(reach, it).await))
        .about("[FILE]", "activate this host's slurm.conf, or FILE, and the files beside it")
        .options(&[WHY, flag("force", "apply the files even if they undo a newer version, or publish a private file")]),
    Subcommand::new("config edit", |it| {
        let (name, why) = (it.operands.first().copied(), it.value("why").map(str::to_owned));
        with_cluster(async |reach| edit::run(reach, name, why).await)
    })
    .about("[NAME]", "change slurm.conf, or another file of the active version, in $EDITOR")
    .options(&[WHY]),
    Subcommand::new("config rollback", |it| with_cluster(async |reach| rollback(reach, it).await))
        .about("VERSION", "activate the files of an older version again")
        .options(&[WHY]),
    Subcommand::new("config drift", |it| with_cluster(async |reach| drift::run(reach, it.json()).await))
        .about("", "list hosts whose own files differ, and nodes whose daemon needs a restart")
        .exit_codes("1 if a host or a daemon is listed")
        .options(&[JSON]),
];

fn list(arguments: &Arguments<'_>) -> u8 {
    with_cluster(async |reach| history::list(reach, arguments.json()).await)
}

/// The operand, or this host's slurm.conf.
fn file(arguments: &Arguments<'_>) -> String {
    arguments.operands.first().map_or_else(Site::path, |path| (*path).to_owned())
}

/// Runs `work`, which returns the exit code, and prints a refusal.
fn with_cluster(work: impl AsyncFnOnce(&Reach) -> Result<u8, Refusal>) -> u8 {
    with_site(|_, reach| block_on(work(reach)).unwrap_or_else(|refusal| refusal.report(REPORTER, &refusal.text)))
}

/// Needs no cluster. Prints all findings, and fails if one is an error.
fn check(path: &str) -> u8 {
    let parsed = read_proposal(path);
    let mut findings: String = parsed.diagnostics.iter().map(|found| format!("{found}\n")).collect();
    let Some(config) = &parsed.config else { return print(&findings).max(1) };
    findings.extend(config.check_topologies().ok().flatten().map(|why| format!("warning: {why}\n")));
    // The cluster publishes slurm.conf in any case, and tools such as Ansible check a private copy of it.
    let mut private = muster_channel::outside::private_paths(&parsed.files);
    private.retain(|path| *path != parsed.files[0].0);
    for verdict in survey::of_private_files(&parsed.files, &private) {
        findings += &format!("warning: {}: {}\n", verdict.file, verdict.remark);
    }
    let (files, nodes, partitions) = (parsed.files.len(), config.nodes.len(), config.partitions.len());
    let printed =
        print(&format!("{findings}{path} is valid. Files: {files}, nodes: {nodes}, partitions: {partitions}\n"));
    let mut verdicts = [survey::of_keys(&parsed), super::adopt::other_files(path, config)].concat();
    verdicts.retain(|it| it.effect == Effect::NotEnforced);
    let names: Vec<&str> = verdicts.iter().map(|it| if it.what.is_empty() { &it.file[..] } else { &it.what }).collect();
    let finding = format!("not enforced: {}. See \"muster adopt --dry-run\"", names.join(", "));
    match names[..] {
        [] => printed,
        // It decides which nodes a job gets, and not what a job may do.
        ["topology.yaml"] => print(&format!("warning: {finding}\n")).max(printed),
        _ => told(&finding),
    }
}

/// What `apply` would change. As with diff(1), the exit code is 1 if there is a difference.
async fn diff(reach: &Reach, path: &str) -> Result<u8, Refusal> {
    let base = in_force(reach).await?;
    let own = read_files(path, &base);
    if own.config.is_none() {
        REPORTER.error(&own.errors().join("\n"));
        return Ok(2);
    }
    let mut lines = Statements::of(&texts(&base)).diff(&Statements::of(&own.files));
    if !lines.is_empty() {
        lines.insert(0, format!("--- version {}\n+++ {path}", base.version));
    }
    if !base.runtime_changes.is_empty() {
        lines.push("Changed by scontrol; reconfiguring resets this, unless ReconfigFlags keeps it:".to_owned());
        lines.extend(base.runtime_changes.iter().map(|change| format!("! {change}")));
    }
    Ok(print_difference(&lines))
}

fn print_difference(lines: &[String]) -> u8 {
    print(&lines.iter().map(|line| format!("{line}\n")).collect::<String>()).max(u8::from(!lines.is_empty()))
}

async fn apply(reach: &Reach, arguments: &Arguments<'_>) -> Result<u8, Refusal> {
    let why = arguments.value("why").unwrap_or_default().to_owned();
    let request = Reconfigure { why, force: arguments.has("force"), ..Reconfigure::default() };
    apply_files(reach, REPORTER, &file(arguments), request).await.map(|()| 0)
}

/// Puts the files of an old version in force, as a new version.
async fn rollback(reach: &Reach, arguments: &Arguments<'_>) -> Result<u8, Refusal> {
    let version = arguments.operand();
    let (files, base) = (history::files_of(reach, version).await?, in_force(reach).await?);
    let why = arguments.value("why").map(|why| format!(": {why}")).unwrap_or_default();
    apply_version(reach, REPORTER, &base, files, format!("rollback to version {version}{why}")).await.map(|()| 0)
}

/// A failure on this host.
fn refused(text: String) -> Refusal {
    Refusal { error: muster_dialect::errno::SLURM_ERROR, filter: Default::default(), before: Vec::new(), text }
}
