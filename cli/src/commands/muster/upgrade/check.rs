//! `muster upgrade check`: whether a controller may be restarted now, which versions run, and what to do next.

use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_fields::own::{Status, tell_problems};
use muster_proto::wire::{ReplicaInfo, ReplicaList};
use serde_json::json;

use super::super::replicas;
use super::super::table::aligned;
use super::super::{print, told};
use super::access;
use super::changes::Changes;
use super::defaults::ChangedDefaults;
use super::survey::{NodeProgram, Survey, ordered};
use crate::connect::{Reach, Site};

/// A follower that lacks more log entries than this could not replace the leader at once.
const UPGRADE_LAG_MAX: u64 = 1_000;
/// A follower that was silent for longer than this may be down, ms. The leader hears it several times a second.
const UPGRADE_SILENCE_MS_MAX: u64 = 2_000;
/// The newest feature level that release 0.3.0 supports.
const LEVEL_OF_0_3: u32 = 11;

/// Exits with 1 if it is not safe to continue.
pub(super) async fn run(site: &Site, reach: &Reach, json: bool) -> u8 {
    let mut survey = match Survey::take(reach, &[]).await {
        Ok(survey) => survey,
        Err(why) => return told(&format!("not safe to upgrade: {why}. See \"muster status\"")),
    };
    align_with_status(site, reach, &mut survey.replicas).await;
    let changes = match Changes::from_level(reach, survey.replicas.feature_level).await {
        Ok(changes) => changes,
        Err(refusal) => return told(&format!("not safe to upgrade: {}. See \"muster status\"", refusal.text)),
    };
    let losses = match access::losses(reach, survey.replicas.feature_level).await {
        Ok(losses) => losses,
        Err(refusal) => vec![format!("It is not known who loses access: {}", refusal.text)],
    };
    let defaults = match ChangedDefaults::of_cluster(reach, &survey.replicas).await {
        Ok(defaults) => defaults,
        Err(refusal) => return told(&format!("not safe to upgrade: {}. See \"muster status\"", refusal.text)),
    };
    let obstacles = [obstacles(&survey), changes.failures, defaults.obstacles].concat();
    let findings = Findings { changes: changes.lines, losses, defaults: defaults.effects, obstacles };
    let write = if json { as_json } else { as_text };
    print(&write(&survey, &findings)) | u8::from(!findings.obstacles.is_empty())
}

/// The sentences that follow the table of hosts.
struct Findings {
    /// The settings that begin to act.
    changes: Vec<String>,
    /// Who loses access or a right.
    losses: Vec<String>,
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
    controllers.chain(nodes).chain(unfinished_upgrade(&survey.replicas)).collect()
}

/// Below its own feature level, 0.3.0 computes other rows for some commands than all other releases do. So it must not
/// run beside this version until that level is in force. Returns what the site has to do first.
fn unfinished_upgrade(list: &ReplicaList) -> Option<String> {
    let affected = list.replicas.iter().filter(|it| it.feature_level == LEVEL_OF_0_3);
    let names: Vec<&str> = affected.map(|it| it.name.as_str()).collect();
    if names.is_empty() || list.feature_level >= LEVEL_OF_0_3 {
        return None;
    }
    let names = hostlist::fold_sorted(&names);
    let step = if list.replicas.iter().all(|it| it.feature_level >= LEVEL_OF_0_3) {
        "first bring all hosts to 0.3.0 at least, and run \"muster upgrade finish\"".to_owned()
    } else {
        format!("first install {} on {names}, one at a time", env!("CARGO_PKG_VERSION"))
    };
    let level = list.feature_level;
    Some(format!("0.3.0 runs on {names} at feature level {level}, where it can disagree with other versions: {step}"))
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
    if let Some(step) = unfinished_upgrade(list) {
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
        notes.push(format!("Not asked, because they do not respond: {}.", hostlist::fold_sorted(&survey.absent)));
    }
    notes
}

fn as_text(survey: &Survey, findings: &Findings) -> String {
    let Findings { changes, losses, defaults, obstacles } = findings;
    let mut rows = vec![["NAME", "ROLE", "RUNS", "INSTALLED"].map(str::to_owned).to_vec()];
    rows.extend(hosts(survey).into_iter().map(Vec::from));
    let mut lines = notes(survey);
    if !changes.is_empty() {
        lines.push("These begin to act with this upgrade. Their files were tried on this host only:".to_owned());
        lines.extend(changes.iter().map(|change| format!("  {change}")));
    }
    if !losses.is_empty() {
        lines.push("After \"muster upgrade finish\", these lose access or a right. Running jobs go on:".to_owned());
        lines.extend(losses.iter().map(|loss| format!("  {loss}")));
    }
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
    let Findings { changes, losses, defaults, obstacles } = findings;
    let controller = |it: &ReplicaInfo| json!({"name": it.name, "role": it.role, "version": it.version});
    let node = |it: &NodeProgram| json!({"name": it.row.name, "version": it.row.version, "installed": it.installed(), "outdated": it.is_outdated()});
    let value = json!({
        "safe": obstacles.is_empty(),
        "obstacles": obstacles,
        "begins_to_act": changes,
        "loses_access": losses,
        "changed_defaults": defaults,
        "next": next(survey),
        "controllers": survey.replicas.replicas.iter().map(controller).collect::<Vec<_>>(),
        "nodes": survey.nodes.iter().map(node).collect::<Vec<_>>(),
        "not_responding": survey.absent,
    });
    format!("{value:#}\n")
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::NodeRow;
    use muster_proto::wire::{DaemonProgram, Need, Problem};

    use super::*;

    /// Controller a leads. Each node has the version that it runs, and the installed one.
    fn survey(controllers: [&str; 3], nodes: &[(&str, &str)]) -> Survey {
        let replica = |(name, version): (&str, &str)| ReplicaInfo {
            name: name.into(),
            role: if name == "a" { "leader" } else { "follower" }.into(),
            version: version.into(),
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
        let replicas = ReplicaList { replicas, commit_index: 5_000, ..ReplicaList::default() };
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
        done.replicas.replicas.iter_mut().for_each(|it| it.feature_level = 1);
        assert!(next(&done).starts_with("run \"muster upgrade finish\""));
    }

    #[test]
    fn release_0_3_0_below_its_level_is_an_obstacle() {
        let with = |in_force, supported: [u32; 3]| {
            let mut survey = survey(["1"; 3], &[]);
            survey.replicas.feature_level = in_force;
            for (replica, level) in survey.replicas.replicas.iter_mut().zip(supported) {
                replica.feature_level = level;
            }
            obstacles(&survey).concat()
        };
        assert!(with(10, [11, 11, 11]).ends_with("run \"muster upgrade finish\""));
        assert!(with(10, [11, 12, 11]).ends_with("run \"muster upgrade finish\""));
        assert!(with(10, [10, 11, 10]).ends_with("on b, one at a time"));
        assert_eq!(with(11, [11, 12, 11]), "");
        assert_eq!(with(10, [10, 12, 10]), "");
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
