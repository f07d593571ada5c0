//! Usage by hour, day and month, for reports.
//!
//! ```text
//! span (1) | start (8) | UsageSubject  ─► UsageRow
//! ```
//!
//! Usage is counted by hour. When an hour is over, it is added to its day, and a day to its month. Days begin when they
//! do in the leader's time zone, which `AdvanceUsage` has as an offset: apply knows no time zones.

use std::collections::BTreeMap;

use muster_proto::durable::{UsageSubject, usage_subject::Kind};
use prost::Message;

use crate::accounting::Usage;
use crate::resources::Tres;

/// Hours for which one time span is counted. The last one gets the rest, for example if a clock was years behind.
const HOURS_AT_ONCE_MAX: usize = 100;
/// Span and start.
const PREFIX_BYTES: usize = 9;
const HOUR_S: u64 = 3_600;
const DAY_S: i64 = 86_400;

/// How long a period is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Span {
    /// By its first second since the epoch.
    Hour = 1,
    /// By its number since 1970-01-01.
    Day = 2,
    /// By its number since January of the year 0.
    Month = 3,
}

impl Span {
    /// Periods with an earlier start are over, if usage is counted up to `usage_ms`, on `day`.
    pub(crate) fn first_not_over(self, usage_ms: u64, day: u64) -> u64 {
        match self {
            Span::Hour => (usage_ms / 1_000 + 1).saturating_sub(HOUR_S),
            Span::Day => day,
            Span::Month => month_of(day),
        }
    }
}

/// An hour, a day or a month.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Period {
    /// How long it is.
    pub span: Span,
    /// See [`Span`].
    pub start: u64,
}

impl Period {
    /// The beginning of the keys of this period.
    pub fn prefix(self) -> Vec<u8> {
        [&[self.span as u8][..], &self.start.to_be_bytes()].concat()
    }

    /// The key of a row.
    pub fn key(self, subject: &UsageSubject) -> Vec<u8> {
        [self.prefix(), subject.encode_to_vec()].concat()
    }

    /// The period in a key; `None`: not a valid key.
    pub(crate) fn parse(key: &[u8]) -> Option<Self> {
        let (span, rest) = key.split_first()?;
        let span = [Span::Hour, Span::Day, Span::Month].into_iter().find(|known| *known as u8 == *span)?;
        Some(Self { span, start: u64::from_be_bytes(*rest.first_chunk()?) })
    }

    /// The subject in a key; `None`: not a valid key.
    pub fn subject(key: &[u8]) -> Option<UsageSubject> {
        UsageSubject::decode(Self::subject_bytes(key)).ok()
    }

    /// The same, encoded.
    pub fn subject_bytes(key: &[u8]) -> &[u8] {
        key.get(PREFIX_BYTES..).unwrap_or_default()
    }
}

/// Usage by key.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Periods(pub(crate) BTreeMap<Vec<u8>, Usage>);

impl Periods {
    /// The oldest period of a span.
    pub(crate) fn first(&self, span: Span) -> Option<Period> {
        let (key, _) = self.0.range(Period { span, start: 0 }.prefix()..).next()?;
        Period::parse(key).filter(|period| period.span == span)
    }

    /// The highest key of a period.
    pub(crate) fn last_key(&self, period: Period) -> Option<Vec<u8>> {
        let next = Period { start: period.start + 1, ..period };
        self.0.range(period.prefix()..next.prefix()).next_back().map(|(key, _)| key.clone())
    }

    pub(crate) fn tres(&self, period: Period, subject: &UsageSubject) -> Tres {
        self.0.get(&period.key(subject)).map(|usage| usage.tres.clone()).unwrap_or_default()
    }

    /// What jobs have used of reservations in the open hours that start from `from_s` to before `to_s`: keys and
    /// values as stored.
    pub fn reserved_use(&self, from_s: u64, to_s: u64) -> Vec<(Vec<u8>, Vec<u8>)> {
        let first_from = |start| {
            let (key, _) = self.0.range(Period { span: Span::Hour, start }.prefix()..).next()?;
            Period::parse(key).filter(|period| period.span == Span::Hour && period.start < to_s)
        };
        let subject = UsageSubject { kind: Kind::ReservedUsed.into(), ..UsageSubject::default() };
        let prefixes =
            std::iter::successors(first_from(from_s), |hour| first_from(hour.start + 1)).map(|hour| hour.key(&subject));
        let rows = prefixes.flat_map(|it| self.0.range(it.clone()..).take_while(move |(key, _)| key.starts_with(&it)));
        rows.map(|(key, usage)| (key.clone(), usage.row().encode_to_vec())).collect()
    }
}

/// The hours from `from_s` to `to_s`, each with the seconds of it that are between them.
pub(crate) fn hours(from_s: u64, to_s: u64, utc_offset_s: i32) -> Vec<(Period, u64)> {
    let (mut hours, mut at_s) = (Vec::new(), from_s);
    while at_s < to_s {
        let start = hour_start(at_s, utc_offset_s);
        let end_s = if hours.len() + 1 < HOURS_AT_ONCE_MAX { (start + HOUR_S).min(to_s) } else { to_s };
        hours.push((Period { span: Span::Hour, start }, end_s - at_s));
        at_s = end_s;
    }
    hours
}

/// The first second of the hour. Some time zones are half an hour off.
pub(crate) fn hour_start(at_s: u64, utc_offset_s: i32) -> u64 {
    at_s - at_s.saturating_add_signed(utc_offset_s.into()) % HOUR_S
}

/// The day of a time in the time zone with this offset, since 1970-01-01.
pub(crate) fn local_day(at_s: u64, utc_offset_s: i32) -> u64 {
    let local_s = i64::try_from(at_s).unwrap_or(i64::MAX).saturating_add(utc_offset_s.into());
    u64::try_from(local_s.div_euclid(DAY_S)).unwrap_or(0)
}

/// The month of a day, since January of the year 0, in the Gregorian calendar.
pub(crate) fn month_of(day: u64) -> u64 {
    // Years that begin in March have their leap day at the end. 400 years have 146,097 days.
    let day = day + 719_468;
    let (era, day) = (day / 146_097, day % 146_097);
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day_of_year = day - (365 * year + year / 4 - year / 100);
    let month_from_march = (5 * day_of_year + 2) / 153;
    (era * 400 + year) * 12 + month_from_march + 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_is_counted_in_the_hours_to_which_it_belongs() {
        let counted = |from, to, offset| {
            let hours = hours(from, to, offset);
            hours.into_iter().map(|(period, seconds)| (period.start, seconds)).collect::<Vec<_>>()
        };
        assert_eq!(counted(3_500, 7_300, 0), [(0, 100), (3_600, 3_600), (7_200, 100)]);
        assert_eq!(counted(5_000, 5_000, 0), []);
        // India: hours begin 30 minutes past those of UTC.
        assert_eq!(counted(5_300, 5_500, 19_800), [(1_800, 100), (5_400, 100)]);
        let years = counted(0, 100_000_000, 0);
        assert_eq!((years.len(), years.iter().map(|(_, seconds)| seconds).sum()), (HOURS_AT_ONCE_MAX, 100_000_000_u64));
    }

    #[test]
    fn days_and_months_are_those_of_the_calendar() {
        assert_eq!((local_day(86_399, 0), local_day(86_399, 3_600), local_day(100, -3_600)), (0, 1, 0));
        let month = |year: u64, month: u64| year * 12 + month - 1;
        for (day, expected) in [
            (0, month(1970, 1)),
            (30, month(1970, 1)),
            (31, month(1970, 2)),
            (11_016, month(2000, 2)),
            (11_017, month(2000, 3)),
            (20_818, month(2026, 12)),
            (20_819, month(2027, 1)),
        ] {
            assert_eq!(month_of(day), expected, "{day}");
        }
    }
}
