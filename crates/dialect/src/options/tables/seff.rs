//! Options of seff.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SEFF: Table = Table {
    command: "seff",
    options: &[
        Opt::short('M', "clusters", Required).about("names", "look for the job in these clusters"),
        Opt::short('d', "debug", No).about("", "show the raw record").met("sacct shows the record"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('v', "version", No).about("", "print the version"),
    ],
};
