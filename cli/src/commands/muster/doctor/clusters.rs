//! Whether the site's other clusters answer, list this one, and have the same definitions.
//!
//! Another cluster's trouble keeps no job from running here, so each finding is only a warning.

use futures::future::join_all;
use muster_fields::accounts::{Directory, definitions};
use muster_fields::own::doctor::{Advice, Check, Findings, Level};
use muster_proto::wire::{ShowConfig, reply, request};

use super::super::REPORTER;
use super::super::cluster_definitions::directory;
use crate::connect::{Reach, Site, try_cluster};
use crate::request::new_config::parse_version;

/// Names in one finding. The others are counted.
const NAMES_SHOWN_MAX: usize = 5;

/// What one other cluster has answered.
struct Other {
    lists_own: bool,
    directory: Option<Directory>,
}

pub(super) async fn check(findings: &mut Findings, site: &Site, reach: &Reach, others: &[Site]) {
    if others.is_empty() {
        return;
    }
    let (own, answers) = tokio::join!(directory(reach), join_all(others.iter().map(|other| ask(other, site.name()))));
    for (other, answer) in others.iter().zip(answers) {
        let mut warnings = Vec::new();
        let mut verdict = "it answers, but the definitions could not be compared";
        match answer {
            Err(why) => {
                warnings.push((why.unwrap_or_else(|| "it does not answer".to_owned()), Advice::EXAMINE_CLUSTER))
            }
            Ok(Other { lists_own, directory }) => {
                if !lists_own {
                    warnings.push((format!("it does not list {}", site.name()), Advice::ADD_CLUSTER));
                }
                if let (Ok(own), Some(its)) = (&own, directory) {
                    verdict = "it answers, and has the same definitions";
                    warnings.extend(differences(own, &its).into_iter().map(|what| (what, Advice::SYNC_CLUSTER)));
                }
            }
        }
        if warnings.is_empty() {
            findings.ok(Check::Clusters, other.name(), verdict);
        }
        for (what, advice) in warnings {
            findings.add(Check::Clusters, Level::Warning, other.name(), &what, advice);
        }
    }
}

async fn ask(other: &Site, own_name: &str) -> Result<Other, Option<String>> {
    let reach = try_cluster(other, REPORTER).await?;
    let Ok(reply::Body::Config(version)) = reach.client.call_promptly(request::Body::ShowConfig(ShowConfig {})).await
    else {
        return Err(None);
    };
    let listed = parse_version(&version).readable().map(|config| config.other_clusters()).unwrap_or_default();
    Ok(Other { lists_own: listed.iter().any(|it| it.name == own_name), directory: directory(&reach).await.ok() })
}

/// One text for each kind of difference.
fn differences(own: &Directory, its: &Directory) -> Vec<String> {
    let mut texts = Vec::new();
    for same in definitions::differences(own, its).chunk_by(|a, b| a.kind == b.kind) {
        let names: Vec<String> = same.iter().map(|it| it.name.clone()).collect();
        texts.push(format!("{} {}", same[0].kind.text(), shown(&names)));
    }
    texts
}

fn shown(names: &[String]) -> String {
    match names.split_at_checked(NAMES_SHOWN_MAX) {
        Some((first, more)) if !more.is_empty() => format!("{} and {} more", first.join(","), more.len()),
        _ => names.join(","),
    }
}
