//! `muster config`: the replicated configuration and its history. See docs/operating/configure.md.

mod drift;
mod edit;
mod history;

use muster_dialect::conf::survey::{self, Effect};
use muster_dialect::conf::{self, Statements};
use muster_proto::wire::Reconfigure;

use super::{REPORTER, help_of, print, told, with_site};
use crate::connect::{Disk, Reach, Refusal, Site, block_on};
use crate::request::new_config::{apply_files, apply_version, in_force, read_files, texts};

/// The options of the commands that put a version in force.
#[derive(Default)]
struct Options {
    why: Option<String>,
    force: bool,
}

/// Runs the command with the words after `config`.
pub(super) fn run(words: &[&str], json: bool) -> u8 {
    let (words, options) = match split(words) {
        Ok(split) => split,
        Err(why) => return told(&why),
    };
    let plain = options.why.is_none() && !options.force;
    let own = Site::path();
    match (&words[..], plain, options.force, json) {
        ([] | ["history"], true, _, _) => with_cluster(async |reach| history::list(reach, json).await),
        (["versions"], true, _, _) => with_cluster(async |reach| history::list_hashes(reach, json).await),
        (["drift"], true, _, _) => with_cluster(async |reach| drift::run(reach, json).await),
        (["show"] | ["show", "0"], true, _, false) => with_cluster(async |reach| history::show(reach, None).await),
        (["show", version], true, _, false) => with_cluster(async |reach| history::show(reach, Some(version)).await),
        (["check"], true, _, false) => check(&own),
        (["check", path], true, _, false) => check(path),
        (["diff"], true, _, false) => with_cluster(async |reach| diff(reach, &own).await),
        (["diff", path], true, _, false) => with_cluster(async |reach| diff(reach, path).await),
        (["diff", old, new], true, _, false) => with_cluster(async |reach| history::diff(reach, old, new).await),
        (["apply"], _, _, false) => with_cluster(async |reach| apply(reach, &own, options).await),
        (["apply", path], _, _, false) => with_cluster(async |reach| apply(reach, path, options).await),
        (["rollback", version], _, false, false) => with_cluster(async |reach| rollback(reach, version, options).await),
        (["edit"], _, false, false) => with_cluster(async |reach| edit::run(reach, None, options.why).await),
        (["edit", name], _, false, false) => {
            with_cluster(async |reach| edit::run(reach, Some(name), options.why).await)
        }
        _ => {
            REPORTER.error(&format!("no such command, or not with these options: config {}", words.join(" ")));
            help_of("config");
            1
        }
    }
}

fn split<'a>(words: &[&'a str]) -> Result<(Vec<&'a str>, Options), String> {
    let (mut operands, mut options, mut words) = (Vec::new(), Options::default(), words.iter());
    while let Some(word) = words.next() {
        match (*word, word.strip_prefix("--why=")) {
            (_, Some(why)) => options.why = Some(why.to_owned()),
            ("--why", _) => options.why = Some((*words.next().ok_or("--why needs a text")?).to_owned()),
            ("--force", _) => options.force = true,
            (other, _) if other.starts_with('-') => return Err(format!("no such option: {other}")),
            (operand, _) => operands.push(operand),
        }
    }
    Ok((operands, options))
}

/// Runs `work`, which returns the exit code, and prints a refusal.
fn with_cluster(work: impl AsyncFnOnce(&Reach) -> Result<u8, Refusal>) -> u8 {
    with_site(|_, reach| block_on(work(reach)).unwrap_or_else(|refusal| refusal.report(REPORTER, &refusal.text)))
}

/// Needs no cluster. Prints all findings, and fails if one is an error.
fn check(path: &str) -> u8 {
    let parsed = conf::parse(&Disk, path);
    let findings: String = parsed.diagnostics.iter().map(|found| format!("{found}\n")).collect();
    let Some(config) = &parsed.config else { return print(&findings).max(1) };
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

async fn apply(reach: &Reach, path: &str, options: Options) -> Result<u8, Refusal> {
    let request = Reconfigure { why: options.why.unwrap_or_default(), force: options.force, ..Reconfigure::default() };
    apply_files(reach, REPORTER, path, request).await.map(|()| 0)
}

/// Puts the files of an old version in force, as a new version.
async fn rollback(reach: &Reach, version: &str, options: Options) -> Result<u8, Refusal> {
    let (files, base) = (history::files_of(reach, version).await?, in_force(reach).await?);
    let why = options.why.map(|why| format!(": {why}")).unwrap_or_default();
    apply_version(reach, REPORTER, &base, files, format!("rollback to version {version}{why}")).await.map(|()| 0)
}

/// A failure on this host.
fn refused(text: String) -> Refusal {
    Refusal { error: muster_dialect::errno::SLURM_ERROR, before: Vec::new(), text }
}
