//! `TimeLimit=` of jobs and steps: `30`, `+30`, `-30`.

use muster_dialect::time::{TimeLimit, UNLIMITED_S};

/// In seconds.
#[derive(Clone, Copy)]
pub enum LimitChange {
    To(u32),
    More(u32),
    Less(u32),
}

impl LimitChange {
    /// `None`: the text is not valid.
    pub fn parse(value: &str) -> Option<Self> {
        let has_sign = |sign: char| value.starts_with(sign);
        let text = value.strip_prefix(['+', '-']).unwrap_or(value);
        let seconds = TimeLimit::parse_request(text).ok()?.to_field();
        match (has_sign('+'), has_sign('-')) {
            (false, false) => Some(Self::To(seconds)),
            (true, false) if seconds != UNLIMITED_S => Some(Self::More(seconds)),
            (false, true) if seconds != UNLIMITED_S => Some(Self::Less(seconds)),
            _ => None,
        }
    }

    pub fn applied_to(self, limit_s: u32) -> u32 {
        match self {
            Self::To(seconds) => seconds,
            _ if limit_s == UNLIMITED_S => limit_s,
            Self::More(seconds) => limit_s.saturating_add(seconds),
            Self::Less(seconds) => limit_s.saturating_sub(seconds),
        }
    }
}
