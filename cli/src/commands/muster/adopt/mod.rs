//! `muster adopt DIR`: what becomes of the files of a Slurm site, and their way into the cluster.

mod advice;
mod differences;
mod report;

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use muster_channel::Home;
use muster_dialect::conf::survey::{self, Effect, OTHER_FILES, Verdict};
use muster_dialect::conf::{self, Config, directory_of};
use muster_proto::wire::{Ping, Reconfigure, reply, request};
use muster_spank::{Entry, Plugstack};

use super::command_line::{Arguments, JSON, Subcommand, flag};
use super::{REPORTER, print, told};
use crate::connect::{Reach, Site, block_on, os_error};
use crate::request::new_config::{apply_files, read_proposal};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("adopt", run)
    .about("DIR", "take over the configuration files of a Slurm site, and report which settings work")
    .exit_codes("1 if a row is ERROR, or is NOT ENFORCED or DIFFERS without --force")
    .options(&[
        flag("dry-run", "show the report and change nothing"),
        flag("force", "continue although some restrictions are not enforced, or jobs would behave otherwise"),
        JSON,
    ])];

fn run(arguments: &Arguments<'_>) -> u8 {
    let (json, dry_run, force) = (arguments.json(), arguments.has("dry-run"), arguments.has("force"));
    if dry_run && force {
        return told("--dry-run excludes --force");
    }
    let root = root_of(Path::new(arguments.operand()));
    let parsed = read_proposal(&root);
    let mut verdicts = survey::of_keys(&parsed);
    verdicts.extend(parsed.readable().into_iter().flat_map(|config| other_files(&root, config)));
    verdicts.sort();
    let advice = parsed.readable().map(|config| advice::of(config, &parsed.files)).unwrap_or_default();
    let printed = print(&if json { report::as_json(&verdicts, &advice) } else { report::as_text(&verdicts, &advice) });
    match verdicts.first().map(|gravest| gravest.effect) {
        Some(Effect::Error) => told("the files cannot be used: fix the rows marked ERROR"),
        Some(Effect::NotEnforced) if !force => told(
            "Muster does not enforce some restrictions of these files: replace the rows marked NOT ENFORCED, or accept them with --force",
        ),
        Some(Effect::Differs) if !force => told(
            "jobs or nodes would behave otherwise than in Slurm: change the files as the rows marked DIFFERS require, or accept them with --force",
        ),
        _ if dry_run => printed,
        _ => adopt(&root).map_or_else(|why| told(&why), |()| printed),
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
fn other_file(name: &str, folder: &Path, config: &Config) -> Vec<Verdict> {
    let (mut paths, mut verdicts) = (vec![name.to_owned()], Vec::new());
    let mut next = 0;
    while let Some(path) = paths.get(next).cloned() {
        next += 1;
        let text = match fs::read(folder.join(&path)) {
            Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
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
fn adopt(root: &str) -> Result<(), String> {
    let site = Site::read_all_from(root).map_err(|error| error.to_string())?;
    // The certificates of a cluster may not exist before it is founded.
    if let Some(reach) = site.reach(REPORTER).ok().filter(|reach| block_on(is_founded(reach))) {
        let request = Reconfigure { why: "muster adopt".to_owned(), ..Reconfigure::default() };
        let applied = block_on(apply_files(&reach, REPORTER, root, request));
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
        let files = conf::relocate(site.files.iter().map(|(path, text)| (&path[..], &text[..])), name);
        home.lock().and_then(|_lock| home.store_conf(&files)).map_err(|why| why.to_string())?;
        REPORTER.info(&format!("the files were copied to {}", home.conf_copy().display()));
    }
    REPORTER
        .info(&format!("cluster {name} does not answer yet: \"muster init\" on this host creates it with these files"));
    Ok(())
}

async fn is_founded(reach: &Reach) -> bool {
    let pings = reach.client.controllers().iter().map(|at| reach.client.call_one(at, request::Body::Ping(Ping {})));
    let answers = futures::future::join_all(pings).await;
    answers.iter().any(|answer| matches!(answer, Ok(reply::Body::Pong(pong)) if !pong.cluster_id.is_empty()))
}
