//! Options of swait.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SWAIT: Table = Table {
    command: "swait",
    options: &[
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::short('Q', "quiet", No).about("", "say less"),
        Opt::long("timeout", Required).about("seconds", "give up after this time, with exit code 1"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
    ],
};
