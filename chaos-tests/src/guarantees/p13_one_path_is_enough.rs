//! A node is heard and a command is served, if its host reaches any controller that reaches the leader.
//!
//! The checker derives the paths from the cuts alone. It knows nothing of relays.

use std::collections::BTreeSet;

use crate::oracle::Seen;
use crate::oracle::links::LinksSeen;

/// A command is served within this time, ms.
const COMMAND_MS_MAX: u64 = 2_000;
/// A node is heard within this time, ms. It is less than `SlurmdTimeout`.
const UNHEARD_MS_MAX: u64 = 1_800;
/// The leader marks a node after a third of `SlurmdTimeout`. So one that stays marked for this time, ms, is not heard in time.
const MARKED_MS_MAX: u64 = 1_100;
/// The marks are recorded at least so often, ms.
const LOOKS_APART_MS_MAX: u64 = 20;
/// The controllers find each other again within this time after a change, ms.
const SETTLE_MS: u64 = 1_000;

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let links = &seen.links;
    let mut found = Vec::new();
    for command in &links.commands {
        let due_ms = command.asked_ms + COMMAND_MS_MAX;
        if command.accepted_ms.is_some_and(|at_ms| at_ms <= due_ms) {
            continue;
        }
        if let Some(path) = path(links, &links.login, command.asked_ms.saturating_sub(SETTLE_MS), due_ms) {
            found.push(format!("a submit was not served in time, although it had a path {path}: {command:?}"));
        }
    }
    let marks: BTreeSet<(&String, u64)> = links.unheard.iter().map(|(at_ms, node)| (node, *at_ms)).collect();
    let unheard = links.unheard.iter().find_map(|(at_ms, node)| {
        let before_ms = at_ms.checked_sub(MARKED_MS_MAX)?;
        marks.range((node, before_ms.saturating_sub(LOOKS_APART_MS_MAX))..=(node, before_ms)).next()?;
        let path = path(links, node, at_ms.saturating_sub(UNHEARD_MS_MAX), *at_ms)?;
        Some(format!("{node} was not heard at {at_ms} ms, although it had a path {path}"))
    });
    found.extend(unheard);
    found
}

/// Describes a path from `host` to a leader with a majority, if there was the same one during this whole time.
fn path(links: &LinksSeen, host: &str, from_ms: u64, to_ms: u64) -> Option<String> {
    let leader = steady_leader(links, from_ms, to_ms)?;
    let works = |one: &str, other: &str| is_whole(links, one, other, from_ms, to_ms);
    let with_leader: Vec<&String> = links.controllers.iter().filter(|name| works(name, leader)).collect();
    if with_leader.len() <= links.controllers.len() / 2 {
        return None;
    }
    let first = with_leader.into_iter().find(|name| works(host, name))?;
    Some(format!("through {first} to {leader}"))
}

fn steady_leader(links: &LinksSeen, from_ms: u64, to_ms: u64) -> Option<&str> {
    let (since_ms, leader) = links.leaders.iter().rfind(|(at_ms, _)| *at_ms <= to_ms)?;
    if *since_ms <= from_ms { leader.as_deref() } else { None }
}

/// Whether both directions of the link passed all packets during this time.
fn is_whole(links: &LinksSeen, one: &str, other: &str, from_ms: u64, to_ms: u64) -> bool {
    !links.cuts.iter().any(|cut| {
        let is_this_link = (cut.from == one && cut.to == other) || (cut.from == other && cut.to == one);
        is_this_link && cut.began_ms <= to_ms && cut.over_ms.is_none_or(|over_ms| over_ms >= from_ms)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracle::links::{Command, Cut, Loss};

    /// The number of violations, if c1 leads and neither n1 nor a command is served.
    fn violations(cuts: &[(&str, &str)]) -> usize {
        let cut = |(from, to): &(&str, &str)| Cut {
            from: from.to_string(),
            to: to.to_string(),
            loss: Loss::Large,
            began_ms: 100,
            over_ms: None,
        };
        let links = LinksSeen {
            controllers: ["c1", "c2", "c3"].map(str::to_owned).into(),
            login: "login".into(),
            cuts: cuts.iter().map(cut).collect(),
            leaders: vec![(0, Some("c1".into()))],
            unheard: vec![(3_900, "n1".into()), (5_000, "n1".into())],
            commands: vec![Command { asked_ms: 5_000, accepted_ms: None }],
        };
        check(&Seen { links, ..Seen::default() }).len()
    }

    #[test]
    fn a_host_that_is_not_served_is_found_only_if_it_has_a_path() {
        assert_eq!(violations(&[("n1", "c1"), ("c1", "login")]), 2);
        assert_eq!(violations(&[("n1", "c1"), ("c2", "n1"), ("n1", "c3")]), 1, "n1 reaches no controller");
        assert_eq!(violations(&[("n1", "c1"), ("n1", "c2"), ("c3", "c1")]), 1, "its follower lacks the leader");
        assert_eq!(violations(&[("c1", "c2"), ("c1", "c3")]), 0, "the leader has no majority");
    }
}
