//! The option that each variable of scancel, sbcast and sgather sets (ENVIRONMENT in the commands' manuals).

/// How the variable's value is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// As the option's value; an empty one is as if it were not set.
    Value,
    /// As the option's value, also if it is empty: without it, the command would select more.
    Condition,
    /// On or off.
    Flag,
    /// As the option's value, or the bare option.
    OptionalValue,
}

use Form::{Condition, Flag, OptionalValue, Value};

type Row = (&'static str, &'static str, Form);

/// Rows of a command: variable, option, form. In an order in which a later one wins over an earlier one.
pub(super) fn of(command: &str) -> &'static [Row] {
    match command {
        "scancel" => SCANCEL,
        "sbcast" => SBCAST,
        "sgather" => SGATHER,
        _ => &[],
    }
}

const SCANCEL: &[Row] = &[
    ("SLURM_CLUSTERS", "clusters", Condition),
    ("SCANCEL_ACCOUNT", "account", Condition),
    ("SCANCEL_BATCH", "batch", Flag),
    ("SCANCEL_CRON", "cron", Flag),
    ("SCANCEL_CTLD", "ctld", Flag),
    ("SCANCEL_FULL", "full", Flag),
    ("SCANCEL_HURRY", "hurry", Flag),
    ("SCANCEL_INTERACTIVE", "interactive", Flag),
    ("SCANCEL_NAME", "name", Condition),
    ("SCANCEL_PARTITION", "partition", Condition),
    ("SCANCEL_QOS", "qos", Condition),
    ("SCANCEL_STATE", "state", Condition),
    ("SCANCEL_USER", "user", Condition),
    ("SCANCEL_VERBOSE", "verbose", OptionalValue),
    ("SCANCEL_WCKEY", "wckey", Condition),
];

const SBCAST: &[Row] = &[
    ("SBCAST_COMPRESS", "compress", OptionalValue),
    ("SBCAST_EXCLUDE", "exclude", Value),
    ("SBCAST_FANOUT", "fanout", Value),
    ("SBCAST_FORCE", "force", Flag),
    ("SBCAST_PRESERVE", "preserve", Flag),
    ("SBCAST_SEND_LIBS", "send-libs", OptionalValue),
    ("SBCAST_SIZE", "size", Value),
    ("SBCAST_TIMEOUT", "timeout", Value),
];

const SGATHER: &[Row] = &[
    ("SGATHER_COMPRESS", "compress", Flag),
    ("SGATHER_FANOUT", "fanout", Value),
    ("SGATHER_FORCE", "force", Flag),
    ("SGATHER_KEEP", "keep", Flag),
    ("SGATHER_PRESERVE", "preserve", Flag),
    ("SGATHER_RECURSIVE", "recursive", Flag),
];
