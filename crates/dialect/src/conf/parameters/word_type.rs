//! The values that a word can have.

use std::fmt;

use crate::hostlist;
use crate::time::parse_seconds;

/// See the module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WordType {
    /// The word has no value.
    Flag,
    /// The least and the largest value.
    Number(u64, u64),
    FlagOrNumber,
    /// Without a value, or with numbers that have `+` between them.
    FlagOrNumbers,
    Port,
    PortOrNone,
    PortRange,
    /// A time above 0, as for `--time`.
    Time,
    Choice(&'static [&'static str]),
    Text,
    AbsolutePath,
    Url,
    /// Host lists with `+` between them.
    Hosts,
    /// `dcmi`, or an absolute path.
    Sensor,
}

impl WordType {
    /// Any number of 32 bits.
    pub(super) const COUNT: Self = Self::Number(0, u32::MAX as u64);

    /// A word without `=` has the empty value.
    pub fn accepts(self, value: &str) -> bool {
        let port = |text: &str| text.parse::<u16>().ok().filter(|port| *port != 0);
        match self {
            Self::Flag => value.is_empty(),
            Self::Number(least, most) => value.parse().is_ok_and(|number: u64| (least..=most).contains(&number)),
            Self::FlagOrNumber => value.is_empty() || Self::COUNT.accepts(value),
            Self::FlagOrNumbers => value.is_empty() || value.split('+').all(|number| Self::COUNT.accepts(number)),
            Self::Port => port(value).is_some(),
            Self::PortOrNone => port(value).is_some() || value.eq_ignore_ascii_case("none"),
            Self::PortRange => {
                value.split_once('-').is_some_and(|(first, last)| port(first).is_some() && port(first) <= port(last))
            }
            Self::Time => parse_seconds(value).is_ok_and(|seconds| seconds > Some(0)),
            Self::Choice(choices) => choices.contains(&value),
            Self::Text => !value.is_empty(),
            Self::AbsolutePath => value.starts_with('/'),
            Self::Url => value.split_once("://").is_some_and(|(scheme, rest)| {
                ["http", "https"].iter().any(|known| known.eq_ignore_ascii_case(scheme)) && !rest.is_empty()
            }),
            Self::Hosts => value.split('+').all(|list| !list.is_empty() && hostlist::parse(list).is_ok()),
            Self::Sensor => value.eq_ignore_ascii_case("dcmi") || value.starts_with('/'),
        }
    }
}

/// It completes "the value is not …".
impl fmt::Display for WordType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Flag => f.write_str("a word without a value"),
            Self::COUNT | Self::Number(0, u64::MAX) => f.write_str("a number"),
            Self::Number(least, u64::MAX) => write!(f, "a number of at least {least}"),
            Self::Number(least, most) => write!(f, "a number from {least} to {most}"),
            Self::FlagOrNumber => f.write_str("a number, or a word without a value"),
            Self::FlagOrNumbers => f.write_str("numbers with + between them, or a word without a value"),
            Self::Port => f.write_str("a port from 1 to 65535"),
            Self::PortOrNone => f.write_str("a port from 1 to 65535, or none"),
            Self::PortRange => f.write_str("a range of ports, such as 12000-12999"),
            Self::Time => f.write_str("a time, such as 60 (minutes) or 6:00:00"),
            Self::Choice(choices) => write!(f, "one of {}", choices.join(", ")),
            Self::Text => f.write_str("a text of at least one character"),
            Self::AbsolutePath => f.write_str("an absolute path"),
            Self::Url => f.write_str("a URL with http:// or https://"),
            Self::Hosts => f.write_str("a host list, or several with + between them"),
            Self::Sensor => f.write_str("dcmi or an absolute path"),
        }
    }
}
