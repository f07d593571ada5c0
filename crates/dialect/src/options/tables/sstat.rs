//! Options of sstat.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SSTAT: Table = Table {
    command: "sstat",
    options: &[
        Opt::short('a', "allsteps", No).about("", "all steps of each job"),
        Opt::short('o', "format", Required).about("fields", "what to show"),
        Opt::short('o', "fields", Required).alias_of("format"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::short('e', "helpformat", No).about("", "list the fields"),
        Opt::short('j', "jobs", Required).about("ids", "these jobs or steps"),
        Opt::long("noconvert", No).about("", "sizes without units"),
        Opt::short('n', "noheader", No).about("", "no line of titles"),
        Opt::short('p', "parsable", No).about("", "a | after each field"),
        Opt::short('P', "parsable2", No).about("", "a | between fields"),
        Opt::short('i', "pidformat", No).about("", "show the processes on each node"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('v', "verbose", No).about("", "say more"),
        Opt::short('V', "version", No).about("", "show the version"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
    ],
};
