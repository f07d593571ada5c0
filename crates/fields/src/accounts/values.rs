//! Values of settings that have a special meaning.

use muster_proto::durable::AdminLevel;

use crate::records::admin_level;

/// The value that removes a limit.
pub const NO_LIMIT: u64 = u64::MAX;
/// `-1` as a factor.
pub const NO_FACTOR: u64 = u64::MAX;
/// `-1` as `PreemptExemptTime`.
pub const NO_TIME: u32 = u32::MAX;
/// The preempt modes of a QOS, as the cluster keeps them.
pub const PREEMPT_MODES: [&str; 6] = ["cancel", "gang", "priority", "requeue", "suspend", "within"];

/// The name of a level, or its first letters. `None`: there is no such level.
pub fn parse_level(text: &str) -> Option<AdminLevel> {
    let levels = [AdminLevel::None, AdminLevel::Operator, AdminLevel::Administrator];
    let matches = |level: &AdminLevel| admin_level(*level).to_lowercase().starts_with(&text.to_lowercase());
    levels.into_iter().find(matches).filter(|_| !text.is_empty())
}
