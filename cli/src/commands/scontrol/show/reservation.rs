//! `scontrol show reservation [NAME]` and `scontrol show licenses [NAME]`.

use muster_fields::records::Reservation;
use muster_fields::text::show_reservation;
use muster_proto::wire::{LicenseInfo, ListLicenses, reply, request};

use super::super::{Control, ask};
use crate::connect::{block_on, local};

pub(super) fn run(control: &Control, id: Option<&str>) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let all = match block_on(reach.client.reservations()) {
        Ok(list) => list.reservations.into_iter().map(Reservation::new),
        Err(refusal) => return control.fail(&format!("slurm_load_reservations error: {}", refusal.text)),
    };
    let shown = all.filter(|reservation| id.is_none_or(|id| reservation.row.name == id));
    let shown: Vec<String> = shown.map(|reservation| show_reservation(&reservation, &control.form)).collect();
    match (shown.is_empty(), id) {
        (true, Some(id)) => control.print(&format!("Reservation {id} not found\n")) | 1,
        (true, None) => control.print("No reservations in the system\n"),
        _ => control.print(&shown.concat()),
    }
}

pub(super) fn licenses(control: &Control, id: Option<&str>) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let all = match block_on(ask(&reach, request::Body::ListLicenses(ListLicenses {}))) {
        Ok(reply::Body::Licenses(list)) => list.licenses,
        Ok(_) => return control.fail("slurm_load_licenses error: Unexpected message received"),
        Err(refusal) => return control.fail(&format!("slurm_load_licenses error: {}", refusal.text)),
    };
    let shown = all.iter().filter(|license| id.is_none_or(|id| license.name == id));
    let shown: String = shown.map(|license| show_license(license, control.form.one_line)).collect();
    match (shown.is_empty(), id) {
        (true, Some(id)) => control.print(&format!("License name {id} not found\n")) | 1,
        (true, None) => control.print("No licenses configured in Slurm.\n"),
        _ => control.print(&shown),
    }
}

fn show_license(license: &LicenseInfo, one_line: bool) -> String {
    let LicenseInfo { name, total, used, reserved, remote, deficit } = license;
    let (free, gap) = (license.free(), if one_line { " " } else { "\n    " });
    let remote = remote.as_ref().map_or("no".to_owned(), |row| {
        format!("yes{gap}LastConsumed={} LastDeficit={deficit} LastUpdate={}", row.last_consumed, local(row.updated_ms))
    });
    format!("LicenseName={name}{gap}Total={total} Used={used} Free={free} Reserved={reserved} Remote={remote}\n")
}
