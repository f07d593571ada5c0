//! `muster config history`, `versions`, `show`, and `diff` of two versions.

use muster_dialect::conf::Statements;
use muster_fields::own::ConfigVersion;
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::{ConfigVersionInfo, ConfigVersionList, ConfigVersions, reply, request};
use serde_json::json;

use super::super::table::aligned;
use super::{print, print_difference, refused};
use crate::connect::{Reach, Refusal, file_to_stdout, local, unexpected, user_name};
use crate::request::new_config::in_force;

/// All versions that are kept, oldest first.
pub(super) async fn versions(reach: &Reach) -> Result<Vec<ConfigVersionInfo>, Refusal> {
    Ok(ask(reach, 0).await?.versions)
}

/// The files of the version with this number.
pub(super) async fn files_of(reach: &Reach, version: &str) -> Result<ConfigFiles, Refusal> {
    let number = version.parse().ok().filter(|number| *number != 0);
    let number = number.ok_or_else(|| refused(format!("not a configuration version: {version}")))?;
    Ok(ask(reach, number).await?.files.unwrap_or_default())
}

async fn ask(reach: &Reach, show: u64) -> Result<ConfigVersionList, Refusal> {
    let client = if show == 0 { &reach.client } else { reach.client.as_host() };
    match client.call(request::Body::ConfigVersions(ConfigVersions { show })).await {
        Ok(reply::Body::ConfigVersions(list)) => Ok(list),
        other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "the configuration")),
    }
}

/// The files of a version; `None` is the one in force.
pub(super) async fn show(reach: &Reach, version: Option<&str>) -> Result<u8, Refusal> {
    let files = match version {
        Some(version) => files_of(reach, version).await?,
        None => in_force(reach).await?.files.unwrap_or_default(),
    };
    let each = files.iter().map(|(path, text)| format!("# {path}\n{}\n", text.trim_end()));
    let text = each.collect::<Vec<_>>().join("\n");
    Ok(u8::from(!file_to_stdout(&muster_dialect::raw::bytes(&text))))
}

pub(super) async fn diff(reach: &Reach, old: &str, new: &str) -> Result<u8, Refusal> {
    let (old, new) = (files_of(reach, old).await?, files_of(reach, new).await?);
    Ok(print_difference(&Statements::of(&old.texts()).diff(&Statements::of(&new.texts()))))
}

pub(super) async fn list(reach: &Reach, json: bool) -> Result<u8, Refusal> {
    let versions = versions(reach).await?;
    Ok(print(&if json { as_json(&versions) } else { as_table(&versions) }))
}

/// As [`list`], with hashes in place of names and reasons. Scripts read its columns.
pub(super) async fn list_hashes(reach: &Reach, json: bool) -> Result<u8, Refusal> {
    let versions = versions(reach).await?;
    Ok(print(&if json { as_json(&versions) } else { as_hash_table(&versions) }))
}

fn as_hash_table(versions: &[ConfigVersionInfo]) -> String {
    let mut rows = vec![["VERSION", "APPLIED", "BY_UID", "HASH"].map(str::to_owned).to_vec()];
    for it in versions {
        let short_hash = hex::encode(&it.hash).chars().take(12).collect();
        rows.push(vec![it.version.to_string(), local(it.applied_ms), it.by_uid.to_string(), short_hash]);
    }
    aligned(&rows)
}

fn as_table(versions: &[ConfigVersionInfo]) -> String {
    let mut rows = vec![["VERSION", "APPLIED", "BY", "FROM", "WHY"].map(str::to_owned).to_vec()];
    for it in versions {
        let by = if it.by_user.is_empty() { user_name(it.by_uid) } else { it.by_user.clone() };
        let from = match (&it.host[..], &it.source[..]) {
            ("", _) => "-".to_owned(),
            (host, "") => host.to_owned(),
            (host, source) => format!("{host}:{source}"),
        };
        rows.push(vec![it.version.to_string(), local(it.applied_ms), by, from, it.why.replace(char::is_control, " ")]);
    }
    aligned(&rows)
}

fn as_json(versions: &[ConfigVersionInfo]) -> String {
    format!("{:#}\n", json!(versions.iter().cloned().map(ConfigVersion::from).collect::<Vec<_>>()))
}
