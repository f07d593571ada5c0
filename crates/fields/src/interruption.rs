//! Says in sentences why a run of a job was lost, and where the time went. The job's output, its mails, `sacct` and `muster why`
//! all use these texts.

use muster_dialect::printable::printable;
use muster_proto::durable::{FaultKind, Interruption, JobRow};

/// All kinds of faults, each with its name in metrics and JSON.
pub const KINDS: [(FaultKind, &str); 11] = [
    (FaultKind::Silence, "silence"),
    (FaultKind::Reboot, "reboot"),
    (FaultKind::Down, "down"),
    (FaultKind::Failing, "failing"),
    (FaultKind::Gpu, "gpu"),
    (FaultKind::Epilog, "epilog"),
    (FaultKind::Launch, "launch"),
    (FaultKind::GaveUp, "gave_up"),
    (FaultKind::FailedJobs, "failed_jobs"),
    (FaultKind::Hang, "hang"),
    (FaultKind::Exit, "exit"),
];

/// What a node has done, such as `stopped answering`.
pub fn fault_of_node(kind: FaultKind, detail: &str) -> String {
    let words = match kind {
        FaultKind::Silence => "stopped answering",
        FaultKind::Reboot => "rebooted unexpectedly",
        FaultKind::Down => "was set DOWN",
        FaultKind::Failing => "was set to FAIL",
        FaultKind::Gpu => "had a fault of a GPU",
        FaultKind::Epilog => "failed its epilog",
        FaultKind::Launch => "could not start the job",
        FaultKind::GaveUp => "ended its work by itself",
        FaultKind::FailedJobs => "failed every job",
        FaultKind::Hang | FaultKind::Exit | FaultKind::Unspecified => "failed",
    };
    if detail.is_empty() { words.to_owned() } else { format!("{words} ({})", printable(detail)) }
}

/// A clause such as `node n3 stopped answering`.
pub fn cause(interruption: &Interruption) -> String {
    let Interruption { node, detail, .. } = interruption;
    match interruption.kind() {
        FaultKind::Hang => "it made no progress within its --hang-timeout".to_owned(),
        FaultKind::Exit if node.is_empty() => format!("its script failed with ExitCode {detail}"),
        FaultKind::Exit => format!("its script failed with ExitCode {detail}, first on node {node}"),
        kind => format!("node {node} {}", fault_of_node(kind, detail)),
    }
}

/// The cause, and the seconds of each part of the recovery that has ended.
pub fn story(interruption: &Interruption) -> String {
    let Interruption { attempt, began_ms, ended_ms, over_ms, placed_ms, resumed_ms, .. } = *interruption;
    let is_move = interruption.kind() == FaultKind::Failing;
    let is_silence = interruption.kind() == FaultKind::Silence;
    // If the other ranks noticed first, the work ended before the cluster knew of the fault.
    let began_ms = if ended_ms == 0 { began_ms } else { began_ms.min(ended_ms) };
    let parts = [
        (began_ms, ended_ms, if is_move { "until it left" } else { "to notice" }),
        (ended_ms, over_ms, if is_silence { "for the proof that the run was dead" } else { "to end the run" }),
        (over_ms, placed_ms, "waiting for nodes"),
        (placed_ms, resumed_ms, "to start"),
    ];
    let mut times = Vec::new();
    for (from_ms, until_ms, words) in parts.into_iter().take_while(|(_, until_ms, _)| *until_ms != 0) {
        times.push(format!("{} s {words}", seconds(from_ms, until_ms)));
    }
    let first = format!("Run {attempt} ended because {}.", cause(interruption));
    match times.join(", ") {
        times if times.is_empty() => first,
        times if resumed_ms == 0 => format!("{first} It took {times}."),
        times => format!("{first} Run {} began after {} s: {times}.", attempt + 1, seconds(began_ms, resumed_ms)),
    }
}

/// The stories of the interruption before the job's newest run, and of the one that has ended that run.
pub fn stories(row: &JobRow) -> Vec<String> {
    let Some(attempt) = row.attempts.last() else { return Vec::new() };
    let before = row.recovery.as_ref().and_then(|recovery| recovery.last.as_ref());
    let before = before.filter(|it| it.attempt + 1 == attempt.number);
    let own = attempt.interruption.as_deref().filter(|it| it.ended_ms != 0);
    before.into_iter().chain(own).map(story).collect()
}

fn seconds(from_ms: u64, until_ms: u64) -> u64 {
    (until_ms.saturating_sub(from_ms) + 500) / 1_000
}

#[cfg(test)]
mod tests {
    use super::*;

    fn silence() -> Interruption {
        let kind = FaultKind::Silence.into();
        Interruption {
            kind,
            node: "n3".into(),
            attempt: 1,
            began_ms: 1_000,
            ended_ms: 16_000,
            ..Interruption::default()
        }
    }

    #[test]
    fn a_story_grows_with_each_part_of_the_recovery() {
        assert_eq!(story(&silence()), "Run 1 ended because node n3 stopped answering. It took 15 s to notice.");
        let resumed = Interruption { over_ms: 18_200, placed_ms: 19_000, resumed_ms: 19_100, ..silence() };
        assert_eq!(
            story(&resumed),
            "Run 1 ended because node n3 stopped answering. Run 2 began after 18 s: 15 s to notice, \
             2 s for the proof that the run was dead, 1 s waiting for nodes, 0 s to start."
        );
    }

    #[test]
    fn the_reason_of_a_node_adds_no_line() {
        let down = Interruption { kind: FaultKind::Down.into(), detail: "a\nBcc: b".into(), ..silence() };
        assert_eq!(cause(&down), "node n3 was set DOWN (a?Bcc: b)");
    }
}
