//! The dates of a trace: ISO 8601, `31.12.2026 23:59`, or seconds since 1970.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

/// The largest number that counts seconds: the year 2286. Larger ones count milliseconds, or are the digits of a date.
const SECONDS_MAX: u64 = 9_999_999_999;
/// A smaller number with a fraction counts days, as spreadsheets do.
const FRACTION_FROM_S: u64 = 100_000;
/// Besides ISO 8601. `01/12/2026` is absent, because it is in January in some countries and in December in others.
const FORMATS: [&str; 3] = ["%d.%m.%Y %H:%M:%S", "%d.%m.%Y %H:%M", "%d.%m.%Y"];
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
    let timestamp = match text.parse::<Timestamp>() {
        Ok(with_offset) => with_offset,
        Err(_) => zone.to_timestamp(local_time(text)?).ok()?,
    };
    Some(Moment { seconds: timestamp.as_second().try_into().ok()?, has_time_of_day: text.contains([':', 'T']) })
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

fn local_time(text: &str) -> Option<DateTime> {
    if let Ok(standard) = text.parse() {
        return Some(standard);
    }
    FORMATS.iter().filter_map(|format| DateTime::strptime(format, text).ok()).find(|time| time.year() >= FIRST_YEAR)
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
            "2026-12-01T09:00:00Z",
            "2026-12-01T04:00:00-0500",
            "01.12.2026 10:00:00",
            "01.12.2026 10:00",
            "1796115600",
            "1796115600.0",
        ] {
            assert_eq!(moment(text), Some(Moment { seconds: 1_796_115_600, has_time_of_day: true }), "{text}");
        }
        for text in ["2026-12-01", "1.12.2026"] {
            assert_eq!(moment(text), Some(Moment { seconds: 1_796_079_600, has_time_of_day: false }), "{text}");
        }
    }

    #[test]
    fn a_form_that_needs_a_guess_is_refused() {
        let relative = ["2026-12-01-10:00:00", "10:00:00", "Ystday 10:00", "25 Apr 10:00", "Mon 12:34:56"];
        let others =
            ["01/12/2026 10:00", "01/12/26 10:00", "01.12.26 10:00", "46357.4167", "1.796E+09", "1796115600000"];
        for text in relative.into_iter().chain(others) {
            assert_eq!(moment(text), None, "{text}");
        }
    }
}
