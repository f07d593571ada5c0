//! The dates that `SLURM_TIME_FORMAT` and spreadsheets give, as far as they have only one meaning.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;

/// The largest number that counts seconds: the year 2286. Larger ones count milliseconds, or are the digits of a date.
const SECONDS_MAX: u64 = 9_999_999_999;
/// A smaller number with a fraction counts days, as spreadsheets do.
const FRACTION_FROM_S: u64 = 100_000;
/// `01/12/2026` is absent, because it is in January in some countries and in December in others.
const DAY_FORMATS: [&str; 6] = ["%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%d %b %Y", "%d-%b-%Y", "%b %d %Y"];
const TIME_FORMATS: [&str; 4] = [" %H:%M:%S", " %H:%M", "T%H:%M:%S", "-%H:%M:%S"];
/// `%c` in the locale C, and a date without separators.
const WHOLE_FORMATS: [&str; 2] = ["%a %b %e %H:%M:%S %Y", "%Y%m%d%H%M%S"];
/// An earlier year was written with two digits, and its place in the date is then unknown.
const FIRST_YEAR: i16 = 1970;

/// A point in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    /// Since 1970.
    pub(super) seconds: u64,
    /// If not, it is the midnight at the beginning of its day.
    pub(super) has_time_of_day: bool,
}

/// A date without an offset is in `zone`. Of an hour that comes twice, the first is meant.
pub(super) fn read(text: &str, zone: &TimeZone) -> Option<Moment> {
    if let Some(seconds) = plain_seconds(text) {
        return Some(Moment { seconds, has_time_of_day: true });
    }
    let (timestamp, has_time_of_day) = if let Some(timestamp) = with_offset(text) {
        (timestamp, true)
    } else if let Some(day) = day(text) {
        (zone.to_timestamp(day.into()).ok()?, false)
    } else {
        (zone.to_timestamp(day_and_time(text)?).ok()?, true)
    };
    Some(Moment { seconds: timestamp.as_second().try_into().ok()?, has_time_of_day })
}

/// An exponent is refused, because a spreadsheet that prints `1.79E+09` has dropped the days and hours.
fn plain_seconds(text: &str) -> Option<u64> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let seconds: u64 = whole.parse().ok()?;
    let largest_digit = if seconds < FRACTION_FROM_S { b'0' } else { b'9' };
    if seconds > SECONDS_MAX || !fraction.bytes().all(|digit| (b'0'..=largest_digit).contains(&digit)) {
        return None;
    }
    Some(seconds)
}

fn with_offset(text: &str) -> Option<Timestamp> {
    text.parse().ok().or_else(|| Timestamp::strptime("%Y-%m-%d %H:%M:%S %z", text).ok())
}

fn day(text: &str) -> Option<Date> {
    if text.contains(':') {
        return None;
    }
    DAY_FORMATS.iter().filter_map(|format| Date::strptime(format, text).ok()).find(|day| day.year() >= FIRST_YEAR)
}

fn day_and_time(text: &str) -> Option<DateTime> {
    if let Ok(standard) = text.parse() {
        return Some(standard);
    }
    let joined = DAY_FORMATS.iter().flat_map(|day| TIME_FORMATS.map(|time| format!("{day}{time}")));
    let formats = joined.chain(WHOLE_FORMATS.map(str::to_owned));
    formats.filter_map(|format| DateTime::strptime(format, text).ok()).find(|time| time.year() >= FIRST_YEAR)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn moment(text: &str) -> Option<Moment> {
        read(text, &TimeZone::fixed(jiff::tz::offset(1)))
    }

    #[test]
    fn each_form_with_one_meaning_gives_the_same_time() {
        for text in [
            "2026-12-01T10:00:00",
            "2026-12-01 10:00",
            "2026-12-01-10:00:00",
            "2026-12-01T09:00:00Z",
            "2026-12-01T04:00:00-0500",
            "2026-12-01 11:00:00 +0200",
            "2026/12/01 10:00:00",
            "01.12.2026 10:00",
            "1 Dec 2026 10:00:00",
            "Tue Dec  1 10:00:00 2026",
            "20261201100000",
            "1796115600",
            "1796115600.0",
        ] {
            assert_eq!(moment(text), Some(Moment { seconds: 1_796_115_600, has_time_of_day: true }), "{text}");
        }
        assert_eq!(moment("1 Dec 2026"), Some(Moment { seconds: 1_796_079_600, has_time_of_day: false }));
    }

    #[test]
    fn a_form_that_needs_a_guess_is_refused() {
        let relative = ["10:00:00", "Ystday 10:00", "25 Apr 10:00", "Mon 12:34:56"];
        let others =
            ["01/12/2026 10:00", "01/12/26 10:00", "01.12.26 10:00", "46357.4167", "1.796E+09", "1796115600000"];
        for text in relative.into_iter().chain(others) {
            assert_eq!(moment(text), None, "{text}");
        }
    }
}
