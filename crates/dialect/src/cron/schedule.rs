//! The five time fields of crontab(5).

use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};

use crate::date::EpochSeconds;

/// Days that are searched for the next time. A 29 February on a given day of the week may be 40 years away.
const SEARCHED_DAYS_MAX: usize = 41 * 366;
const ALL_HOURS: u64 = (1 << 24) - 1;
const MONTHS: &[&str] = &["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS: &[&str] = &["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

/// When an entry runs. Each field has a bit for each of its values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    minutes: u64,
    hours: u64,
    days: u64,
    months: u64,
    weekdays: u64,
    /// Neither field of days begins with a star, so a day has to match only one of them.
    either_day: bool,
}

impl Schedule {
    /// Reads `0 3 * * mon-fri` or `@daily`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = match text.to_ascii_lowercase().as_str() {
            "@yearly" | "@annually" => "0 0 1 1 *",
            "@monthly" => "0 0 1 * *",
            "@weekly" => "0 0 * * 0",
            "@daily" | "@midnight" => "0 0 * * *",
            "@hourly" => "0 * * * *",
            "@elevenses" => "0 11 * * *",
            "@fika" => "0 15 * * *",
            "@teatime" => "0 16 * * *",
            _ => text,
        };
        let fields: Vec<&str> = text.split_whitespace().take(6).collect();
        let [minute, hour, day, month, weekday] = fields[..] else { return None };
        let weekdays = field(weekday, 0, 7, WEEKDAYS)?;
        Some(Self {
            minutes: field(minute, 0, 59, &[])?,
            hours: field(hour, 0, 23, &[])?,
            days: field(day, 1, 31, &[])?,
            months: field(month, 1, 12, MONTHS)?,
            // 7 is Sunday too.
            weekdays: weekdays | weekdays >> 7,
            either_day: !day.starts_with('*') && !weekday.starts_with('*'),
        })
    }

    /// The first time later than `after`; `None`: never, like 30 February.
    ///
    /// As in Slurm, that is the next match on the wall clock, and a time that summer time skips comes an hour later. Only
    /// an entry for all hours follows the clock when it goes back, as in cron.
    #[must_use]
    pub fn next(&self, after: EpochSeconds, zone: &TimeZone) -> Option<EpochSeconds> {
        let now = zone.to_datetime(Timestamp::from_second(after).ok()?);
        let mut days = now.date().series(1.day()).take(SEARCHED_DAYS_MAX).filter(|day| self.has_day(*day));
        days.find_map(|day| {
            let times = self.times_of(day).filter(|time| *time > now || self.hours == ALL_HOURS);
            times.flat_map(|time| instants(time, zone)).filter(|at| *at > after).min()
        })
    }

    fn times_of(self, day: Date) -> impl Iterator<Item = DateTime> {
        values(self.hours).flat_map(move |hour| values(self.minutes).map(move |minute| day.at(hour, minute, 0, 0)))
    }

    fn has_day(&self, day: Date) -> bool {
        let (of_month, of_week) =
            (has(self.days, day.day()), has(self.weekdays, day.weekday().to_sunday_zero_offset()));
        has(self.months, day.month()) && if self.either_day { of_month || of_week } else { of_month && of_week }
    }
}

/// When the wall clock shows `time`. The two instants differ only in the repeated hour.
fn instants(time: DateTime, zone: &TimeZone) -> impl Iterator<Item = EpochSeconds> {
    let ambiguous = zone.to_ambiguous_timestamp(time);
    [ambiguous.compatible(), ambiguous.later()].into_iter().flatten().map(Timestamp::as_second)
}

fn has(bits: u64, value: i8) -> bool {
    bits >> value & 1 == 1
}

fn values(bits: u64) -> impl Iterator<Item = i8> {
    (0..60).filter(move |value| has(bits, *value))
}

/// `*`, `5`, `1-5`, `*/10` and lists of them. `names` are those of the values from `least` on.
fn field(text: &str, least: usize, most: usize, names: &[&str]) -> Option<u64> {
    let value = |word: &str| {
        let named = names.iter().position(|name| name.eq_ignore_ascii_case(word)).map(|at| least + at);
        named.or_else(|| word.parse().ok()).filter(|value| (least..=most).contains(value))
    };
    text.split(',').try_fold(0, |bits, item| {
        let (range, step) = item.split_once('/').unwrap_or((item, "1"));
        let (first, last) = match range.split_once('-') {
            Some((first, last)) => (value(first)?, value(last)?),
            None if range == "*" => (least, most),
            None => (value(range)?, if range == item { value(range)? } else { most }),
        };
        let step = step.parse().ok().filter(|step| *step > 0 && first <= last)?;
        Some((first..=last).step_by(step).fold(bits, |bits, value| bits | 1 << value))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::date::iso;

    #[test]
    fn the_next_time_follows_the_calendar_and_summer_time() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        // A Saturday, the day before summer time.
        let now = zone.to_timestamp(jiff::civil::date(2027, 3, 27).at(12, 0, 0, 0)).unwrap().as_second();
        for (text, next) in [
            ("* * * * *", "2027-03-27T12:01:00"),
            ("*/20 9-17 * * Mon-fri", "2027-03-29T09:00:00"),
            ("30 2 * * *", "2027-03-28T03:30:00"),
            ("0 8 1 * 7", "2027-03-28T08:00:00"),
            ("0 0 29 feb *", "2028-02-29T00:00:00"),
            ("@monthly", "2027-04-01T00:00:00"),
        ] {
            assert_eq!(iso(Schedule::parse(text).unwrap().next(now, &zone).unwrap(), &zone), next, "{text}");
        }
        assert_eq!(Schedule::parse("0 0 30 2 *").unwrap().next(now, &zone), None);
    }

    #[test]
    fn the_repeated_and_the_skipped_hour_delay_no_entry() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let at = |text: &str| format!("2027-{text}").parse::<Timestamp>().unwrap().as_second();
        for (text, now, next) in [
            // Slurm 26.05 gives these answers.
            ("* * * * *", "10-31T02:09+01", "10-31T02:10+01"),
            ("30 2 * * *", "10-31T02:09+01", "10-31T02:30+01"),
            ("5 2 * * *", "10-31T02:09+01", "11-01T02:05+01"),
            ("30 2 * * *", "10-31T01:40+02", "10-31T02:30+02"),
            ("30 2 * * *", "10-31T02:40+02", "11-01T02:30+01"),
            ("30 2,3 * * *", "10-31T02:40+02", "10-31T03:30+01"),
            ("5 * * * *", "03-28T01:40+01", "03-28T03:05+02"),
            ("*/20 2 * * *", "03-28T01:40+01", "03-28T03:00+02"),
            ("*/20 2 * * *", "03-28T03:09+02", "03-29T02:00+02"),
            // Here Slurm leaves an hour out.
            ("* * * * *", "10-31T02:59+02", "10-31T02:00+01"),
            ("30 * * * *", "10-31T02:40+02", "10-31T02:30+01"),
        ] {
            assert_eq!(Schedule::parse(text).unwrap().next(at(now), &zone), Some(at(next)), "{text} at {now}");
        }
    }

    #[test]
    fn values_out_of_range_are_refused() {
        for text in ["60 * * * *", "* * 0 * *", "5-1 * * * *", "*/0 * * * *", "1, * * * *", "* * * *", "@reboot"] {
            assert_eq!(Schedule::parse(text), None, "{text}");
        }
    }
}
