//! The crontab of each user.

use std::collections::BTreeSet;

use muster_proto::durable::{CronEntry, CrontabRow};

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::rows::Rows;

/// Rows by uid.
#[derive(Clone, Debug, Default)]
pub struct CrontabTable {
    pub(super) rows: Rows<CrontabRow>,
    /// Derived: the users with an entry whose run is over.
    due: BTreeSet<u32>,
}

impl CrontabTable {
    /// The crontab of a user.
    pub fn get(&self, user: u32) -> Option<&CrontabRow> {
        self.rows.get(&user)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &CrontabRow> {
        self.rows.iter()
    }

    /// Whether a restore holds the entry that repeats this job.
    pub(crate) fn is_held(&self, job: &Job) -> bool {
        self.entry_of(job).is_some_and(|(row, at)| row.entries[at].is_held)
    }

    /// The users with entries that need the time of their next run.
    pub fn due_users(&self) -> impl Iterator<Item = u32> {
        self.due.iter().copied()
    }

    /// These entries of one user.
    pub fn due(&self, user: u32) -> impl Iterator<Item = &CronEntry> {
        self.get(user).into_iter().flat_map(|row| &row.entries).filter(|entry| entry.over)
    }

    /// The times of the entry that repeats a job: `5 4 * * *`.
    pub fn schedule_of(&self, job: &Job) -> Option<&str> {
        self.entry_of(job).map(|(row, at)| row.entries[at].schedule.as_str())
    }

    /// The crontab that repeats a job, and the position of its entry.
    pub(crate) fn entry_of(&self, job: &Job) -> Option<(&CrontabRow, usize)> {
        let row = job.spec().cron.then(|| self.get(job.spec().identity.uid))??;
        Some((row, row.entries.iter().position(|entry| entry.sluid == job.sluid())?))
    }

    /// A crontab without a text is removed.
    pub(crate) fn put(&mut self, row: CrontabRow, changed: &mut ChangedRows) {
        self.due.remove(&row.user);
        self.due.extend(due_user(&row));
        if row.text.is_empty() {
            self.rows.remove(&row.user, changed);
        } else {
            self.rows.put(row.user, row, changed);
        }
    }

    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        self.due.extend(due_user(self.rows.load(key, value)?));
        Ok(())
    }
}

fn due_user(row: &CrontabRow) -> Option<u32> {
    row.entries.iter().any(|entry| entry.over).then_some(row.user)
}
