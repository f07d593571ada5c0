//! Repeated times, such as "every day at 8:00", also where summer time begins or ends between them.

use jiff::civil::Weekday;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan, ZonedDateTime};

use super::EpochSeconds;

/// How a time repeats.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Repetition {
    Hourly,
    Daily,
    /// Monday to Friday.
    Weekday,
    /// Saturday and Sunday.
    Weekend,
    Weekly,
}

/// The first repetition of `start` that is later than `after`. `None`: beyond the range of dates.
#[must_use]
pub fn next(start: EpochSeconds, after: EpochSeconds, repetition: Repetition, zone: &TimeZone) -> Option<EpochSeconds> {
    let late = after.saturating_sub(start).max(0);
    if repetition == Repetition::Hourly {
        return start.checked_add((late / 3_600 + 1).checked_mul(3_600)?);
    }
    let first = Timestamp::from_second(start).ok()?.to_zoned_datetime(zone.clone());
    let step = if repetition == Repetition::Weekly { 7 } else { 1 };
    // One step less than have certainly passed: days with a change of the clock are shorter or longer.
    let mut days = (late / 86_400 / step - 1).max(0) * step;
    loop {
        days += step;
        let next: ZonedDateTime = first.checked_add(days.days()).ok()?;
        let at = next.timestamp().as_second();
        if at > after && at > start && is_one(&next, repetition) {
            return Some(at);
        }
    }
}

fn is_one(date: &ZonedDateTime, repetition: Repetition) -> bool {
    let is_weekend = matches!(date.weekday(), Weekday::Saturday | Weekday::Sunday);
    match repetition {
        Repetition::Hourly | Repetition::Daily | Repetition::Weekly => true,
        Repetition::Weekday => !is_weekend,
        Repetition::Weekend => is_weekend,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::date::{iso, parse};

    fn after(start: &str, now: &str, repetition: Repetition) -> String {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let at = |text| parse(text, 0, &zone).unwrap();
        iso(next(at(start), at(now), repetition, &zone).unwrap(), &zone)
    }

    #[test]
    fn the_time_of_day_stays_when_the_clock_changes() {
        // Summer time begins on 28 March 2027, a Sunday.
        let daily = |now| after("2027-03-26T08:00:00", now, Repetition::Daily);
        assert_eq!(daily("2027-03-26T08:10:00"), "2027-03-27T08:00:00");
        assert_eq!(daily("2027-03-27T08:10:00"), "2027-03-28T08:00:00");
        assert_eq!(daily("2027-06-01T09:00:00"), "2027-06-02T08:00:00");
        assert_eq!(daily("2027-06-01T07:00:00"), "2027-06-01T08:00:00");
        assert_eq!(daily("2027-03-01T00:00:00"), "2027-03-27T08:00:00", "never the same again");
        assert_eq!(after("2027-03-26T08:00:00", "2027-03-26T11:30:00", Repetition::Hourly), "2027-03-26T12:00:00");
    }

    #[test]
    fn a_skipped_time_comes_an_hour_later_and_a_repeated_one_comes_once() {
        assert_eq!(after("2027-03-27T02:32:00", "2027-03-27T02:35:00", Repetition::Daily), "2027-03-28T03:32:00");
        assert_eq!(after("2027-10-30T02:32:00", "2027-10-31T02:35:00", Repetition::Daily), "2027-11-01T02:32:00");
    }

    #[test]
    fn weekdays_leave_out_the_weekend() {
        let next = |repetition| after("2027-03-26T08:00:00", "2027-03-26T09:00:00", repetition);
        assert_eq!(next(Repetition::Weekday), "2027-03-29T08:00:00");
        assert_eq!(next(Repetition::Weekend), "2027-03-27T08:00:00");
        assert_eq!(next(Repetition::Weekly), "2027-04-02T08:00:00");
    }
}
