//! Options of scrontab.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SCRONTAB: Table = Table {
    command: "scrontab",
    options: &[
        Opt::short('e', "", No).alias_of("e"),
        Opt::short('l', "", No).alias_of("l"),
        Opt::short('r', "", No).alias_of("r"),
        Opt::short('u', "", Required).alias_of("u"),
    ],
};
