//! `scontrol create|update|delete reservation`.

mod words;

use muster_proto::durable::{DeleteReservation, NameListChange, PutReservation, ReservationFlag};
use muster_proto::wire::request;

use self::words::{Wrong, read};
use super::super::{Control, change};
use crate::connect::{Refusal, block_on};

/// `create reservation …`, `create reservation=NAME …`
pub(super) fn create(control: &Control, words: &[String]) -> u8 {
    let words = if words.first().is_some_and(|word| !word.contains('=')) { &words[1..] } else { words };
    let put = PutReservation { create: true, ..PutReservation::default() };
    let what = "No reservation created.";
    match read(words, put).and_then(|put| check_complete(put, what)) {
        Ok(put) => match send(control, put) {
            Ok(Ok(name)) => control.print(&format!("Reservation created: {name}\n")),
            Ok(Err(refusal)) => control.fail(&format!("Error creating the reservation: {}", refusal.text)),
            Err(code) => code,
        },
        Err(wrong) => tell(control, wrong, what),
    }
}

pub(super) fn update(control: &Control, words: &[String]) -> u8 {
    match read(words, PutReservation::default()) {
        Ok(put) => match send(control, put) {
            Ok(Ok(_)) => control.print("Reservation updated.\n"),
            Ok(Err(refusal)) => {
                control.fail(&format!("Error updating the reservation: {}", refusal.text));
                control.fail(&format!("slurm_update error: {}", refusal.text))
            }
            Err(code) => code,
        },
        Err(wrong) => tell(control, wrong, "No reservation update."),
    }
}

/// `word` is `reservation=NAME`, as the user wrote it.
pub(super) fn delete(control: &Control, word: &str, name: &str) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let delete = DeleteReservation { name: name.to_owned(), groups: Vec::new() };
    match block_on(change(&reach, request::Body::DeleteReservation(delete))) {
        Ok(_) => 0,
        Err(refusal) => control.fail(&format!("delete_reservation {word}: {}", refusal.text)),
    }
}

/// The name of the reservation. The outer error is the exit code of a cluster that does not answer.
fn send(control: &Control, put: PutReservation) -> Result<Result<String, Refusal>, u8> {
    let reach = control.reach()?;
    Ok(block_on(change(&reach, request::Body::PutReservation(put))).map(|done| done.message))
}

fn tell(control: &Control, wrong: Wrong, what: &str) -> u8 {
    match wrong {
        Wrong::Word(word) => control.reporter.error(&format!("Invalid input: {word}.  {what}")),
        Wrong::Text(text) => control.reporter.error(&text),
        Wrong::NotBuilt(word) => control.reporter.error(&format!("{word}: not supported by this version.  {what}")),
    }
    1
}

fn check_complete(put: PutReservation, what: &str) -> Result<PutReservation, Wrong> {
    let has_nodes = put.nodes.is_some()
        || put.devices.is_some()
        || put.node_counts.iter().chain(&put.core_counts).any(|count| *count != 0);
    let is_partition =
        put.partition.is_some() && (!has_nodes || put.nodes.as_ref().is_some_and(|it| it.eq_ignore_ascii_case("ALL")));
    let names = |change: &Option<NameListChange>| change.as_ref().is_some_and(|change| !change.names.is_empty());
    let missing = match () {
        () if put.start_ms.is_none() => "A start time must be given.",
        () if put.end_ms.is_none() && put.duration_s.is_none() => "An end time or duration must be given.",
        () if put.add_flags.contains(&ReservationFlag::PartNodes.into()) && !is_partition => {
            "PART_NODES flag requires specifying a Partition and ALL nodes."
        }
        () if !has_nodes && put.licenses.is_none() && put.partition.is_none() => {
            "CoreCnt, Nodes, NodeCnt, BurstBuffer, Licenses or Watts must be specified."
        }
        () if names(&put.users) && names(&put.groups) => "Users and Groups are mutually exclusive.",
        () if ![&put.users, &put.groups, &put.accounts, &put.qos, &put.allowed_partitions].into_iter().any(names) => {
            "Either Users/Groups, AllowedPartitions, QOS and/or Accounts must be specified."
        }
        () => return Ok(put),
    };
    Err(Wrong::Text(format!("{missing}  {what}")))
}
