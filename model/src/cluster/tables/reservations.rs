//! Reservations, by name.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_proto::durable::ReservationRow;

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::rows::Rows;
use crate::policy::reservation::{Reservation, Reservations};

/// Rows by name.
#[derive(Clone, Debug, Default)]
pub struct ReservationTable {
    pub(super) rows: Rows<ReservationRow>,
    /// Derived: those in force, shared with the scheduler.
    in_force: Arc<Reservations>,
    /// Ids of those that the current command has changed.
    edited: BTreeSet<u32>,
}

impl ReservationTable {
    /// One row, also of a reservation whose jobs are just being ended.
    pub fn row(&self, name: &str) -> Option<&ReservationRow> {
        self.rows.get(&name.to_owned())
    }

    /// All rows, by name.
    pub fn rows(&self) -> impl Iterator<Item = &ReservationRow> {
        self.rows.iter()
    }

    /// The reservations in force, begun or not.
    pub fn in_force(&self) -> &Arc<Reservations> {
        &self.in_force
    }

    /// Adds or replaces one.
    pub(crate) fn put(&mut self, row: ReservationRow, changed: &mut ChangedRows) {
        self.take_in(&row);
        self.edited.insert(row.id);
        self.rows.put(row.name.clone(), row, changed);
    }

    pub(crate) fn remove(&mut self, name: &str, changed: &mut ChangedRows) {
        self.edited.extend(self.rows.remove(&name.to_owned(), changed).map(|row| row.id));
        Arc::make_mut(&mut self.in_force).0.remove(name);
    }

    /// Ids of those that were changed since the last call.
    pub(crate) fn take_edited(&mut self) -> BTreeSet<u32> {
        std::mem::take(&mut self.edited)
    }

    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        let row = self.rows.load(key, value)?.clone();
        self.take_in(&row);
        Ok(())
    }

    fn take_in(&mut self, row: &ReservationRow) {
        let in_force = &mut Arc::make_mut(&mut self.in_force).0;
        match row.deleted {
            true => drop(in_force.remove(&row.name)),
            false => drop(in_force.insert(row.name.clone(), Arc::new(Reservation::new(row.clone())))),
        }
    }

    /// Whether the derived data follows from the rows.
    pub(super) fn is_consistent(&self) -> bool {
        let mut fresh = Self::default();
        self.rows.iter().for_each(|row| fresh.take_in(row));
        fresh.in_force == self.in_force
    }
}
