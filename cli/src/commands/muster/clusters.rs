//! `-M` and `SLURM_CLUSTERS` for the subcommands that read jobs.

use muster_dialect::options::{Opt, Takes};
use muster_proto::durable::JobTarget;

use super::REPORTER;
use super::command_line::Arguments;
use crate::connect::{BlockTitles, Clusters, Reach, block_on, named_or_inherited};

pub(super) const CLUSTERS: Opt = Opt::short('M', "clusters", Takes::Required)
    .about("NAMES", "ask these clusters, or all; also -M (default: SLURM_CLUSTERS)");

/// The commands that an explanation suggests, each with its first argument.
const COMMANDS: [(&str, &str); 3] = [("scontrol", "update"), ("scontrol", "release"), ("sinfo", "-R")];
/// An explanation also suggests this command, which has no `-M`.
const FENCE_LIST: &str = "\"muster fence list\"";

pub(super) fn wanted(arguments: &Arguments<'_>) -> Option<String> {
    named_or_inherited(arguments.value(CLUSTERS.long))
}

/// Runs `show` for each wanted cluster, or only for those that have `job`. Returns the exit code.
pub(super) fn for_each(arguments: &Arguments<'_>, job: Option<&JobTarget>, show: impl AsyncFnMut(&Reach) -> u8) -> u8 {
    let names = wanted(arguments);
    let mut clusters = match Clusters::open(names.as_deref(), REPORTER) {
        Ok(clusters) => clusters,
        Err(code) => return code,
    };
    if let Some(job) = job {
        clusters.narrow_to_job(job);
    }
    let titles = if names.is_none() || arguments.json() { BlockTitles::None } else { BlockTitles::Names };
    clusters.exit_code(block_on(clusters.each(titles, show)))
}

/// The JSON of one cluster's answer, with the name of that cluster.
pub(super) fn document(mut object: serde_json::Value, reach: &Reach) -> String {
    object["cluster"] = reach.cluster.as_str().into();
    format!("{object:#}\n")
}

/// Adds `-M` to the commands in a sentence. Without it, they would change the job with the same id in another cluster.
pub(super) fn with_cluster_in_commands(sentence: &str, cluster: &str) -> String {
    let mut sentence = sentence.replace(FENCE_LIST, &format!("{FENCE_LIST} on a host of {cluster}"));
    for (program, argument) in COMMANDS {
        sentence = sentence.replace(&format!("{program} {argument}"), &format!("{program} -M {cluster} {argument}"));
    }
    sentence
}
