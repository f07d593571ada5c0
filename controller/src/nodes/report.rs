//! Turns a report of a node into a command. The report is acknowledged when the command is committed.

use muster_model::cluster::Outcome;
use muster_proto::durable::{Channel, Command, Origin, command};
use muster_proto::wire::{Report, ReportAck, report};
use muster_raft_store::ProposeError;

/// The command that records the report. An error says why the report cannot come from this node.
pub(super) fn command(report: Report, node: u32, name: &str) -> Result<Command, String> {
    use command::Body as Do;
    use report::Body;
    let (of, body) = match report.body {
        Some(Body::Prepared(held)) => (held.node, Do::RecordPrepared(held)),
        Some(Body::Refused(refused)) => (refused.node, Do::RecordRefused(refused)),
        Some(Body::StepStarted(started)) => (started.node, Do::RecordStepStarted(started)),
        Some(Body::StepExit(exit)) => (exit.node, Do::RecordStepExit(exit)),
        Some(Body::Released(released)) => (released.node, Do::RecordReleased(released)),
        Some(Body::Signalled(signalled)) => (signalled.node, Do::RecordSignalled(signalled)),
        None => return Err("a report of an unknown kind".into()),
    };
    if of != node {
        return Err(format!("a report of node index {of} from node index {node}"));
    }
    Ok(from_node(name, body))
}

/// A command of the node with this name.
pub(super) fn from_node(name: &str, body: command::Body) -> Command {
    let origin = Origin { host: name.to_owned(), channel: Channel::Node.into(), admin: true, ..Origin::default() };
    Command { origin: Some(origin), request: None, body: Some(body) }
}

/// The acknowledgement. `None`: the outcome is unknown, so the node repeats the report.
pub(super) fn ack(seq: u64, outcome: Result<Outcome, ProposeError>) -> Option<ReportAck> {
    let stale = match outcome {
        Ok(Outcome::Done(_) | Outcome::Repeated(_) | Outcome::Planned { .. }) => String::new(),
        Ok(Outcome::Stale(why)) => why,
        Ok(Outcome::Rejected(answer)) => answer.sentence(),
        Ok(Outcome::Expired | Outcome::RequestMismatch | Outcome::Full(_) | Outcome::Halt(_)) | Err(_) => return None,
    };
    Some(ReportAck { seq, stale })
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::RecordPrepared;

    use super::*;

    #[test]
    fn a_node_cannot_report_for_another() {
        let held = RecordPrepared { sluid: 1, attempt: 1, node: 7, epoch: 1, launched: false, age_ms: 0 };
        let report = Report { seq: 1, body: Some(report::Body::Prepared(held)) };
        assert!(command(report.clone(), 7, "n7").is_ok());
        assert!(command(report, 8, "n8").is_err());
    }

    #[test]
    fn an_unknown_outcome_is_not_acknowledged() {
        assert_eq!(ack(1, Err(ProposeError::Unknown("no quorum".into()))), None);
        let stale = ack(1, Ok(Outcome::Stale("over".into()))).unwrap();
        assert_eq!((stale.seq, stale.stale.as_str()), (1, "over"));
    }
}
