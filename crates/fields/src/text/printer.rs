//! From values to text, in the forms that each command has for times and sizes.

use std::borrow::Cow;

use jiff::tz::TimeZone;
use muster_dialect::date::TimeFormat;
use muster_dialect::memory::{SizeUnit, print_bytes, print_mib, print_mib_unconverted};
use muster_dialect::time;

use crate::field::{Field, Record};
use crate::value::Value;

/// How a command writes durations and limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Durations {
    /// squeue: `1:02:03`, `UNLIMITED`.
    Short,
    /// sinfo: `1:02:03`, `infinite`.
    Infinite,
    /// sacct and scontrol: `01:02:03`, `UNLIMITED`.
    Long,
}

/// How a command writes sizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sizes {
    /// In the largest unit that is exact.
    Exact,
    /// `--noconvert`
    Plain,
    /// `--units`
    In(SizeUnit),
}

/// Turns values into text.
#[derive(Debug, Clone)]
pub struct FieldPrinter {
    /// The cluster's clock.
    pub now_ms: u64,
    pub zone: TimeZone,
    pub times: TimeFormat,
    pub durations: Durations,
    pub sizes: Sizes,
}

impl FieldPrinter {
    /// The text of a field of `record`.
    pub fn field<'a, R: Record>(&self, field: &Field<R>, record: &'a R) -> Cow<'a, str> {
        self.text(record.value(field.take), field.absent)
    }

    /// `absent`: the text for a missing value.
    pub fn text<'a>(&self, value: Value<'a>, absent: &'a str) -> Cow<'a, str> {
        Cow::Owned(match value {
            Value::Absent | Value::Tree(_) | Value::Allocation(_) => return absent.into(),
            Value::Text(text) | Value::Ranked(_, text) => return text,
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
            Value::Joules(joules) if self.sizes == Sizes::Plain => joules.to_string(),
            Value::Joules(joules) => print_joules(joules),
            Value::Tres(items) => {
                let items = items.into_iter().map(|(name, amount)| format!("{name}={}", self.text(amount, "")));
                items.collect::<Vec<_>>().join(",")
            }
        })
    }
}

/// In powers of 1,000: `999`, `2K`, `1.25M`.
fn print_joules(joules: u64) -> String {
    let power = joules.max(1).ilog(1_000).min(5);
    let (unit, prefix) = (1_000_u64.pow(power), ["", "K", "M", "G", "T", "P"][power as usize]);
    let digits = if joules.is_multiple_of(unit) { 0 } else { 2 };
    format!("{:.digits$}{prefix}", joules as f64 / unit as f64)
}
