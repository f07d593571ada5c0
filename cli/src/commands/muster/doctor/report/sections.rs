//! Puts the report together.

use std::collections::BTreeMap;
use std::path::PathBuf;

use muster_dialect::conf::Config;
use muster_dialect::hostlist;
use muster_fields::own::doctor::Findings;
use muster_proto::durable::AuditRow;
use muster_proto::wire::{NodeInfo, ReplicaList};
use tokio::time::timeout;

use super::super::super::audit;
use super::super::super::dev::processes::find;
use super::super::ANSWER_WITHIN;
use super::host::{describe_host, last_warnings};
use super::own_words::OwnWords;
use super::{HIDDEN, settings};
use crate::connect::{Here, Reach, Site, now_ms};
use crate::request::new_config::{in_force, parse_version};
use crate::request::version;

const DAEMONS: [&str; 2] = ["muster-controller", "muster-noded"];
const TIMELINE_MS: u64 = 86_400_000;
/// The fields of its entries that have only Muster's words, numbers and names of controllers.
const TIMELINE_FIELDS: [&str; 7] = ["name", "controller", "term", "after", "damage", "lacks", "flapping"];

/// What the checks have learned besides their findings. It stays empty if no leader answers.
#[derive(Default)]
pub(in super::super) struct Facts {
    pub(in super::super) replicas: ReplicaList,
    pub(in super::super) nodes: Vec<NodeInfo>,
    /// The result of [`describe_host`] on each node that `--deep` has tested.
    pub(in super::super) hosts: BTreeMap<String, String>,
}

pub(in super::super) async fn text(site: &Site, reach: &Reach, findings: &Findings, facts: &Facts) -> String {
    let stored = timeout(ANSWER_WITHIN, in_force(reach)).await.ok().and_then(Result::ok);
    let stored = stored.and_then(|version| parse_version(&version).readable().cloned());
    let title = if stored.is_some() { "Configuration in force" } else { "Configuration of this host" };
    let nodes = facts.nodes.iter().flat_map(|node| &node.row).map(|row| row.name.clone());
    let controllers = site.controllers().into_iter().map(|(name, _)| name);
    let programs = DAEMONS.into_iter().filter_map(|name| find(name, name).ok());
    let programs = [PathBuf::from("/proc/self/exe")].into_iter().chain(programs);
    let words = OwnWords::read(programs, nodes.chain(controllers).collect());
    let sections = [
        ("Findings", findings.as_filtered_text(|what| words.filter(what))),
        ("Hosts", hosts(facts).join("\n")),
        ("Controllers in the last day", timeline(reach).await.join("\n")),
        (title, settings::lines(stored.as_ref().unwrap_or(&site.config)).join("\n")),
        ("Last warnings of this host", warnings(&site.config, &words).await.join("\n")),
    ];
    let mut text = format!("Report of {}, {:.0}\n", version::MUSTER, jiff::Timestamp::now());
    text.push_str(&format!("{HIDDEN} stands for text of the site, which could hold a secret.\n"));
    for (title, body) in sections {
        text.push_str(&format!("\n== {title}\n{}\n", body.trim_end()));
    }
    text
}

/// Nodes that are alike share one line.
fn hosts(facts: &Facts) -> Vec<String> {
    let mut lines = vec![format!("this host: {}", describe_host())];
    for it in &facts.replicas.replicas {
        lines.push(format!("{}: {}, {}, feature level {}", it.name, it.version, it.role, facts.replicas.feature_level));
    }
    let mut alike: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for node in &facts.nodes {
        let Some(row) = &node.row else { continue };
        let cpus = format!("{}x{}x{}", node.sockets, node.cores_per_socket, node.threads_per_core);
        let host = facts.hosts.get(&row.name).map_or("not tested", String::as_str);
        let text = format!("{}, {cpus} CPUs, {} MiB, GRES [{}]; {host}", row.version, node.real_memory_mib, node.gres);
        alike.entry(text).or_default().push(&row.name);
    }
    lines.extend(alike.iter().map(|(text, names)| format!("{}: {text}", hostlist::fold_sorted(names))));
    lines
}

/// The entries of the audit, without the users who have caused some of them.
async fn timeline(reach: &Reach) -> Vec<String> {
    let since_ms = now_ms().saturating_sub(TIMELINE_MS);
    let Ok(Ok(rows)) = timeout(ANSWER_WITHIN, audit::of_controllers(reach, since_ms)).await else {
        return vec!["the audit cannot be read".to_owned()];
    };
    let line = |row: &AuditRow| {
        let time = jiff::Timestamp::from_millisecond(row.time_ms.cast_signed()).unwrap_or_default();
        format!("{time:.0} {} {}", row.action, public_fields(&row.detail))
    };
    rows.iter().map(line).collect()
}

/// A person's text stands in quotes, and may look like a field.
fn public_fields(detail: &str) -> String {
    let words = detail.split('"').next().unwrap_or_default().split_whitespace();
    let is_public = |word: &&str| TIMELINE_FIELDS.contains(&word.split('=').next().unwrap_or_default());
    words.filter(is_public).collect::<Vec<_>>().join(" ")
}

async fn warnings(config: &Config, words: &OwnWords) -> Vec<String> {
    let host = Here::look(&[]).host;
    let node = config.node_of_host(&host).map_or(&host, |node| &node.name);
    let mut lines = Vec::new();
    for (daemon, file) in DAEMONS.into_iter().zip([&config.slurmctld_log_file, &config.slurmd_log_file]) {
        let file = file.as_ref().map(|path| path.replace("%h", &host).replace("%n", node));
        let found = last_warnings(daemon, file.as_deref()).await;
        if found.is_empty() {
            lines.push(format!("{daemon}: none, or its log cannot be read here"));
        }
        lines.extend(found.iter().map(|(time, text)| format!("{daemon} {time:.0}: {}", words.filter(text))));
    }
    lines
}
