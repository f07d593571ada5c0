//! How the value of a member of a job's description becomes the value of its option.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use muster_dialect::errno;

use super::member::{Amount, Member, Warnings};
use crate::note::Problem;

/// The type of a member.
#[derive(Clone, Copy)]
pub(crate) enum JsonForm {
    Text,
    /// A list, or a text with commas.
    Words,
    Number,
    /// A number, of which 0 asks for nothing.
    Count,
    /// MiB, or a text such as `1G`.
    Size,
    Minutes,
    /// Seconds since the epoch. 0 asks for nothing.
    Time,
    Flag,
    /// `gres/gpu:2`
    Tres,
}

/// The value of an option.
pub(super) enum OptionValue {
    Unset,
    Text(String),
    Flag(bool),
}

impl JsonForm {
    /// Dates are in UTC.
    pub(super) fn read(self, member: &Member<'_>, warnings: &mut Warnings) -> Result<OptionValue, Problem> {
        let is_text = member.value.as_str().is_some_and(|text| text.parse::<i64>().is_err());
        Ok(OptionValue::Text(match self {
            Self::Flag => return member.flag(warnings).map(OptionValue::Flag),
            Self::Text => member.text(warnings)?,
            Self::Size if is_text => member.text(warnings)?,
            Self::Words => member.texts(warnings)?.join(","),
            Self::Tres => tres(member, warnings)?,
            Self::Number | Self::Count | Self::Size | Self::Minutes | Self::Time => {
                match (self, member.amount(warnings)?) {
                    (_, Amount::Unset) | (Self::Count | Self::Time, Amount::Number(0)) => {
                        return Ok(OptionValue::Unset);
                    }
                    (_, Amount::Infinite) => "UNLIMITED".to_owned(),
                    (Self::Time, Amount::Number(seconds)) => {
                        let time = Timestamp::from_second(seconds).map_err(|_| member.unconvertible("a time"))?;
                        time.to_zoned_datetime(TimeZone::UTC).strftime("%Y-%m-%dT%H:%M:%S").to_string()
                    }
                    (_, Amount::Number(number)) => number.to_string(),
                }
            }
        }))
    }
}

/// Unlike in the options, each item needs its type.
fn tres(member: &Member<'_>, warnings: &mut Warnings) -> Result<String, Problem> {
    let text = member.text(warnings)?;
    let has_type = |item: &str| ["gres/", "gres:", "cpu=", "cpu:"].iter().any(|start| item.starts_with(start));
    if text.split_terminator(',').all(has_type) {
        return Ok(text);
    }
    Err(member.problem(errno::ESLURM_INVALID_TRES, "Each item begins with its type, as in gres/gpu:2"))
}
