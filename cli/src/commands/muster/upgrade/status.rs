//! `muster upgrade status|finish`: shows the state of a rolling upgrade, and finishes it.
//!
//! Controllers are upgraded one at a time. Until the new feature level is in force, each can
//! go back to the previous version.

use muster_proto::wire::{ReplicaList, reply, request};
use serde_json::json;

use super::super::table::aligned;
use super::super::{REPORTER, UNEXPECTED_ANSWER, print, told};
use crate::connect::{Reach, Refusal, block_on};

pub(super) fn ask(reach: &Reach, body: request::Body, json: bool) -> u8 {
    match block_on(reach.client.call(body)) {
        Ok(reply::Body::Replicas(list)) if json => print(&as_json(&list)),
        Ok(reply::Body::Replicas(list)) => print(&status(&list)),
        Ok(reply::Body::Done(done)) => print(&format!("{}\n", done.message)),
        Ok(_) => told(UNEXPECTED_ANSWER),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether the upgrade was finished");
            refusal.report(REPORTER, &refusal.text)
        }
    }
}

fn status(list: &ReplicaList) -> String {
    let mut rows = vec![["NAME", "VERSION", "SUPPORTS LEVEL"].map(str::to_owned).to_vec()];
    for it in &list.replicas {
        rows.push(vec![it.name.clone(), it.version.clone(), it.feature_level.to_string()]);
    }
    let now = list.feature_level;
    let all = list.replicas.iter().map(|it| it.feature_level).min().unwrap_or(now);
    let most = list.replicas.iter().map(|it| it.feature_level).max().unwrap_or(now);
    let behind: Vec<&str> =
        list.replicas.iter().filter(|it| it.feature_level < most).map(|it| it.name.as_str()).collect();
    let next = match () {
        () if all > now => format!(
            "every controller supports level {all}: \"muster upgrade finish\" enables it. After that you cannot downgrade"
        ),
        () if most > now => {
            format!("an upgrade is under way: level {most} is not supported yet by {}", behind.join(", "))
        }
        () => "no upgrade is under way".to_owned(),
    };
    format!("{}feature level {now} is in force; {next}\n", aligned(&rows))
}

fn as_json(list: &ReplicaList) -> String {
    let each = list
        .replicas
        .iter()
        .map(|it| json!({"name": it.name, "version": it.version, "feature_level": it.feature_level}));
    let each: Vec<_> = each.collect();
    let all = list.replicas.iter().map(|it| it.feature_level).min();
    format!("{:#}\n", json!({"feature_level": list.feature_level, "all_know_level": all, "replicas": each}))
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::ReplicaInfo;

    use super::*;

    fn list(levels: &[u32]) -> ReplicaList {
        let replica = |(name, level): (&str, &u32)| ReplicaInfo {
            name: name.into(),
            version: format!("0.{level}"),
            feature_level: *level,
            ..ReplicaInfo::default()
        };
        let replicas = ["a", "b", "c"].into_iter().zip(levels).map(replica).collect();
        ReplicaList { replicas, feature_level: 14, ..ReplicaList::default() }
    }

    #[test]
    fn an_upgrade_is_told_from_its_beginning_to_its_end() {
        let last = |levels: &[u32]| status(&list(levels)).lines().last().expect("a line").to_owned();
        assert_eq!(last(&[14, 14, 14]), "feature level 14 is in force; no upgrade is under way");
        assert_eq!(
            last(&[15, 14, 14]),
            "feature level 14 is in force; an upgrade is under way: level 15 is not supported yet by b, c"
        );
        assert!(last(&[15, 15, 15]).contains("every controller supports level 15: \"muster upgrade finish\""));
        assert!(as_json(&list(&[15, 14, 14])).contains("\"all_know_level\": 14"));
        assert!(status(&list(&[15, 14, 14])).starts_with("NAME  VERSION  SUPPORTS LEVEL\na     0.15     15\n"));
    }
}
