//! Whether the site's other clusters answer, list this one, and have the same definitions.
//!
//! Another cluster's trouble keeps no job from running here, so each finding is only a warning.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use muster_fields::accounts::Directory;
use muster_fields::own::doctor::{Check, Findings, Level};
use muster_proto::durable::QosRow;
use muster_proto::wire::{ListAccounting, ShowConfig, reply, request};

use super::super::REPORTER;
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
        match answer {
            Err(why) => {
                warnings.push((why.unwrap_or_else(|| "it does not answer".to_owned()), "run \"muster doctor\" there"))
            }
            Ok(Other { lists_own, directory }) => {
                if !lists_own {
                    warnings.push((format!("it does not list {}", site.name()), "run \"muster cluster add\" there"));
                }
                let found = own.as_ref().zip(directory).map(|(own, its)| differences(own, &its)).unwrap_or_default();
                let advice = "repeat the command of sacctmgr, which then changes all clusters";
                warnings.extend(found.into_iter().map(|what| (what, advice)));
            }
        }
        if warnings.is_empty() {
            findings.ok(Check::Clusters, other.name(), "it answers, and has the same definitions");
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
    Ok(Other { lists_own: listed.iter().any(|it| it.name == own_name), directory: directory(&reach).await })
}

async fn directory(reach: &Reach) -> Option<Directory> {
    match reach.client.call_promptly(request::Body::ListAccounting(ListAccounting::default())).await {
        Ok(reply::Body::Accounting(list)) => Some(Directory::new(list)),
        _ => None,
    }
}

/// A QOS belongs into every cluster. An account, a user and a license need only be equal where both clusters have them.
fn differences(own: &Directory, its: &Directory) -> Vec<String> {
    let qos = |of: &Directory| -> BTreeMap<String, QosRow> {
        of.qos.values().map(|row| (row.name.clone(), QosRow { qos: 0, ..QosRow::clone(row) })).collect()
    };
    let (own_qos, its_qos) = (qos(own), qos(its));
    let missing = |a: &BTreeMap<String, QosRow>, b: &BTreeMap<String, QosRow>| -> Vec<String> {
        a.keys().filter(|name| !b.contains_key(*name)).cloned().collect()
    };
    let accounts = |of: &Directory| -> BTreeMap<String, _> {
        let is_in_both = |user: &&String| own.users.contains_key(*user) && its.users.contains_key(*user);
        let rows = of.accounts.values().map(|row| {
            let coordinators: BTreeSet<String> = row.coordinators.iter().filter(is_in_both).cloned().collect();
            (row.name.clone(), (row.description.clone(), row.organization.clone(), coordinators))
        });
        rows.collect()
    };
    let levels = |of: &Directory| -> BTreeMap<String, _> {
        of.users.values().map(|row| (row.name.clone(), row.admin_level)).collect()
    };
    let licenses = |of: &Directory| -> BTreeMap<String, _> {
        of.resources.iter().map(|row| (format!("{}@{}", row.name, row.server), (row.count, row.absolute))).collect()
    };
    let all = [
        ("it lacks the QOS", missing(&own_qos, &its_qos)),
        ("only it has the QOS", missing(&its_qos, &own_qos)),
        ("it has other settings for the QOS", unequal(&own_qos, &its_qos)),
        (
            "it has another description, organization or coordinator for the account",
            unequal(&accounts(own), &accounts(its)),
        ),
        ("it has another AdminLevel for the user", unequal(&levels(own), &levels(its))),
        ("it has another count for the license", unequal(&licenses(own), &licenses(its))),
    ];
    all.into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(what, names)| format!("{what} {}", shown(&names)))
        .collect()
}

/// The names that both have, with different values.
fn unequal<T: PartialEq>(own: &BTreeMap<String, T>, its: &BTreeMap<String, T>) -> Vec<String> {
    own.iter()
        .filter(|(name, value)| its.get(*name).is_some_and(|other| other != *value))
        .map(|(name, _)| name.clone())
        .collect()
}

fn shown(names: &[String]) -> String {
    match names.split_at_checked(NAMES_SHOWN_MAX) {
        Some((first, more)) if !more.is_empty() => format!("{} and {} more", first.join(","), more.len()),
        _ => names.join(","),
    }
}
