//! When a job reaches 50, 80 or 90 % of its time limit, for `--mail-type`.

use muster_dialect::mail::MARKS;

use crate::cluster::tables::job::Job;

/// A part of the time limit.
pub(crate) struct Mark {
    pub(crate) at_ms: u64,
    pub(crate) percent: u32,
    /// See [`muster_dialect::mail`].
    pub(crate) event: u32,
}

impl Job {
    /// The next mark for which the running job wants a mail.
    pub(crate) fn next_mark(&self) -> Option<Mark> {
        let (mailed, wanted) = (self.newest_attempt()?.mailed_percent, self.spec().notify.mail_types);
        let (percent, event) = MARKS.into_iter().find(|(percent, event)| *percent > mailed && wanted & event != 0)?;
        let left_ms = u64::from(self.time_limit_s()?) * 10 * u64::from(100 - percent);
        Some(Mark { at_ms: self.limit_ends_ms()?.saturating_sub(left_ms), percent, event })
    }
}
