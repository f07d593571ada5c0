//! Options of sdiag.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SDIAG: Table = Table {
    command: "sdiag",
    options: &[
        Opt::short('a', "all", No).about("", "show everything; so it does without").met("everything is always shown"),
        Opt::short('M', "cluster", Required).about("name", "send the request to this cluster"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::long("json", Optional).about("version", "print JSON"),
        Opt::long("no-trunc", No).about("", "do not cut names").met("names are never cut"),
        Opt::short('r', "reset", No).about("", "set the counters to zero; for administrators only"),
        Opt::short('i', "sort-by-id", No).about("", "requests by their number"),
        Opt::short('t', "sort-by-time", No).about("", "requests by their whole time"),
        Opt::short('T', "sort-by-time2", No).about("", "requests by their average time"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("yaml", Optional).about("version", "print YAML"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
    ],
};
