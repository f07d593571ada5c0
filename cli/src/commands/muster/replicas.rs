//! `muster status`: the replicas as the cluster sees them, and the controllers of slurm.conf as this host sees them.

use std::time::Duration;

use muster_channel::{ClientOptions, look_up};
use muster_fields::own::{QUIET_MS, Replica, Status, running_jobs_without_leader};
use muster_proto::wire::{ListReplicas, Need, ReplicaInfo, ReplicaList, reply, request};
use serde_json::json;

use super::ping::{Answer, ControllerAnswer, PATIENCE, ping_with_links};
use super::table::aligned;
use super::{REPORTER, advice, certificates, print};
use crate::connect::{Client, Reach, Site, block_on};

pub(super) fn run(site: &Site, reach: &Reach, json: bool) -> u8 {
    block_on(async {
        let (list, pinged) = survey(site, reach).await;
        let status = Status::new(&site.config.cluster_name, list.as_ref(), &pinged);
        let text = if json { format!("{:#}\n", json!(status)) } else { as_text(site, list.as_ref(), &status) };
        let code = print(&text);
        certificates::warnings(&pinged).iter().for_each(|warning| REPORTER.info(warning));
        let seen: Vec<(&str, &Answer)> = pinged.iter().map(|(name, _, answer)| (name.as_str(), answer)).collect();
        if list.is_some() {
            for line in seen.iter().filter_map(|(name, answer)| answer.silence_explained(name)) {
                REPORTER.bare(&line);
            }
            let mut problems = pinged.iter().filter_map(|(_, _, answer)| answer.pong()).flat_map(|pong| &pong.problems);
            let is_outdated = problems.any(|problem| problem.need() == Need::CurrentState);
            return if is_outdated { 1 } else { code };
        }
        if !seen.iter().any(|(_, answer)| matches!(answer, Answer::NotAsked(_))) {
            REPORTER.error("no leader answers, so the table shows only what each controller knows itself");
        }
        advice::without_leader(&seen).iter().for_each(|line| REPORTER.bare(line));
        if let Some(fate) = running_jobs_without_leader(&pinged) {
            REPORTER.bare(&fate);
        }
        1
    })
}

/// The leader's list of the replicas, and the answer of each controller.
pub(super) async fn survey(site: &Site, reach: &Reach) -> (Option<ReplicaList>, Vec<ControllerAnswer>) {
    // The look-ups have their own time, so that a slow name server does not use up the wait for a leader.
    futures::future::join_all(reach.client.controllers().iter().map(|address| look_up(address))).await;
    let mut list = ask(site, reach).await;
    let pinged = ping_with_links(site, reach).await;
    if list.as_ref().is_some_and(|list| pinged.iter().any(|answer| is_disputed(answer, list))) {
        tokio::time::sleep(Duration::from_millis(QUIET_MS)).await;
        list = ask(site, reach).await;
    }
    (list, pinged)
}

/// Whether the leader has just heard a controller that does not answer this host. It may have ended a moment ago.
fn is_disputed((name, _, answer): &ControllerAnswer, list: &ReplicaList) -> bool {
    let was_heard = |info: &ReplicaInfo| info.role != "unreachable" && info.last_contact_ms < QUIET_MS;
    answer.is_silence() && list.replicas.iter().any(|info| info.name == *name && was_heard(info))
}

/// From the leader; else, with what is stale, from any controller.
async fn ask(site: &Site, reach: &Reach) -> Option<ReplicaList> {
    let options = ClientOptions {
        cluster: site.config.cluster_name.clone(),
        controllers: reach.client.controllers().to_vec(),
        host: String::new(),
        program: REPORTER.program.to_owned(),
        one_try: Duration::from_secs(1),
        give_up: PATIENCE,
    };
    let client = Client::new(&reach.platform, reach.credentials.clone(), options).with_names(site.names());
    match client.call(request::Body::ListReplicas(ListReplicas {})).await {
        Ok(reply::Body::Replicas(list)) => Some(list),
        _ => None,
    }
}

fn as_text(site: &Site, list: Option<&ReplicaList>, status: &Status) -> String {
    let mut out = format!("Cluster {}", site.config.cluster_name);
    if let Some(list) = list {
        let id = hex::encode(&list.cluster_id);
        out.push_str(&format!(
            " ({id}) generation {} term {} commit index {} feature level {}",
            list.generation, list.term, list.commit_index, list.feature_level
        ));
    }
    out.push('\n');
    let heading = ["NAME", "ROLE", "LEADER", "INDEX", "LAG", "HEARD", "ADDRESS", "VERSION"];
    let mut rows = vec![heading.map(str::to_owned).to_vec()];
    rows.extend(status.replicas.iter().map(|line| cells(line, list)));
    out.push_str(&aligned(&rows));
    for remark in &status.remarks {
        out.push_str(&remark.text);
        out.push('\n');
    }
    out
}

fn cells(line: &Replica, list: Option<&ReplicaList>) -> Vec<String> {
    let number = |number: Option<u64>| number.map_or_else(|| "-".to_owned(), |number| number.to_string());
    vec![
        line.name.clone(),
        line.role.clone(),
        if line.leader { "*".to_owned() } else { String::new() },
        number(line.index),
        number(line.lag),
        heard(line, list),
        line.address.clone(),
        if line.version.is_empty() { "-".to_owned() } else { line.version.clone() },
    ]
}

/// When the leader heard it last.
fn heard(line: &Replica, list: Option<&ReplicaList>) -> String {
    match line.last_contact_ms {
        _ if line.leader || list.is_none() || line.index.is_none() => "-".to_owned(),
        0..QUIET_MS => "now".to_owned(),
        ms if ms < 60_000 => format!("{}.{}s ago", ms / 1000, ms % 1000 / 100),
        ms => format!("{}m ago", ms / 60_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lag_silence_and_what_more_may_fail_are_told() {
        let replica = |name: &str, role: &str, index, contact_ms| ReplicaInfo {
            name: name.into(),
            role: role.into(),
            matched_index: Some(index),
            last_contact_ms: contact_ms,
            voter: true,
            version: if name == "a" { "1".into() } else { "2".into() },
            ..ReplicaInfo::default()
        };
        let replicas =
            vec![replica("a", "leader", 9, 0), replica("b", "follower", 7, 20), replica("c", "unreachable", 2, 3_250)];
        let list = ReplicaList { replicas, commit_index: 9, ..ReplicaList::default() };
        let Status { replicas: lines, remarks, .. } = Status::new("c", Some(&list), &[]);
        let told: Vec<_> = lines.iter().map(|line| (line.lag, heard(line, Some(&list)))).collect();
        let told: Vec<_> = told.iter().map(|(lag, heard)| (*lag, heard.as_str())).collect();
        assert_eq!(told, [(Some(0), "-"), (Some(2), "now"), (Some(7), "3.2s ago")]);
        assert_eq!(
            Vec::from_iter(remarks.into_iter().map(|remark| remark.text)),
            ["2 of 3 voters answer: no further controller may fail.", "Versions differ: 1, 2."]
        );
    }
}
