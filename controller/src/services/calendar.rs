//! The days and months of reports, in this controller's time zone, as slurmdbd uses that of its host.

use std::collections::BTreeMap;

use jiff::civil::{Date, date};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan, ZonedDateTime};
use muster_dialect::conf::PurgeAge;
use muster_dialect::cron::Schedule;
use muster_model::accounting::{Period, Span};

/// What the leader tells the replicas about its time zone.
pub(crate) fn utc_offset_s(now_ms: u64) -> i32 {
    muster_channel::time_zone().to_offset(timestamp(now_ms / 1_000)).seconds()
}

/// The same for the past: the offset at `from_s`, and each change until `to_s`.
pub(crate) fn utc_offsets_s(from_s: u64, to_s: u64) -> BTreeMap<u64, i32> {
    let (zone, from) = (muster_channel::time_zone(), timestamp(from_s));
    let changes = zone.following(from).map(|it| (it.timestamp().as_second().cast_unsigned(), it.offset().seconds()));
    changes.take_while(|(at_s, _)| *at_s <= to_s).chain([(0, zone.to_offset(from).seconds())]).collect()
}

/// Records that ended before this time are purged: so long before the beginning of this hour, day or month.
pub(crate) fn purge_limit_s(age: PurgeAge, now_s: u64, zone: &TimeZone) -> u64 {
    let now = timestamp(now_s).to_zoned_datetime(zone.clone());
    let before = |day: Date, span: jiff::Span| day.checked_sub(span).map_or(0, |day| midnight(day, zone));
    match age {
        PurgeAge::Hours(hours) => now_s.saturating_sub(in_hour_s(&now) + u64::from(hours) * 3_600),
        PurgeAge::Days(days) => before(now.date(), i32::from(days).days()),
        PurgeAge::Months(months) => before(now.date().first_of_month(), i32::from(months).months()),
    }
}

/// The hour, the day and the month that begin at `at_s` or have it.
pub(crate) fn first_periods(at_s: u64, zone: &TimeZone) -> [(Span, u64); 3] {
    let day = timestamp(at_s).to_zoned_datetime(zone.clone()).date();
    [(Span::Hour, at_s), (Span::Day, day_number(day)), (Span::Month, month(day))]
}

/// The beginning of the hour or day that has `at_s`, and those of the following ones.
pub(crate) fn period_starts(at_s: u64, are_days: bool, zone: &TimeZone) -> impl Iterator<Item = u64> {
    let at = timestamp(at_s).to_zoned_datetime(zone.clone());
    let hour_s = at_s.saturating_sub(in_hour_s(&at));
    (0..)
        .zip(at.date().series(1.day()))
        .map(move |(hours, day)| if are_days { midnight(day, zone) } else { hour_s + hours * 3_600 })
}

/// The next time of a crontab entry, ms. `None`: the schedule is not valid, or its day never comes.
pub(crate) fn next_cron_ms(schedule: &str, now_ms: u64) -> Option<u64> {
    let next_s =
        Schedule::parse(schedule)?.next(timestamp(now_ms / 1_000).as_second(), &muster_channel::time_zone())?;
    u64::try_from(next_s).ok().map(|seconds| seconds * 1_000)
}

/// The longest periods that together are the time from `start_s` to `end_s`: each pair is the first one, and the one
/// after the last. Only hours are known of `open_day` and later, a day since 1970.
pub(crate) fn spans(start_s: u64, end_s: u64, open_day: u64, zone: &TimeZone) -> Vec<(Period, Period)> {
    let day_of = |at_s: u64| timestamp(at_s).to_zoned_datetime(zone.clone()).date();
    let first = day_of(start_s);
    let first = if midnight(first, zone) < start_s { next_day(first) } else { first };
    let end = day_of(end_s).min(EPOCH.saturating_add(i64::try_from(open_day).unwrap_or(i64::MAX).days()));
    if first >= end {
        return vec![range(Span::Hour, start_s, end_s)];
    }
    let (first_month, end_month) = (month(first) + u64::from(first.day() != 1), month(end));
    let days = |from: Date, to: Date| range(Span::Day, day_number(from), day_number(to));
    let of_days = match first_month < end_month {
        true => vec![
            days(first, first_day(first_month)),
            range(Span::Month, first_month, end_month),
            days(first_day(end_month), end),
        ],
        false => vec![days(first, end)],
    };
    let before = range(Span::Hour, start_s, midnight(first, zone));
    let after = range(Span::Hour, midnight(end, zone), end_s);
    let all = [before].into_iter().chain(of_days).chain([after]);
    all.filter(|(from, to)| from < to).collect()
}

const EPOCH: Date = date(1970, 1, 1);

fn range(span: Span, from: u64, to: u64) -> (Period, Period) {
    (Period { span, start: from }, Period { span, start: to })
}

fn timestamp(at_s: u64) -> Timestamp {
    i64::try_from(at_s).ok().and_then(|at_s| Timestamp::from_second(at_s).ok()).unwrap_or(Timestamp::MAX)
}

fn in_hour_s(at: &ZonedDateTime) -> u64 {
    u64::from(at.minute().unsigned_abs()) * 60 + u64::from(at.second().unsigned_abs())
}

fn midnight(day: Date, zone: &TimeZone) -> u64 {
    let midnight = day.to_zoned_datetime(zone.clone()).map_or(i64::MAX, |midnight| midnight.timestamp().as_second());
    u64::try_from(midnight).unwrap_or(0)
}

fn next_day(day: Date) -> Date {
    day.tomorrow().unwrap_or(day)
}

fn day_number(day: Date) -> u64 {
    EPOCH.until(day).map_or(0, |span| u64::try_from(span.get_days()).unwrap_or(0))
}

/// Since January of the year 0.
fn month(day: Date) -> u64 {
    u64::from(day.year().unsigned_abs()) * 12 + u64::from(day.month().unsigned_abs()) - 1
}

fn first_day(month: u64) -> Date {
    let (year, month) = (i16::try_from(month / 12).unwrap_or(9_999), (month % 12) as i8 + 1);
    Date::new(year, month, 1).unwrap_or(Date::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_S: u64 = 86_400;

    fn shown(start_s: u64, end_s: u64, open_day: u64, zone: &TimeZone) -> Vec<(Span, u64, u64)> {
        let spans = spans(start_s, end_s, open_day, zone);
        spans.into_iter().map(|(from, to)| (from.span, from.start, to.start)).collect()
    }

    #[test]
    fn a_purge_counts_back_from_the_beginning_of_its_unit() {
        let zone = TimeZone::fixed(jiff::tz::Offset::from_seconds(19_800).unwrap());
        let at_s = |text: &str| text.parse::<Timestamp>().unwrap().as_second().cast_unsigned();
        let limit = |age| purge_limit_s(age, at_s("2026-03-31T10:20:30+05:30"), &zone);
        assert_eq!(limit(PurgeAge::Hours(11)), at_s("2026-03-30T23:00:00+05:30"));
        assert_eq!(limit(PurgeAge::Days(31)), at_s("2026-02-28T00:00:00+05:30"));
        assert_eq!(limit(PurgeAge::Months(3)), at_s("2025-12-01T00:00:00+05:30"));
        assert_eq!([PurgeAge::Days(u16::MAX), PurgeAge::Months(u16::MAX)].map(limit), [0, 0]);
    }

    #[test]
    fn a_report_reads_the_longest_periods_that_fit() {
        let utc = TimeZone::UTC;
        // From January 1970: 31 days, 28, 31.
        assert_eq!(shown(0, 7_200, 9, &utc), [(Span::Hour, 0, 7_200)]);
        assert_eq!(shown(0, 2 * DAY_S, 9, &utc), [(Span::Day, 0, 2)]);
        let january = 1970 * 12;
        let expected =
            [(Span::Month, january, january + 2), (Span::Day, 59, 60), (Span::Hour, 60 * DAY_S, 60 * DAY_S + 3_600)];
        assert_eq!(shown(0, 60 * DAY_S + 3_600, 99, &utc), expected);
        // The second day is not over.
        assert_eq!(shown(0, 3 * DAY_S, 1, &utc), [(Span::Day, 0, 1), (Span::Hour, DAY_S, 3 * DAY_S)]);
        let zone = TimeZone::fixed(jiff::tz::offset(1));
        let expected = [(Span::Hour, 10 * DAY_S, 11 * DAY_S - 3_600), (Span::Day, 11, 12)];
        assert_eq!(shown(10 * DAY_S, 12 * DAY_S - 3_600, 99, &zone), expected);
    }
}
