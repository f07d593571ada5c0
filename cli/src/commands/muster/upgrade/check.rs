//! `muster upgrade check`: whether a controller may be restarted now, which versions run, and what to do next.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::hostlist;
use muster_fields::own::{Status, tell_problems};
use muster_proto::durable::NodeRow;
use muster_proto::wire::{ReplicaInfo, ReplicaList};
use serde_json::json;

use super::super::replicas;
use super::super::table::aligned;
use super::super::{print, told};
use super::defaults::ChangedDefaults;
use super::survey::{NodeProgram, Survey, ordered};
use crate::connect::{Reach, Site};

/// A follower that lacks more log entries than this could not replace the leader at once.
const UPGRADE_LAG_MAX: u64 = 1_000;
/// A follower that was silent for longer than this may be down, ms. The leader hears it several times a second.
const UPGRADE_SILENCE_MS_MAX: u64 = 2_000;
/// The oldest release that runs beside this one, and its feature level.
const PREVIOUS_RELEASE: &str = "0.6.0";
const PREVIOUS_LEVEL: u32 = 14;
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Exits with 1 if it is not safe to continue.
pub(super) async fn run(site: &Site, reach: &Reach, json: bool) -> u8 {
    let mut survey = match Survey::take(reach, &[]).await {
        Ok(survey) => survey,
        Err(why) => return told(&format!("not safe to upgrade: {why}. See \"muster status\"")),
    };
    align_with_status(site, reach, &mut survey.replicas).await;
    let mut findings = Findings { defaults: Vec::new(), obstacles: obstacles(&survey) };
    if survey.replicas.feature_level >= PREVIOUS_LEVEL {
        let defaults = match ChangedDefaults::of_cluster(reach, &survey.replicas).await {
            Ok(defaults) => defaults,
            Err(refusal) => return told(&format!("not safe to upgrade: {}. See \"muster status\"", refusal.text)),
        };
        findings.defaults = defaults.effects;
        findings.obstacles.extend(defaults.obstacles);
    }
    let write = if json { as_json } else { as_text };
    print(&write(&survey, &findings)) | u8::from(!findings.obstacles.is_empty())
}

/// The sentences that follow the table of hosts.
struct Findings {
    /// What the changed defaults stop.
    defaults: Vec<String>,
    obstacles: Vec<String>,
}

/// `muster status` also asks each controller itself, and so knows of a failure before the leader does. It lists
/// the controllers in the order of `slurm.conf`.
async fn align_with_status(site: &Site, reach: &Reach, list: &mut ReplicaList) {
    let (newer, pinged) = replicas::survey(site, reach).await;
    let status = Status::new(&site.config.cluster_name, newer.as_ref(), &pinged);
    for line in status.replicas.iter().filter(|line| line.role == "unreachable") {
        if let Some(replica) = list.replicas.iter_mut().find(|it| it.name == line.name) {
            replica.role.clone_from(&line.role);
        }
    }
    list.replicas.sort_by_key(|it| status.replicas.iter().position(|line| line.name == it.name));
}

fn obstacles(survey: &Survey) -> Vec<String> {
    let controllers = survey.replicas.replicas.iter().filter_map(|it| obstacle(it, &survey.replicas));
    let nodes = survey.nodes.iter().filter_map(NodeProgram::obstacle);
    controllers.chain(nodes).chain(too_old(survey)).collect()
}

/// What is too old to run beside this release, and what to do about it. The nodes come first, as in an upgrade.
fn too_old(survey: &Survey) -> Vec<String> {
    let mut obstacles = Vec::new();
    let registered = survey.nodes.iter().map(|node| &node.row).filter(|row| is_too_old(row)).map(|row| &row.name);
    let names = BTreeSet::from_iter(registered.chain(&survey.replicas.too_old_nodes).map(String::as_str));
    if !names.is_empty() {
        let names = hostlist::fold_sorted(&Vec::from_iter(names));
        obstacles.push(format!(
            "muster-noded on {names} is older than {PREVIOUS_RELEASE}, and {VERSION} refuses it: install at least \
             {PREVIOUS_RELEASE} there, and restart it"
        ));
    }
    let level = survey.replicas.feature_level;
    if level < PREVIOUS_LEVEL {
        obstacles.push(format!(
            "the cluster has feature level {level}, and {VERSION} needs {PREVIOUS_LEVEL}: first bring all hosts to \
             {PREVIOUS_RELEASE}, and run its \"muster upgrade finish\""
        ));
    }
    obstacles
}

/// By the version with which it has last registered.
fn is_too_old(row: &NodeRow) -> bool {
    !row.version.is_empty() && ordered(&row.version) < ordered(PREVIOUS_RELEASE)
}

/// Why this controller could not stand in for another one.
fn obstacle(it: &ReplicaInfo, list: &ReplicaList) -> Option<String> {
    let (name, is_leader) = (&it.name, it.role == "leader");
    let lag = list.commit_index.saturating_sub(it.matched_index.unwrap_or(it.applied_index));
    Some(match it.role.as_str() {
        "learner" => format!("{name} has no vote yet: wait for it with \"muster replica add {name}\""),
        "distrusted" => format!("{name} has lost data: run \"muster replica replace {name}\""),
        role if role == "unreachable" || (!is_leader && it.last_contact_ms > UPGRADE_SILENCE_MS_MAX) => {
            format!("{name} does not answer: start it, or remove it with \"muster replica remove {name}\"")
        }
        _ if !is_leader && lag > UPGRADE_LAG_MAX => format!("{name} lacks {lag} log entries: wait until it has them"),
        _ if it.disk_full => format!("{name} has a full disk: make room in StateSaveLocation"),
        _ => tell_problems(name, &it.problems)?,
    })
}

/// The next step of the upgrade.
fn next(survey: &Survey) -> String {
    let list = &survey.replicas;
    if let Some(step) = too_old(survey).into_iter().next() {
        return step;
    }
    let versions = list.replicas.iter().map(|it| it.version.as_str());
    let newest = versions.chain(survey.nodes.iter().map(NodeProgram::installed)).max_by_key(|it| ordered(it));
    let newest = newest.unwrap_or_default();
    // The leader comes last, so that leadership changes only once.
    let behind = list.replicas.iter().filter(|it| ordered(&it.version) < ordered(newest));
    let names = |wanted: &dyn Fn(&NodeProgram) -> bool| {
        let names: Vec<&str> = survey.nodes.iter().filter(|it| wanted(it)).map(|it| it.row.name.as_str()).collect();
        (!names.is_empty()).then(|| hostlist::fold_sorted(&names))
    };
    if let Some(it) = behind.min_by_key(|it| it.role == "leader") {
        format!("install {newest} on {}, run \"systemctl restart muster-controller\" there, and check again", it.name)
    } else if let Some(nodes) =
        names(&|node| !node.installed().is_empty() && ordered(node.installed()) < ordered(newest))
    {
        format!("install {newest} on {nodes}, and run \"muster upgrade nodes\"")
    } else if let Some(nodes) = names(&NodeProgram::is_outdated) {
        format!("run \"muster upgrade nodes\": a new program is installed on {nodes}")
    } else if list.replicas.iter().all(|it| it.feature_level > list.feature_level) {
        "run \"muster upgrade finish\". After that you cannot downgrade".to_owned()
    } else {
        "no upgrade is under way. To begin one, install the new packages on a follower and restart it".to_owned()
    }
}

/// Hosts with their role, the version that runs, and the installed one.
fn hosts(survey: &Survey) -> Vec<[String; 4]> {
    let controller = |it: &ReplicaInfo| [it.name.clone(), it.role.clone(), it.version.clone(), "-".to_owned()];
    let mut groups: BTreeMap<(&str, String), Vec<&str>> = BTreeMap::new();
    for node in &survey.nodes {
        let installed = match node.installed() {
            "" => "unknown".to_owned(),
            version if node.is_outdated() => format!("{version} (new)"),
            version => version.to_owned(),
        };
        groups.entry((&node.row.version, installed)).or_default().push(&node.row.name);
    }
    let nodes = groups.into_iter().map(|((runs, installed), names)| {
        [hostlist::fold_sorted(&names), "node".to_owned(), runs.to_owned(), installed]
    });
    survey.replicas.replicas.iter().map(controller).chain(nodes).collect()
}

/// What does not forbid an upgrade.
fn notes(survey: &Survey) -> Vec<String> {
    let mut notes = Vec::new();
    if survey.replicas.replicas.iter().filter(|it| it.voter).count() < 3 {
        notes.push("With fewer than three controllers, commands wait while one restarts. Jobs continue.".to_owned());
    }
    if !survey.absent.is_empty() {
        notes.push(format!(
            "Not asked, because they do not respond: {}.",
            hostlist::fold_sorted(&survey.absent_names())
        ));
    }
    let old: Vec<&str> = survey.absent.iter().filter(|row| is_too_old(row)).map(|row| row.name.as_str()).collect();
    if !old.is_empty() {
        let names = hostlist::fold_sorted(&old);
        notes
            .push(format!("These last ran an older release, and need at least {PREVIOUS_RELEASE} to return: {names}."));
    }
    notes
}

fn as_text(survey: &Survey, findings: &Findings) -> String {
    let Findings { defaults, obstacles } = findings;
    let mut rows = vec![["NAME", "ROLE", "RUNS", "INSTALLED"].map(str::to_owned).to_vec()];
    rows.extend(hosts(survey).into_iter().map(Vec::from));
    let mut lines = notes(survey);
    if !defaults.is_empty() {
        lines.push("These defaults change with this upgrade:".to_owned());
        lines.extend(defaults.iter().map(|effect| format!("  {effect}")));
    }
    if obstacles.is_empty() {
        lines.push(format!("Safe to upgrade. Next: {}.", next(survey)));
    } else {
        lines.push("Not safe to upgrade:".to_owned());
        lines.extend(obstacles.iter().map(|why| format!("  {why}")));
    }
    format!("{}{}\n", aligned(&rows), lines.join("\n"))
}

fn as_json(survey: &Survey, findings: &Findings) -> String {
    let Findings { defaults, obstacles } = findings;
    let controller = |it: &ReplicaInfo| json!({"name": it.name, "role": it.role, "version": it.version});
    let node = |it: &NodeProgram| json!({"name": it.row.name, "version": it.row.version, "installed": it.installed(), "outdated": it.is_outdated()});
    let value = json!({
        "safe": obstacles.is_empty(),
        "obstacles": obstacles,
        // This release has only changed defaults.
        "begins_to_act": [],
        "loses_access": [],
        "changed_defaults": defaults,
        "next": next(survey),
        "controllers": survey.replicas.replicas.iter().map(controller).collect::<Vec<_>>(),
        "nodes": survey.nodes.iter().map(node).collect::<Vec<_>>(),
        "not_responding": survey.absent_names(),
    });
    format!("{value:#}\n")
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::{DaemonProgram, Need, Problem};

    use super::*;

    /// Controller a leads. Each node has the version that it runs, and the installed one.
    fn survey(controllers: [&str; 3], nodes: &[(&str, &str)]) -> Survey {
        let replica = |(name, version): (&str, &str)| ReplicaInfo {
            name: name.into(),
            role: if name == "a" { "leader" } else { "follower" }.into(),
            version: version.into(),
            feature_level: PREVIOUS_LEVEL,
            matched_index: Some(5_000),
            voter: true,
            ..ReplicaInfo::default()
        };
        let node = |(number, (runs, installed)): (u32, &(&str, &str))| NodeProgram {
            row: NodeRow { name: format!("n{number}"), version: (*runs).into(), ..NodeRow::default() },
            program: Ok(DaemonProgram {
                installed_version: (*installed).into(),
                replaced: runs != installed,
                ..DaemonProgram::default()
            }),
        };
        let replicas = ["a", "b", "c"].into_iter().zip(controllers).map(replica).collect();
        let replicas =
            ReplicaList { replicas, commit_index: 5_000, feature_level: PREVIOUS_LEVEL, ..ReplicaList::default() };
        Survey { replicas, nodes: (1..).zip(nodes).map(node).collect(), absent: Vec::new() }
    }

    #[test]
    fn followers_come_first_then_the_leader_then_the_nodes() {
        let (old, new) = ("0.9.0", "0.10.0");
        let step = |controllers, nodes: &[(&str, &str)], text| {
            let next = next(&survey(controllers, nodes));
            assert!(next.starts_with(text), "{next}");
        };
        step([old; 3], &[(old, old)], "no upgrade is under way");
        step([old; 3], &[(old, new)], "install 0.10.0 on b,");
        step([old, new, old], &[(old, old)], "install 0.10.0 on c,");
        step([old, new, new], &[(old, old)], "install 0.10.0 on a,");
        step([new; 3], &[(old, new), (old, old), (old, old)], "install 0.10.0 on n[2-3],");
        step([new; 3], &[(new, new), (old, new)], "run \"muster upgrade nodes\": a new program is installed on n2");
        let mut done = survey([new; 3], &[(new, new)]);
        done.replicas.replicas.iter_mut().for_each(|it| it.feature_level += 1);
        assert!(next(&done).starts_with("run \"muster upgrade finish\""));
    }

    #[test]
    fn a_cluster_or_a_node_before_the_previous_release_is_an_obstacle() {
        let previous = (PREVIOUS_RELEASE, PREVIOUS_RELEASE);
        let mut site = survey([PREVIOUS_RELEASE; 3], &[previous, previous]);
        site.absent.push(NodeRow { name: "off".into(), version: "0.0.1".into(), ..NodeRow::default() });
        assert_eq!(obstacles(&site), [""; 0], "a node that is off may have been upgraded");
        assert!(notes(&site).concat().ends_with("to return: off."));

        site.nodes[1].row.version = "0.0.1".into();
        site.replicas.too_old_nodes = vec!["n2".into(), "n3".into()];
        site.replicas.feature_level -= 1;
        let [nodes, level] = &obstacles(&site)[..] else { panic!("{:?}", obstacles(&site)) };
        assert!(nodes.starts_with("muster-noded on n[2-3] is older"), "{nodes}");
        assert!(level.ends_with("run its \"muster upgrade finish\""), "{level}");
    }

    #[test]
    fn a_controller_that_could_not_stand_in_is_an_obstacle() {
        let with = |change: fn(&mut ReplicaInfo)| {
            let mut survey = survey(["1"; 3], &[("1", "1")]);
            change(&mut survey.replicas.replicas[1]);
            obstacles(&survey).concat()
        };
        assert_eq!(with(|it| it.matched_index = Some(4_000)), "");
        assert!(with(|it| it.matched_index = Some(3_999)).starts_with("b lacks 1001 log entries"));
        assert!(with(|it| it.last_contact_ms = 3_000).starts_with("b does not answer"));
        assert!(with(|it| it.role = "learner".into()).starts_with("b has no vote"));
        assert!(with(|it| it.disk_full = true).starts_with("b has a full disk"));
        let problem = |it: &mut ReplicaInfo| it.problems.push(Problem { why: "no munge".into(), ..Problem::default() });
        assert_eq!(with(problem), "b cannot serve: no munge");
        let lacks_program = |it: &mut ReplicaInfo| {
            it.problems.push(Problem { need: Need::SitePrograms.into(), why: "SuspendProgram: gone".into() });
        };
        assert_eq!(with(lacks_program), "b cannot run a program or script of the site: SuspendProgram: gone");
    }
}
