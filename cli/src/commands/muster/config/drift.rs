//! `muster config drift`: hosts whose own files differ from the version in force, or that do not use all of it yet.

use std::collections::BTreeMap;

use muster_dialect::{conf, hostlist};
use muster_fields::own::differing;
use muster_proto::wire::{ConfigVersionInfo, HostConfig};
use serde_json::json;

use super::super::table::aligned;
use super::{history, print};
use crate::connect::{Disk, Reach, Refusal, Site};
use crate::request::new_config::host_configs;

/// The name of the host where the command is typed.
const HERE: &str = "(this host)";

/// A node may have a sister file of its own. That is listed, but is no drift.
const USES_OWN: &str = "the node uses its own";

/// The exit code is 1 if a host has drifted. A host that does not answer is named, and does not count.
pub(super) async fn run(reach: &Reach, json: bool) -> Result<u8, Refusal> {
    let versions = history::versions(reach).await?;
    let in_force = versions.last().map_or(0, |version| version.version);
    let (mut hosts, silent) = host_configs(reach).await;
    hosts.push(this_host(in_force));
    let mut found: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for host in &hosts {
        findings(host, &versions).into_iter().for_each(|what| found.entry(what).or_default().push(&host.name));
    }
    let text = if json {
        let drift: Vec<_> = found.iter().map(|(what, hosts)| json!({"hosts": hosts, "what": what})).collect();
        format!("{:#}\n", json!({"version": in_force, "drift": drift, "silent": silent}))
    } else {
        as_text(&found, &silent, in_force)
    };
    Ok(print(&text).max(u8::from(found.keys().any(|what| !what.starts_with(USES_OWN)))))
}

fn this_host(version: u64) -> HostConfig {
    let own = conf::parse(&Disk, &Site::path());
    let error = own.errors().into_iter().next().unwrap_or_default();
    HostConfig { name: HERE.to_owned(), fingerprints: own.fingerprints(), error, version, ..HostConfig::default() }
}

fn findings(host: &HostConfig, versions: &[ConfigVersionInfo]) -> Vec<String> {
    let Some(in_force) = versions.last() else { return Vec::new() };
    let mut found = Vec::new();
    if !host.error.is_empty() {
        found.push(host.error.clone());
    }
    let (local, files): (Vec<&str>, Vec<&str>) = differing(host, &in_force.fingerprints)
        .into_iter()
        .partition(|name| host.local_files.iter().any(|it| it == name));
    if !local.is_empty() {
        found.push(format!("{USES_OWN} {}", local.join(", ")));
    }
    if !files.is_empty() {
        let older = versions.iter().rfind(|version| differing(host, &version.fingerprints).is_empty());
        let state = older.map_or("edited".to_owned(), |version| format!("as in version {}", version.version));
        found.push(format!("{}: {state}", files.join(", ")));
    }
    if host.version < in_force.version {
        found.push("the daemon does not use the version in force: see its log".to_owned());
    }
    if !host.needs_restart.is_empty() {
        found.push(format!("the daemon needs a restart for {}", host.needs_restart.join(", ")));
    }
    found
}

fn as_text(found: &BTreeMap<String, Vec<&str>>, silent: &[String], in_force: u64) -> String {
    let mut rows = vec![vec!["HOSTS".to_owned(), format!("DIFFERENCE TO VERSION {in_force}")]];
    rows.extend(found.iter().map(|(what, hosts)| vec![hostlist::fold(hosts), what.clone()]));
    let table = if found.is_empty() { format!("no drift from version {in_force}\n") } else { aligned(&rows) };
    if silent.is_empty() { table } else { format!("{table}no answer from {}\n", hostlist::fold(silent)) }
}
