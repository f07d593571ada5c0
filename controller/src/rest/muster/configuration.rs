//! Versions of the configuration, and the topology in force.

use std::num::NonZeroU64;

use muster_dialect::conf::Statements;
use muster_fields::Problem;
use muster_fields::own::{ConfigVersion, Topology, topologies_in_force};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ConfigVersionList, ConfigVersions};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::query::parse;
use crate::rest::slurm::in_force;

/// The versions that the cluster keeps.
#[derive(Serialize, JsonSchema)]
pub(super) struct Versions {
    /// The oldest first. The last one is in force.
    versions: Vec<ConfigVersion>,
}

/// The files of a version.
#[derive(Serialize, JsonSchema)]
pub(super) struct Files {
    /// slurm.conf first.
    files: Vec<ConfigFile>,
}

/// One file of a configuration.
#[derive(Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ConfigFile {
    pub(super) path: String,
    pub(super) text: String,
}

/// The settings in which two versions differ.
#[derive(Serialize, JsonSchema)]
pub(super) struct Difference {
    /// Lines with the old values begin with "-", and those with the new ones with "+". After a global list,
    /// "- KEY loses" and "+ KEY gains" name its changed options.
    lines: Vec<String>,
}

pub(super) async fn topology(call: &mut RestCall) -> Result<Answer, Problem> {
    let (answer, config) = in_force(call).await?;
    let all = topologies_in_force(&config.conf, &answer);
    Ok(Answer::own(&Topology::new(all.cluster_default().ok_or_else(unexpected)?, &config.conf)))
}

pub(super) async fn versions(call: &mut RestCall) -> Result<Answer, Problem> {
    let versions = ask(call, 0).await?.versions.into_iter().map(ConfigVersion::from).collect();
    Ok(Answer::own(&Versions { versions }))
}

pub(super) async fn files(call: &mut RestCall) -> Result<Answer, Problem> {
    let files = texts(call, parse(&call.name, "version")?).await?;
    Ok(Answer::own(&Files { files: files.into_iter().map(|(path, text)| ConfigFile { path, text }).collect() }))
}

pub(super) async fn difference(call: &mut RestCall) -> Result<Answer, Problem> {
    let [from, to] = ["from", "to"].map(|key| parse(call.whole_parameters(key).last().unwrap_or_default(), key));
    let (old, new) = (texts(call, from?).await?, texts(call, to?).await?);
    let lines = call.in_background(move || Statements::of(&old).diff(&Statements::of(&new))).await?;
    Ok(Answer::own(&Difference { lines }))
}

/// `show`: the version whose files are wanted; 0: the list.
pub(super) async fn ask(call: &RestCall, show: u64) -> Result<ConfigVersionList, Problem> {
    match call.ask(Body::ConfigVersions(ConfigVersions { show }), "Unable to access the configuration").await? {
        Reply::ConfigVersions(list) => Ok(list),
        _ => Err(unexpected()),
    }
}

async fn texts(call: &RestCall, version: NonZeroU64) -> Result<Vec<(String, String)>, Problem> {
    Ok(ask(call, version.get()).await?.files.unwrap_or_default().texts())
}
