//! What ends a drain that Muster has set.
//!
//! The state has only the text of the cause. Apply decides by the same texts which drains it lifts (`lift_drain` in
//! `model/`), so they never change. A cause that is not listed here lasts until an operator resumes the node.

use muster_proto::durable::{NodeBase, NodeRow, power::State};

use super::advice::Advice;
use super::findings::Check;

/// The cause, and the reason that the node had before, if it still has that.
pub(super) fn describe(row: &NodeRow) -> String {
    if row.reason.is_empty() || row.reason == row.drain_auto {
        return row.drain_auto.clone();
    }
    format!("{}; also out of service: {}", row.drain_auto, row.reason)
}

/// The check to which the cause belongs, and the step that puts the node back into service.
pub(super) fn remedy(row: &NodeRow) -> (Check, Advice) {
    let cause = row.drain_auto.as_str();
    if cause.starts_with("Spool lost") {
        return (Check::Disks, Advice::REBOOT);
    }
    // A node reports this as a result of its health check too, but never reports that it is over.
    if cause.starts_with("Outlived its lease") {
        return (Check::Nodes, Advice::REBOOT);
    }
    if cause.starts_with("Kill task failed") {
        return (Check::Nodes, Advice::END_PROCESSES);
    }
    match remedy_without_resume(row) {
        Some((check, _)) if needs_resume(row) => (check, Advice::REPAIR_AND_RESUME),
        Some(remedy) => remedy,
        None => (Check::Nodes, Advice::REPAIR_AND_RESUME),
    }
}

/// Muster lifts no drain that has an operator's reason, and ends neither FAIL nor DOWN with it. A node that is off reports nothing.
fn needs_resume(row: &NodeRow) -> bool {
    let is_off = row.power.is_some_and(|power| power.state() == State::PoweredDown);
    row.reason != row.drain_auto || row.fail || row.base() == NodeBase::Down || is_off
}

/// `None`: Muster does not notice the end of this cause.
fn remedy_without_resume(row: &NodeRow) -> Option<(Check, Advice)> {
    match row.drain_auto.as_str() {
        cause if cause.ends_with(" (health check)") => Some(remedy_of_health_check(cause)),
        cause if cause.starts_with("gres/") => Some((Check::Devices, Advice::PROVIDE_DEVICES)),
        cause if cause.starts_with("Low ") => Some((Check::Devices, Advice::CORRECT_NODE_LINE)),
        cause if cause.starts_with("Failed to get node features") => Some((Check::Nodes, Advice::REPAIR_HELPER)),
        cause if cause.starts_with("Fails jobs, perhaps") && row.resume_after.is_some() => {
            Some((Check::Nodes, Advice::AWAIT_PAUSE))
        }
        _ => None,
    }
}

fn remedy_of_health_check(cause: &str) -> (Check, Advice) {
    if cause.starts_with("Port unreachable") {
        (Check::Nodes, Advice::OPEN_PORT_FOR_LEADER)
    } else if cause.starts_with("SlurmdSpoolDir") {
        (Check::Disks, Advice::CHECK_SPOOL)
    } else if cause.contains("munge") || cause.contains("auth/slurm") {
        (Check::Munge, Advice::SHARE_KEY)
    } else {
        (Check::Nodes, Advice::REPAIR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OFFLINE: &str = "CPUs are offline: 4-7 (health check)";

    fn drained(cause: &str) -> NodeRow {
        NodeRow { drain: true, reason: cause.into(), drain_auto: cause.into(), ..NodeRow::default() }
    }

    #[test]
    fn only_a_drain_that_muster_lifts_is_promised_to_end() {
        for (cause, advice) in [
            (OFFLINE, Advice::REPAIR),
            ("Port unreachable: munge1:6818: Connection refused (health check)", Advice::OPEN_PORT_FOR_LEADER),
            ("Outlived its lease: job 1 was killed 9 s late (health check)", Advice::REBOOT),
            ("Spool lost while jobs ran; reboot the node", Advice::REBOOT),
            ("Kill task failed: cannot list the steps in the spool", Advice::END_PROCESSES),
            ("Epilog error", Advice::REPAIR_AND_RESUME),
            ("Step launch failed: Read-only file system", Advice::REPAIR_AND_RESUME),
            ("No report of node features within BootTime", Advice::REPAIR_AND_RESUME),
            ("Fails jobs: 3,4,5,6,7 of 2 users failed at once", Advice::REPAIR_AND_RESUME),
        ] {
            assert_eq!(remedy(&drained(cause)).1, advice, "{cause}");
        }
    }

    #[test]
    fn a_node_that_something_else_keeps_out_of_service_must_be_resumed() {
        let changes: [fn(&mut NodeRow); 4] = [
            |row| row.reason = "new fan".into(),
            |row| row.fail = true,
            |row| row.set_base(NodeBase::Down),
            |row| row.power.get_or_insert_default().set_state(State::PoweredDown),
        ];
        for change in changes {
            let mut row = drained(OFFLINE);
            change(&mut row);
            assert_eq!(remedy(&row).1, Advice::REPAIR_AND_RESUME, "{row:?}");
        }
    }
}
