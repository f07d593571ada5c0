//! The value of a field, before it becomes text. JSON needs the number, a column its format, and sorting its order.

use std::borrow::Cow;
use std::cmp::Ordering;

use muster_dialect::date::TimeFormat;
use muster_dialect::exit_code::ExitCode;
use muster_dialect::memory::{SizeUnit, print_bytes, print_mib, print_mib_unconverted};
use muster_dialect::time::{self, TimeLimit};
use muster_dialect::tres::sorted_by_name;

use jiff::tz::TimeZone;

/// A field's value.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Value<'a> {
    /// No value. Each field has its own text for that.
    Absent,
    Text(Cow<'a, str>),
    Number(i64),
    /// 1 or 0.
    Flag(bool),
    /// A text that is sorted by a number: a state, a job's id.
    Ranked(u64, Cow<'a, str>),
    /// A part of the largest 32-bit number.
    Share(u32),
    /// In units of 2⁻³², and how many digits are shown after the point.
    Fraction(u64, usize),
    /// Milliseconds since the epoch.
    Time(u64),
    /// A duration, seconds; negative: a job past its end.
    Seconds(i64),
    Limit(TimeLimit),
    /// Microseconds on processors.
    CpuTime(u64),
    Mib(u64),
    /// A measured size.
    Bytes(u64),
    /// Bytes that were read or written, which are shown in MiB.
    Transferred(u64),
    /// Amounts of resources: `cpu=2,mem=4G`.
    Tres(Vec<(String, Value<'static>)>),
}

/// A text; an empty one counts as no value.
pub(super) fn text(text: &str) -> Value<'_> {
    if text.is_empty() { Value::Absent } else { Value::Text(text.into()) }
}

/// The same of a text that was made for the listing.
pub(super) fn made(text: String) -> Value<'static> {
    if text.is_empty() { Value::Absent } else { Value::Text(text.into()) }
}

/// Any number.
pub(super) fn number(number: impl TryInto<i64>) -> Value<'static> {
    Value::Number(number.try_into().unwrap_or(i64::MAX))
}

/// A number, of which 0 means that nothing was asked for.
pub(super) fn asked(number: u32) -> Value<'static> {
    if number == 0 { Value::Absent } else { Value::Number(number.into()) }
}

/// Milliseconds since the epoch; 0: not known.
pub(super) fn time(ms: u64) -> Value<'static> {
    if ms == 0 { Value::Absent } else { Value::Time(ms) }
}

/// A duration.
pub(super) fn seconds(seconds: u64) -> Value<'static> {
    Value::Seconds(seconds.try_into().unwrap_or(i64::MAX))
}

/// A limit as messages have it.
pub(super) fn limit(seconds: u32) -> Value<'static> {
    Value::Limit(TimeLimit::from_field(seconds))
}

/// A list of resources, sorted by name. Its memory, `mem_mib`, is printed like other sizes.
pub(super) fn tres(list: &str, mem_mib: u64) -> Value<'static> {
    let item = |(name, amount): (&str, &str)| match name {
        "mem" => (name.to_owned(), Value::Mib(mem_mib)),
        _ => (name.to_owned(), made(amount.to_owned())),
    };
    Value::Tres(sorted_by_name(list).split(',').filter_map(|it| it.split_once('=')).map(item).collect())
}

/// wait(2)'s status as `code:signal`.
pub(super) fn exit_code(wait_status: u32) -> Value<'static> {
    Value::Ranked(wait_status.into(), ExitCode::from_wait_status(wait_status.cast_signed()).to_string().into())
}

impl Value<'_> {
    /// Numbers and times by what they are, texts by their letters; what is not known comes last.
    pub(crate) fn compare(&self, other: &Self) -> Ordering {
        match (self.letters(), other.letters()) {
            (Some(a), Some(b)) => a.cmp(b),
            (Some(a), None) => a.cmp(""),
            (None, Some(b)) => "".cmp(b),
            (None, None) => self.rank().cmp(&other.rank()),
        }
    }

    fn letters(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    fn rank(&self) -> i128 {
        match self {
            Self::Absent | Self::Text(_) | Self::Tres(_) => i128::MAX,
            Self::Number(number) | Self::Seconds(number) => i128::from(*number),
            Self::Flag(flag) => i128::from(*flag),
            Self::Share(share) => i128::from(*share),
            Self::Ranked(size, _)
            | Self::Fraction(size, _)
            | Self::Time(size)
            | Self::CpuTime(size)
            | Self::Mib(size)
            | Self::Bytes(size)
            | Self::Transferred(size) => i128::from(*size),
            Self::Limit(limit) => limit.seconds().map_or(i128::from(i64::MAX), i128::from),
        }
    }
}

/// How a command writes durations and limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Durations {
    /// squeue: `1:02:03`, `UNLIMITED`.
    Short,
    /// sinfo: `1:02:03`, `infinite`.
    Infinite,
    /// sacct and scontrol: `01:02:03`, `UNLIMITED`.
    Long,
}

/// How a command writes sizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sizes {
    /// In the largest unit that is exact.
    Exact,
    /// `--noconvert`
    Plain,
    /// `--units`
    In(SizeUnit),
}

/// Turns values into text.
#[derive(Debug, Clone)]
pub(crate) struct FieldPrinter {
    /// The cluster's clock.
    pub(crate) now_ms: u64,
    pub(crate) zone: TimeZone,
    pub(crate) times: TimeFormat,
    pub(crate) durations: Durations,
    pub(crate) sizes: Sizes,
}

impl FieldPrinter {
    /// `absent`: the text for a missing value.
    pub(crate) fn text(&self, value: Value<'_>, absent: &str) -> String {
        match value {
            Value::Absent => absent.to_owned(),
            Value::Text(text) | Value::Ranked(_, text) => text.into_owned(),
            Value::Number(number) => number.to_string(),
            Value::Flag(flag) => u8::from(flag).to_string(),
            Value::Share(share) => format!("{:.14}", f64::from(share) / f64::from(u32::MAX)),
            Value::Fraction(value, digits) => format!("{:.digits$}", value as f64 / (1_u64 << 32) as f64),
            Value::Time(ms) => self.times.print((ms / 1000) as i64, (self.now_ms / 1000) as i64, &self.zone),
            Value::Seconds(seconds) => match self.durations {
                Durations::Long => time::long(seconds.try_into().unwrap_or(0)),
                Durations::Short | Durations::Infinite => time::short_signed(seconds),
            },
            Value::Limit(limit) => match self.durations {
                Durations::Short => limit.short(),
                Durations::Infinite => limit.short_for_sinfo(),
                Durations::Long => limit.to_string(),
            },
            Value::CpuTime(us) => time::cpu(us / 1_000_000, (us % 1_000_000) as u32),
            Value::Mib(mib) => match self.sizes {
                Sizes::Exact => print_mib(mib),
                Sizes::Plain => print_mib_unconverted(mib),
                Sizes::In(unit) => unit.print(mib.saturating_mul(1 << 20)),
            },
            Value::Transferred(bytes) if self.sizes == Sizes::Exact => SizeUnit::MIB.print(bytes),
            Value::Bytes(bytes) | Value::Transferred(bytes) => match self.sizes {
                Sizes::Exact => print_bytes(bytes),
                Sizes::Plain => bytes.to_string(),
                Sizes::In(unit) => unit.print(bytes),
            },
            Value::Tres(items) => {
                let items = items.into_iter().map(|(name, amount)| format!("{name}={}", self.text(amount, "")));
                items.collect::<Vec<_>>().join(",")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_known_is_sorted_last_and_an_empty_text_first() {
        let order = |a: Value, b: Value| a.compare(&b);
        assert_eq!(order(time(5), Value::Absent), Ordering::Less);
        assert_eq!(order(Value::Seconds(90), Value::Limit(TimeLimit::Unlimited)), Ordering::Less);
        assert_eq!(order(Value::Absent, text("a")), Ordering::Less);
        assert_eq!(order(Value::Ranked(9, "a".into()), Value::Ranked(10, "b".into())), Ordering::Less);
    }
}
