//! Reservations in accounting: their records, and how much of their time jobs have used.

use std::collections::BTreeSet;

use muster_proto::durable::{
    AssociationRow, RecordRow, ReservationFlag, ReservationHolder, ReservationRow, ReservedTime, Series, UsageSubject,
    record_row::About, usage_subject::Kind,
};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::records::reserved_time;
use crate::policy::reservation::Reservation;
use crate::resources::Tres;

/// Associations that share the unused time of a reservation, which one command charges. With more, it has no holders.
const HOLDERS_MAX: usize = 1_000;

impl Cluster {
    /// Brings the records up to date with what a command has changed.
    pub(crate) fn record_reservations(&mut self) {
        self.reservations.take_edited().into_iter().for_each(|id| self.record_reservation(id));
    }

    /// The past stays as it was: a change ends the record, and begins another one.
    fn record_reservation(&mut self, id: u32) {
        let now_ms = self.now_ms();
        // A floating reservation never begins.
        let current = self.reservations.in_force().by_id(id).filter(|it| !it.has(ReservationFlag::TimeFloat));
        let current = current.filter(|it| self.is_accounting() && it.row.end_ms > now_ms);
        let new = current.map(|it| (About::ReservedTime(self.describe_reservation(it)), it.window(now_ms)));
        let open = self.records.of_reservation(id).next().filter(|row| row.end_ms > now_ms).cloned();
        if let Some(open) = open {
            if let Some((about, window)) = &new
                && open.about.as_ref() == Some(about)
                && open.start_ms.max(window.start) <= now_ms
            {
                return self.records.end(open.record, window.end, &mut self.changed);
            }
            self.records.end(open.record, now_ms, &mut self.changed);
        }
        if let Some((about, window)) = new {
            // A reservation from "now" is a moment old when it is applied.
            let earliest_ms = self.records.of_reservation(id).next().map_or(0, |before| before.end_ms);
            self.add_record(Series::Reservations, about, window.start.max(earliest_ms), window.end);
        }
    }

    fn describe_reservation(&self, reservation: &Reservation) -> ReservedTime {
        let (row, inventory) = (&reservation.row, self.inventory());
        let parts = || row.nodes.iter().filter_map(|part| Some((inventory.position_of(part.node)?, part.cores)));
        let cpus = |(position, cores)| {
            let total = &inventory.node_type(position).total;
            u64::from(if cores == 0 { total.cpus } else { cores * total.cpus_per_core() })
        };
        ReservedTime {
            reservation: row.id,
            name: row.name.clone(),
            flags: row.flags.clone(),
            nodes: inventory.fold(parts().map(|(position, _)| position)),
            cpus: parts().map(cpus).sum(),
            licenses: reservation.licenses.clone(),
            holders: self.holders(row),
        }
    }

    /// As in Slurm: the associations of its users in its accounts, or else the accounts themselves.
    fn holders(&self, row: &ReservationRow) -> Vec<ReservationHolder> {
        let mut users: BTreeSet<&str> = row.users.iter().filter(|_| !row.excludes_users).map(|it| &*it.name).collect();
        users.extend(row.members.iter().map(String::as_str));
        let accounts: BTreeSet<&str> = row.accounts.iter().map(String::as_str).collect();
        let holds = |it: &&AssociationRow| {
            let is_admitted = accounts.contains(&*it.account) != row.excludes_accounts;
            match users.is_empty() {
                true => it.user.is_empty() && is_admitted && !row.excludes_accounts,
                false => users.contains(&*it.user) && (accounts.is_empty() || is_admitted),
            }
        };
        let holder = |it: &AssociationRow| ReservationHolder {
            association: it.association,
            account: it.account.clone(),
            user: it.user.clone(),
        };
        let found: Vec<_> = self.accounting.associations.values().map(|it| &it.row).filter(holds).map(holder).collect();
        if found.len() <= HOLDERS_MAX { found } else { Vec::new() }
    }

    /// Counts what reservations had from `from_s` to `to_s`.
    pub(super) fn count_reserved(&mut self, from_s: u64, to_s: u64) {
        let part = |row: &RecordRow| {
            let (overlap, time) = (overlap(row, from_s, to_s)?, reserved_time(row)?);
            Some((overlap, Tres { cpus: time.cpus, licenses: time.licenses.clone(), ..Tres::default() }))
        };
        let parts: Vec<_> = self.records.after(Series::Reservations, 0).filter_map(part).collect();
        for ((record, from_s, to_s), tres) in parts {
            self.count_time(&of_record(Kind::Reserved, record), &tres, from_s, to_s);
        }
    }

    /// Counts what a job had in the reservation with this id, as far as that held.
    pub(super) fn count_reserved_use(&mut self, id: u32, tres: &Tres, from_s: u64, to_s: u64) {
        let recent = self.records.of_reservation(id).take_while(|row| row.end_ms / 1_000 > from_s);
        for (record, from_s, to_s) in recent.filter_map(|row| overlap(row, from_s, to_s)).collect::<Vec<_>>() {
            self.count_time(&of_record(Kind::ReservedUsed, record), tres, from_s, to_s);
        }
    }
}

pub(super) fn of_record(kind: Kind, record: u64) -> UsageSubject {
    UsageSubject { kind: kind.into(), record, ..UsageSubject::default() }
}

/// The record's key, and the part of the time in which it holds.
fn overlap(row: &RecordRow, from_s: u64, to_s: u64) -> Option<(u64, u64, u64)> {
    let (from_s, to_s) = (from_s.max(row.start_ms / 1_000), to_s.min(row.end_ms / 1_000));
    (from_s < to_s).then_some((row.record, from_s, to_s))
}
