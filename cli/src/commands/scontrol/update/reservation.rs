//! `scontrol create|update|delete reservation`.

use muster_dialect::date;
use muster_fields::request::reservation::{Wrong, check_complete, read};
use muster_proto::durable::{DeleteReservation, PutReservation, ReservationFlag};
use muster_proto::wire::request;

use super::super::{Control, change};
use super::maintenance::warn_of_jobs;
use crate::connect::{Refusal, block_on, now_ms, zone};

/// `create reservation …`, `create reservation=NAME …`
pub(super) fn create(control: &Control, words: &[String]) -> u8 {
    let words = if words.first().is_some_and(|word| !word.contains('=')) { &words[1..] } else { words };
    let put = PutReservation { create: true, ..PutReservation::default() };
    let what = "No reservation created.";
    match read(words, put, instant).and_then(check_complete) {
        Ok(put) => match send(control, put) {
            Ok(Ok(name)) => control.print(&format!("Reservation created: {name}\n")),
            Ok(Err(refusal)) => control.fail(&format!("Error creating the reservation: {}", refusal.text)),
            Err(code) => code,
        },
        Err(wrong) => tell(control, wrong, what),
    }
}

pub(super) fn update(control: &Control, words: &[String]) -> u8 {
    let what = "No reservation update.";
    let is_empty_name = |word: &&String| word.to_ascii_lowercase().strip_suffix('=').is_some_and(super::is_reservation);
    if let Some(word) = words.iter().find(is_empty_name) {
        return tell(control, Wrong::Word(word.clone()), what);
    }
    let words: Vec<String> = words.iter().map(|word| with_operator(word).unwrap_or_else(|| word.clone())).collect();
    match read(&words, PutReservation::default(), instant) {
        Ok(put) => match send(control, put) {
            Ok(Ok(_)) => control.print("Reservation updated.\n"),
            Ok(Err(refusal)) => {
                control.fail(&format!("Error updating the reservation: {}", refusal.text));
                control.fail(&format!("slurm_update error: {}", refusal.text))
            }
            Err(code) => code,
        },
        Err(wrong) => tell(control, wrong, what),
    }
}

/// In an update, `Users=+a,+b` means `Users+=a,b`, and `Users=-a` means `Users-=a`. `None`: the word has another form.
fn with_operator(word: &str) -> Option<String> {
    let (key, list) = word.split_once('=')?;
    let is_meant = |known: &str| !key.is_empty() && known.starts_with(&key.to_ascii_lowercase());
    if !["accounts", "flags", "groups", "qos", "users"].into_iter().any(is_meant) {
        return None;
    }
    match super::signed_list::split(list)? {
        [added, removed] if removed.is_empty() => Some(format!("{key}+={added}")),
        [added, removed] if added.is_empty() => Some(format!("{key}-={removed}")),
        _ => None,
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
    // Without preemption, Slurm lets no such job in either.
    if put.max_start_delay_s() != 0 && reach.has_preemption {
        control
            .reporter
            .info("warning: MaxStartDelay is only stored and shown: jobs with --signal=R: stay out of a reservation");
    }
    let adds_maintenance = put.add_flags().any(|flag| flag == ReservationFlag::Maint);
    let is_moved = !put.create && (put.start_ms.is_some() || put.nodes.is_some());
    let updated = put.name.clone();
    let result = block_on(change(&reach, request::Body::PutReservation(put))).map(|done| done.message);
    if let Ok(created) = &result
        && (adds_maintenance || is_moved)
    {
        let name = if updated.is_empty() { created } else { &updated };
        block_on(warn_of_jobs(&reach, name, control.reporter));
    }
    Ok(result)
}

fn tell(control: &Control, wrong: Wrong, what: &str) -> u8 {
    match wrong {
        Wrong::Word(word) => control.reporter.error(&format!("Invalid input: {word}.  {what}")),
        Wrong::Text(text) => control.reporter.error(&text),
        Wrong::NotBuilt(word) => control.reporter.error(&format!("{word}: not supported by this version.  {what}")),
    }
    1
}

fn instant(value: &str) -> Option<u64> {
    let now = i64::try_from(now_ms() / 1000).ok()?;
    let seconds = date::parse(value, now, &zone()).ok()?;
    u64::try_from(seconds).ok().map(|seconds| seconds * 1000)
}
