//! `TimeLimit=` of jobs and steps: `30`, `+30`, `-30`, and the same as `TimeLimit+=30`.

use muster_dialect::time::{TimeLimit, UNLIMITED_S};

use super::Pair;

/// Slurm's text for a value that is not valid.
pub(super) const INVALID: &str = "scontrol: error: Invalid TimeLimit value";

/// In seconds.
#[derive(Clone, Copy)]
pub(super) enum LimitChange {
    To(u32),
    More(u32),
    Less(u32),
}

impl LimitChange {
    pub(super) fn of(pair: &Pair) -> Option<Self> {
        let key = pair.word.split('=').next()?;
        let has_sign = |sign: char| key.ends_with(sign) || pair.value.starts_with(sign);
        let text = pair.value.strip_prefix(['+', '-']).unwrap_or(&pair.value);
        let seconds = TimeLimit::parse_request(text).ok()?.to_field();
        match (has_sign('+'), has_sign('-')) {
            (false, false) => Some(Self::To(seconds)),
            (true, false) if seconds != UNLIMITED_S => Some(Self::More(seconds)),
            (false, true) if seconds != UNLIMITED_S => Some(Self::Less(seconds)),
            _ => None,
        }
    }

    pub(super) fn applied_to(self, limit_s: u32) -> u32 {
        match self {
            Self::To(seconds) => seconds,
            _ if limit_s == UNLIMITED_S => limit_s,
            Self::More(seconds) => limit_s.saturating_add(seconds),
            Self::Less(seconds) => limit_s.saturating_sub(seconds),
        }
    }
}
