//! The keys of `fence.conf`, for the parser, the man page and the reference.

use super::keys::{Key, Support};
use super::proof;
use super::value::Kind::{self, Bool, Choice, Count, Text};

/// Levels that one node may have.
pub const FENCE_LEVELS_MAX: u32 = 9;
/// Longest call of one agent, seconds.
const TIMEOUT_S_MAX: u64 = 600;
/// Longest of the other times, seconds: a week.
const TIME_S_MAX: u64 = 7 * 24 * 3_600;

/// A key, and what it means. Literal words stand between backticks.
pub type FenceKey = (Key, &'static str);

/// The two kinds of lines, each with a title.
pub const FENCE_KEYS: [(&str, &[FenceKey]); 2] = [("Settings of the cluster", &SETTINGS), ("Lines of agents", &AGENT)];

pub(super) const GLOBAL: &[Key] = &without_meanings(SETTINGS);
pub(super) const NODE: &[Key] = &without_meanings(AGENT);

#[rustfmt::skip]
const SETTINGS: [FenceKey; 10] = [
    key("FenceAuto", Bool, "yes", "Lost nodes with allocations are fenced automatically."),
    key("FenceDelay", Count(TIME_S_MAX), "0",
        "Seconds that a lost node has to return before it is fenced, in addition to `SlurmdTimeout`. Its jobs have been \
         given up by then, so a delay only saves the reboot."),
    key("MaxFences", Count(1_000_000), "3",
        "The storm guard: at most so many fences may start within `FenceWindow`. 0: never fence automatically. \
         Above 3, it is also the number of nodes or jobs with one symptom on which other automatic rules act."),
    key("FenceWindow", Count(TIME_S_MAX), "600", "Seconds over which `MaxFences` counts."),
    key("FenceRetry", Count(TIME_S_MAX), "60",
        "Seconds to wait after all levels have failed, or before a fence that was held back is tried again."),
    key("FenceRetryMax", Count(TIME_S_MAX), "3600", "After each round of failures the wait doubles, up to so many seconds."),
    key("AgentDir", Text, "/usr/sbin", "The directory of agents that are named without a path."),
    key("ProofOfDeath", Choice(&proof::NAMES), "",
        "Whether time proves that the jobs of a lost node have ended. `certain`: never. `witness` and `lease`: when its \
         lease has ended. `timeout`: after `SlurmdTimeout`, which is unsafe. The default is `witness` with six nodes or \
         more and a `SlurmdTimeout`, and otherwise `certain`. That holds with fence agents too, but with agents a \
         `WatchdogDevice` or too short a `LeaseSec` makes the default `certain`. Without this key, only \
         nodes with cgroups keep a lease."),
    key("LeaseSec", Count(TIME_S_MAX), "",
        "Seconds for which a node keeps its jobs without a renewal: at least four heartbeats. A heartbeat is 5 s, or a \
         sixth of `SlurmdTimeout` if that is less. `lease` needs this key. With `witness`, the default is \
         `SlurmdTimeout`, and at least 300."),
    key("WatchdogDevice", Text, "",
        "A hardware watchdog on each node, such as `/dev/watchdog`. It needs a `LeaseSec` of 60 or more."),
];

#[rustfmt::skip]
const AGENT: [FenceKey; 7] = [
    key("NodeName", Text, "", "A host list. The line defines an agent for these nodes."),
    key("Level", Count(FENCE_LEVELS_MAX as u64), "1",
        "1 to 9, tried in this order. If a node has several lines with the same level, all of them are used, and all must \
         confirm that the node is off. Use this for nodes with two power supplies."),
    key("Agent", Text, "", "A program in `AgentDir`, or an absolute path."),
    key("Parameters", Text, "",
        "`name=value`, separated by spaces. `%n` is the node's name. Only controllers and admin hosts get them. A password \
         belongs in `PasswordFile`."),
    key("PasswordFile", Text, "",
        "A file on each controller's host. Only SlurmUser may read it. Its first line is given to the agent as `password`."),
    key("Timeout", Count(TIMEOUT_S_MAX), "20", "Seconds that one call may take, at most 600."),
    key("Action", Choice(&["off", "reboot"]), "off", "`reboot` switches the node on again afterwards."),
];

const fn key(name: &'static str, kind: Kind, default: &'static str, meaning: &'static str) -> FenceKey {
    (Key { name, kind, default, support: Support::Acted }, meaning)
}

const fn without_meanings<const N: usize>(rows: [FenceKey; N]) -> [Key; N] {
    let (mut keys, mut at) = ([rows[0].0; N], 0);
    while at < N {
        keys[at] = rows[at].0;
        at += 1;
    }
    keys
}
