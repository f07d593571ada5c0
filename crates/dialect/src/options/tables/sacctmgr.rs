//! Options of sacctmgr.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SACCTMGR: Table = Table {
    command: "sacctmgr",
    options: &[
        Opt::short('s', "associations", No).about("", "list associations too"),
        Opt::long("autocomplete", Required)
            .about("text", "complete a word, for shells")
            .refused("`muster manuals` writes completions for shells"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::short('i', "immediate", No).about("", "make changes without asking"),
        Opt::long("json", Optional).about("version", "print JSON"),
        Opt::short('n', "noheader", No).about("", "no line of titles"),
        Opt::short('o', "oneliner", No).about("", "one line for each record").met("each record is one line"),
        Opt::short('p', "parsable", No).about("", "fields with a | after each"),
        Opt::short('P', "parsable2", No).about("", "fields with a | between them"),
        Opt::short('Q', "quiet", No).about("", "print only errors"),
        Opt::short('r', "readonly", No).about("", "change nothing"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('v', "verbose", No).about("", "print more"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("yaml", Optional).about("version", "print YAML"),
    ],
};
