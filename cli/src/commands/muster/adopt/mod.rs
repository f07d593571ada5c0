//! `muster adopt DIR`: what becomes of the files of a Slurm site, and their way into the cluster.

mod advice;
mod differences;
mod record;
mod report;

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use muster_channel::{Home, replace_file};
use muster_dialect::conf::survey::{self, Effect, OTHER_FILES, Verdict};
use muster_dialect::conf::{self, Config, Parsed, directory_of};
use muster_dialect::options::Opt;
use muster_proto::wire::{Ping, Reconfigure, reply, request};
use muster_spank::{Entry, Plugstack};
use nix::unistd::{User, geteuid};

use super::command_line::{Arguments, JSON, Subcommand, flag};
use super::{REPORTER, print, told};
use crate::connect::{Reach, Site, block_on, os_error};
use crate::request::new_config::{apply_adopted_files, read_proposal};
pub(super) use record::AdoptionRecord;

pub(super) const FORCE: Opt =
    flag("force", "continue although some restrictions are not enforced, or jobs would behave otherwise");

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("adopt", run)
    .about("DIR", "take over the configuration files of a Slurm site, and report which settings work")
    .exit_codes("1 if a row is ERROR, or is NOT ENFORCED or DIFFERS without --force")
    .options(&[flag("dry-run", "show the report and change nothing"), FORCE, JSON])];

fn run(arguments: &Arguments<'_>) -> u8 {
    let (json, dry_run, force) = (arguments.json(), arguments.has("dry-run"), arguments.has("force"));
    if dry_run && force {
        return told("--dry-run excludes --force");
    }
    let root = root_of(Path::new(arguments.operand()));
    let parsed = read_proposal(&root);
    let mut verdicts = verdicts_on(&root, &parsed);
    let advice = parsed.readable().map(|config| advice::of(config, &parsed.files)).unwrap_or_default();
    let printed = print(&if json { report::as_json(&verdicts, &advice) } else { report::as_text(&verdicts, &advice) });
    verdicts.retain(is_obstacle);
    if let Err(why) = check_accepted(&verdicts, force) {
        return told(why);
    }
    if dry_run {
        return printed;
    }
    adopt(&root, &verdicts).map_or_else(|why| told(&why), |()| printed)
}

/// Makes the checks of `muster adopt` for `muster init`. Returns the verdicts that only `force` lets pass.
///
/// # Errors
/// The rows that stand in the way, and what to do.
pub(super) fn check_for_init(root: &str, parsed: &Parsed, force: bool) -> Result<Vec<Verdict>, String> {
    let home = Home::of_host();
    // The copy is made of files that have passed.
    if Path::new(root) == home.conf_copy() {
        return Ok(Vec::new());
    }
    let mut obstacles = verdicts_on(root, parsed);
    obstacles.retain(is_obstacle);
    let mut open = obstacles.clone();
    if let Some(record) = AdoptionRecord::read(&home) {
        open.retain(|verdict| !record.accepts(root, verdict));
    }
    match check_accepted(&open, force) {
        Ok(()) => Ok(obstacles),
        Err(why) => Err(format!("{why}\n{}", report::as_text(&open, &[]).trim_end())),
    }
}

/// Keeps a later `muster init` from asking about these verdicts again.
pub(super) fn remember(root: &str, accepted: &[Verdict]) {
    if let Err(why) = AdoptionRecord::new(root, accepted).store(&Home::of_host()) {
        REPORTER.info(&format!("\"muster init\" will need --force: {why}"));
    }
}

/// The gravest comes first.
fn verdicts_on(root: &str, parsed: &Parsed) -> Vec<Verdict> {
    let mut verdicts = survey::of_keys(parsed);
    if let Some(config) = parsed.readable() {
        verdicts.extend(other_files(root, config));
    }
    verdicts.extend(survey::of_private_files(&parsed.files, &muster_channel::outside::private_paths(&parsed.files)));
    verdicts.sort();
    verdicts
}

fn is_obstacle(verdict: &Verdict) -> bool {
    matches!(verdict.effect, Effect::Error | Effect::NotEnforced | Effect::Differs)
}

fn check_accepted(obstacles: &[Verdict], force: bool) -> Result<(), &'static str> {
    match obstacles.first().map(|gravest| gravest.effect) {
        Some(Effect::Error) => Err("the files cannot be used: fix the rows marked ERROR"),
        Some(Effect::NotEnforced) if !force => Err(
            "Muster does not enforce some restrictions of these files: replace the rows marked NOT ENFORCED, or accept them with --force",
        ),
        Some(Effect::Differs) if !force => Err(
            "jobs or nodes would behave otherwise than in Slurm: change the files as the rows marked DIFFERS require, or accept them with --force",
        ),
        _ => Ok(()),
    }
}

/// The absolute path of slurm.conf. The operand may name it, or its directory.
fn root_of(place: &Path) -> String {
    let root = if place.is_dir() { place.join("slurm.conf") } else { place.to_owned() };
    std::path::absolute(&root).unwrap_or(root).to_string_lossy().into_owned()
}

pub(super) fn other_files(root: &str, config: &Config) -> Vec<Verdict> {
    let folder = Path::new(directory_of(root));
    let of_file = |name: &str| match fs::metadata(folder.join(name)) {
        Err(why) if why.kind() == ErrorKind::NotFound => Vec::new(),
        _ => other_file(name, folder, config),
    };
    OTHER_FILES.into_iter().flat_map(of_file).chain(plugins(root, config)).collect()
}

/// The policies of slurmdbd.conf may stand in files that it includes.
pub(super) fn other_file(name: &str, folder: &Path, config: &Config) -> Vec<Verdict> {
    let (mut paths, mut verdicts) = (vec![name.to_owned()], Vec::new());
    let mut next = 0;
    while let Some(path) = paths.get(next).cloned() {
        next += 1;
        let text = match muster_channel::read_configuration(folder.join(&path)) {
            Ok(text) => text,
            Err(why) => {
                let remark = format!("cannot read it: {}", os_error(&why));
                verdicts.push(Verdict { effect: Effect::Error, file: path, remark, what: String::new() });
                continue;
            }
        };
        verdicts.extend(survey::other_file(name, &text, config));
        if name == "slurmdbd.conf" {
            let included = survey::included_paths(&text).into_iter().map(|it| it.replace("%c", &config.cluster_name));
            let new: Vec<String> = included.filter(|it| !paths.contains(it)).collect();
            paths.extend(new);
        }
    }
    verdicts
}

/// A `required` plug-in can refuse a job. None is loaded here.
fn plugins(root: &str, config: &Config) -> Vec<Verdict> {
    let plugstack = Plugstack::of(config, root.as_ref());
    let verdict = |effect, remark, what| Verdict { effect, file: "plugstack.conf".to_owned(), remark, what };
    let of_entry = |entry: Entry| {
        let remark = if plugstack.find(&entry).is_some() { "" } else { "this host lacks its file: see PluginDir" };
        verdict(if entry.is_required { Effect::Enforced } else { Effect::Kept }, remark.to_owned(), entry.path)
    };
    match plugstack.entries(&mut drop) {
        Ok(entries) => entries.into_iter().map(of_entry).collect(),
        Err(why) => vec![verdict(Effect::Error, why.to_string(), String::new())],
    }
}

/// Applies the files to their cluster if it exists. Otherwise makes them the ones that `muster init` reads.
fn adopt(root: &str, accepted: &[Verdict]) -> Result<(), String> {
    let site = Site::read_all_from(root).map_err(|error| error.to_string())?;
    // The certificates of a cluster may not exist before it is founded.
    if let Some(reach) = site.reach(REPORTER).ok().filter(|reach| block_on(is_founded(reach))) {
        let request = Reconfigure { why: "muster adopt".to_owned(), ..Reconfigure::default() };
        let applied = block_on(apply_adopted_files(&reach, REPORTER, root, request));
        return applied.map_err(|refusal| [refusal.before, vec![refusal.text]].concat().join("\n"));
    }
    let (name, home, own) = (&site.config.cluster_name, Home::of_host(), Site::path());
    if fs::canonicalize(&own).ok() != fs::canonicalize(root).ok() {
        if let Some(joined) = home.cluster() {
            return Err(format!("this host has joined cluster {joined}, and no controller of {root} answers"));
        }
        let is_named = std::env::var_os("SLURM_CONF").is_some_and(|path| !path.is_empty());
        if is_named || (Path::new(&own).exists() && Path::new(&own) != home.conf_copy()) {
            return Err(format!("this host reads {own}: move that away, or put these files in its place"));
        }
        store_copy(&site, &home).map_err(|why| why.to_string())?;
        REPORTER.info(&format!("the files were copied to {}", home.conf_copy().display()));
        AdoptionRecord::new(root, accepted).store(&home).map_err(|why| why.to_string())?;
    } else if !accepted.is_empty() {
        remember(root, accepted);
    }
    REPORTER
        .info(&format!("cluster {name} does not answer yet: \"muster init\" on this host creates it with these files"));
    Ok(())
}

/// The copy has all files, because the cluster is founded from it. Users cannot read those of the controllers.
fn store_copy(site: &Site, home: &Home) -> io::Result<()> {
    let texts = site.files.iter().map(|(path, text)| (&path[..], &text[..]));
    let copies = conf::relocate(texts, &site.config.cluster_name);
    let (mut public, mut private) = (Vec::new(), Vec::new());
    for ((path, _), copy) in site.files.iter().zip(copies) {
        if survey::is_for_controllers(path, &site.files) {
            private.push(copy);
        } else {
            public.push(copy);
        }
    }
    let mut owner = None;
    if geteuid().is_root() {
        owner = User::from_name(&site.config.slurm_user)?.map(|user| user.uid.as_raw());
    }
    let _locked = home.lock()?;
    home.store_conf(&public)?;
    for (name, text) in private {
        let path = home.conf_copy().with_file_name(name);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        replace_file(&path, muster_dialect::raw::bytes(&text), 0o600, owner)?;
    }
    Ok(())
}

async fn is_founded(reach: &Reach) -> bool {
    let pings = reach.client.controllers().iter().map(|at| reach.client.call_one(at, request::Body::Ping(Ping {})));
    let answers = futures::future::join_all(pings).await;
    answers.iter().any(|answer| matches!(answer, Ok(reply::Body::Pong(pong)) if !pong.cluster_id.is_empty()))
}
