//! Closes hours, days and months that are over: each row goes to the reports on disk, and is added to the longer period.
//!
//! One command closes a limited number of rows, and `ContinueWork` the rest. The rows of an hour are closed from the
//! last key to the first, so each is complete when its turn comes:
//!
//! ```text
//! 1. ALLOCATED                    ─► IN_USE
//! 2. RESERVED less RESERVED_USED  ─► UNUSED of its holders, and IN_USE or PLANNED_DOWN
//! 3. OVERCOMMITTED                ─► PLANNED, as far as TOTAL has a rest
//! ```

use muster_proto::durable::{ReservationFlag, ReservationHolder, UsageSubject, usage_subject::Kind};

use super::periods::of_site;
use super::reserved_time::of_record;
use crate::accounting::{Period, Span, Usage, local_day, month_of};
use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::records::reserved_time;
use crate::resources::Tres;

/// The periods before these are complete on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReportHorizon {
    /// Of hours, by their start: seconds since the epoch.
    pub hour_s: u64,
    /// Of days, since 1970. Months are complete if all their days are.
    pub day: u64,
}

impl Cluster {
    /// Sets the time up to which usage is counted, and begins to close what is over. Call this when all running jobs
    /// were charged.
    pub(crate) fn close_periods(&mut self, utc_offset_s: i32) {
        if self.period_over(Span::Hour).is_none() {
            (self.meta.closing_day, self.meta.closing_offset_s) = (self.meta.report_day, self.meta.utc_offset_s);
        }
        self.meta.usage_ms = self.now_ms();
        // A clock that is set back does not reopen a day.
        self.meta.report_day = local_day(self.now_ms() / 1_000, utc_offset_s).max(self.meta.report_day);
        self.meta.utc_offset_s = utc_offset_s;
        self.roll_up();
    }

    /// Closes as many rows as one command may.
    pub(crate) fn roll_up(&mut self) {
        let mut rows = 0;
        while rows < RECORDS_AT_ONCE_MAX
            && let Some(period) = self.period_to_close()
            && let Some(key) = self.periods.last_key(period)
        {
            rows += self.close_row(period, &key);
        }
    }

    /// The period that is closed next; `None`: none is over.
    pub(crate) fn period_to_close(&self) -> Option<Period> {
        [Span::Hour, Span::Day, Span::Month].into_iter().find_map(|span| self.period_over(span))
    }

    /// What reports may read.
    pub fn report_horizon(&self) -> ReportHorizon {
        let first_open = |span| self.period_over(span).map_or(self.first_not_over(span), |period| period.start);
        let mut day = first_open(Span::Day);
        if self.period_over(Span::Hour).is_some() {
            day = day.min(self.meta.closing_day);
        }
        let month = first_open(Span::Month);
        let day = (0..=day).rev().find(|day| month_of(*day) <= month).unwrap_or(0);
        ReportHorizon { hour_s: first_open(Span::Hour), day }
    }

    /// The oldest period of a span that is over and still has rows in memory.
    fn period_over(&self, span: Span) -> Option<Period> {
        self.periods.first(span).filter(|period| period.start < self.first_not_over(span))
    }

    fn first_not_over(&self, span: Span) -> u64 {
        span.first_not_over(self.meta.usage_ms, self.meta.report_day)
    }

    /// Returns the work that it took, in rows.
    fn close_row(&mut self, period: Period, key: &[u8]) -> usize {
        let (subject, mut usage) = (Period::subject(key).unwrap_or_default(), self.take_period(key));
        if period.span == Span::Hour {
            match subject.kind() {
                Kind::Reserved => return 1 + self.charge_unused(period, subject.record, usage.tres),
                Kind::Allocated => self.add_to_period(period, &of_site(Kind::InUse), &usage),
                Kind::Overcommitted => {
                    // Only as much as was idle can have been planned for the jobs that waited.
                    let planned = self.at_most_idle(period, usage.tres.clone());
                    usage.tres.subtract(&planned);
                    self.add_to_period(period, &of_site(Kind::Planned), &of_tres(planned));
                }
                Kind::Total
                | Kind::Down
                | Kind::PlannedDown
                | Kind::Planned
                | Kind::InUse
                | Kind::Unused
                | Kind::ReservedUsed => {}
            }
        }
        self.write_report(period, &subject, &usage);
        if let Some(longer) = self.longer_period(period) {
            self.add_to_period(longer, &subject, &usage);
        }
        1
    }

    fn longer_period(&self, period: Period) -> Option<Period> {
        let day = || local_day(period.start, self.meta.closing_offset_s).max(self.meta.closing_day);
        match period.span {
            Span::Hour => Some(Period { span: Span::Day, start: day() }),
            Span::Day => Some(Period { span: Span::Month, start: month_of(period.start) }),
            Span::Month => None,
        }
    }

    /// Charges the time of a reservation that no job has used, as sreport(1) says. Returns its cost, in rows.
    fn charge_unused(&mut self, hour: Period, record: u64, mut reserved: Tres) -> usize {
        reserved.subtract(&self.periods.tres(hour, &of_record(Kind::ReservedUsed, record)));
        // Reservations may overlap each other, nodes that are down, and other jobs.
        let unused = self.at_most_idle(hour, reserved);
        let time = self.records.get(record).and_then(reserved_time).cloned().unwrap_or_default();
        let is_maintenance = time.flags.contains(&ReservationFlag::Maint.into());
        self.add_to_period(
            hour,
            &of_site(if is_maintenance { Kind::PlannedDown } else { Kind::InUse }),
            &of_tres(unused.clone()),
        );
        let count = time.holders.len() as u64;
        for (at, ReservationHolder { account, user, .. }) in (0..).zip(time.holders) {
            let mut part = unused.clone();
            part.each(|amount| amount / count + u64::from(at < amount % count));
            self.add_to_period(hour, &UsageSubject { account, user, ..of_site(Kind::Unused) }, &of_tres(part));
        }
        count.max(1) as usize
    }

    /// Of each resource no more than the rest of the hour that is not accounted for yet.
    fn at_most_idle(&self, hour: Period, mut wanted: Tres) -> Tres {
        let mut idle = self.periods.tres(hour, &of_site(Kind::Total));
        for kind in [Kind::Down, Kind::PlannedDown, Kind::InUse] {
            idle.subtract(&self.periods.tres(hour, &of_site(kind)));
        }
        let mut beyond = wanted.clone();
        beyond.subtract(&idle);
        wanted.subtract(&beyond);
        wanted
    }
}

fn of_tres(tres: Tres) -> Usage {
    Usage { tres, ..Usage::default() }
}
