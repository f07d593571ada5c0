//! Instant → text.

use jiff::fmt::strtime::{BrokenDownTime, Config, PosixCustom};
use jiff::fmt::temporal::DateTimePrinter;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

use super::EpochSeconds;

/// Longest text that a strftime format may give, in bytes.
const STRFTIME_BYTES_MAX: usize = 255;

fn local(seconds: EpochSeconds, zone: &TimeZone) -> ZonedDateTime {
    clamped(seconds).to_zoned_datetime(zone.clone())
}

fn clamped(seconds: EpochSeconds) -> Timestamp {
    let seconds = seconds.clamp(0, Timestamp::MAX.as_second() - 86_400 * 2);
    Timestamp::from_second(seconds).expect("clamped to the representable range")
}

/// `2026-11-21T22:34:45`, local time. The caller chooses what Slurm prints for a missing
/// time (`Unknown`, `N/A`, `None`).
#[must_use]
pub fn iso(seconds: EpochSeconds, zone: &TimeZone) -> String {
    let (local, mut text) = (zone.to_datetime(clamped(seconds)), String::with_capacity(19));
    DateTimePrinter::new().print_datetime(&local, &mut text).expect("a String takes any text");
    text
}

/// The first second of the hour in which an instant is. Some time zones are half an hour off.
#[must_use]
pub fn hour_start(seconds: EpochSeconds, zone: &TimeZone) -> EpochSeconds {
    let local = local(seconds, zone);
    seconds - i64::from(local.minute()) * 60 - i64::from(local.second())
}

/// `Sat Nov 21 22:34:45 2026`, as asctime(3): the headers of `sinfo -l`, `squeue -l` and sdiag.
#[must_use]
pub fn asctime(seconds: EpochSeconds, zone: &TimeZone) -> String {
    local(seconds, zone).strftime("%a %b %e %H:%M:%S %Y").to_string()
}

/// SLURM_TIME_FORMAT: how listings print dates.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum TimeFormat {
    /// [`iso`].
    #[default]
    Standard,
    /// Short, and aware of today: `23:55:15`, `Tomorr 04:55`, `Mon 23:55`, `28 Nov 23:55`, `4 Mar 2027`.
    Relative,
    Strftime(String),
}

impl TimeFormat {
    /// From the value of the variable; `None`: the standard format.
    #[must_use]
    pub fn from_variable(value: Option<&str>) -> Self {
        match value {
            None | Some("" | "standard") => Self::Standard,
            Some("relative") => Self::Relative,
            Some(format) => Self::Strftime(format.to_owned()),
        }
    }

    #[must_use]
    pub fn print(&self, seconds: EpochSeconds, now: EpochSeconds, zone: &TimeZone) -> String {
        match self {
            Self::Standard => iso(seconds, zone),
            Self::Relative => relative(seconds, now, zone),
            Self::Strftime(format) => strftime(format, seconds, zone).unwrap_or_else(|| iso(seconds, zone)),
        }
    }
}

/// strftime(3) in the C locale, which copies a conversion that it does not know. Returns nothing for too long a text.
fn strftime(format: &str, seconds: EpochSeconds, zone: &TimeZone) -> Option<String> {
    if format.len() > STRFTIME_BYTES_MAX {
        return None;
    }
    let config = Config::new().custom(PosixCustom::new()).lenient(true);
    let time = BrokenDownTime::from(&local(seconds, zone));
    let text = time.to_string_with_config(&config, without_modifiers(format)).ok()?;
    (text.len() <= STRFTIME_BYTES_MAX).then_some(text)
}

/// Removes the `E` of `%Ex` and the `O` of `%Od`. They change nothing in the C locale, and jiff does not know them.
fn without_modifiers(format: &str) -> String {
    let mut plain = String::with_capacity(format.len());
    let mut is_in_conversion = false;
    for character in format.chars() {
        match character {
            'E' | 'O' if is_in_conversion => continue,
            '%' => is_in_conversion = !is_in_conversion,
            '_' | '-' | '^' | '#' | '0'..='9' => {}
            _ => is_in_conversion = false,
        }
        plain.push(character);
    }
    plain
}

fn relative(seconds: EpochSeconds, now: EpochSeconds, zone: &TimeZone) -> String {
    let (then, today) = (local(seconds, zone), local(now, zone).date());
    let days = (then.date() - today).get_days();
    let format = match days {
        -1 => "Ystday %H:%M",
        0 => "%H:%M:%S",
        1 => "Tomorr %H:%M",
        2..=6 => "%a %H:%M",
        _ if then.date().year() == today.year() => "%-d %b %H:%M",
        _ => "%-d %b %Y",
    };
    then.strftime(format).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::date::parse;

    /// 2026-11-21T23:55:15Z, a Saturday.
    const NOW: EpochSeconds = 1_795_305_315;

    #[test]
    fn dates_print_in_each_style() {
        assert_eq!(iso(NOW, &TimeZone::UTC), "2026-11-21T23:55:15");
        assert_eq!(asctime(NOW, &TimeZone::UTC), "Sat Nov 21 23:55:15 2026");
        assert_eq!(asctime(NOW - 86_400 * 20, &TimeZone::UTC), "Sun Nov  1 23:55:15 2026");
        let plus_one = TimeZone::fixed(jiff::tz::offset(1));
        assert_eq!(iso(NOW, &plus_one), "2026-11-22T00:55:15");
        assert_eq!(iso(i64::MAX, &plus_one).len(), 19);
    }

    #[test]
    fn relative_dates_are_as_short_as_they_may() {
        for (spec, shown) in [
            ("now", "23:55:15"),
            ("now+5hours", "Tomorr 04:55"),
            ("now-1day", "Ystday 23:55"),
            ("now+2days", "Mon 23:55"),
            ("now+6days", "Fri 23:55"),
            ("now+7days", "28 Nov 23:55"),
            ("now+30days", "21 Dec 23:55"),
            ("2027-03-04T05:06:07", "4 Mar 2027"),
        ] {
            let seconds = parse(spec, NOW, &TimeZone::UTC).unwrap();
            assert_eq!(TimeFormat::Relative.print(seconds, NOW, &TimeZone::UTC), shown, "{spec}");
        }
    }

    #[test]
    fn formats_come_from_the_variable() {
        let print = |value| TimeFormat::from_variable(value).print(NOW, NOW, &TimeZone::UTC);
        assert_eq!(print(None), "2026-11-21T23:55:15");
        assert_eq!(print(Some("standard")), "2026-11-21T23:55:15");
        assert_eq!(print(Some("%a %d/%b %H:%M")), "Sat 21/Nov 23:55");
        assert_eq!(print(Some("%s")), "1795305315");
        assert_eq!(print(Some(&"%c".repeat(11))), "2026-11-21T23:55:15", "too long");
    }

    #[test]
    fn a_format_gives_the_text_of_strftime_in_the_c_locale() {
        for (format, expected) in [
            ("%c", "Sun Nov  1 03:05:15 2026"),
            ("%x, %X, %r", "11/01/26, 03:05:15, 03:05:15 AM"),
            ("%Ex %EY %Od %-Om", "11/01/26 2026 01 11"),
            ("End %%E %dE", "End %E 01E"),
            ("%! %H 100%", "%! 03 100%"),
            ("%C %D %e %F %g %G %h %I %j", "20 11/01/26  1 2026-11-01 26 2026 Nov 03 305"),
            ("%k %l %p %P %R %u %U %V %w %W %z %Z", " 3  3 AM am 03:05 7 44 44 0 43 +0000 UTC"),
        ] {
            let at = 1_793_502_315;
            assert_eq!(TimeFormat::from_variable(Some(format)).print(at, NOW, &TimeZone::UTC), expected, "{format}");
        }
    }
}
