//! Options of scontrol.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SCONTROL: Table = Table {
    command: "scontrol",
    options: &[
        Opt::short('a', "all", No).about("", "show hidden partitions too"),
        Opt::short('M', "clusters", Required).about("names", "send the request to these clusters"),
        Opt::short('d', "details", No).about("", "show more of each job"),
        Opt::long("federation", No).about("", "show the whole federation").met("there are no federations"),
        Opt::short('F', "future", No).about("", "show nodes in state FUTURE too"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::long("hide", No).about("", "leave out what is hidden from you"),
        Opt::long("json", Optional).about("version", "print JSON"),
        Opt::long("local", No).about("", "show this cluster alone").met("there are no federations"),
        Opt::short('o', "oneliner", No).about("", "one line for each record"),
        Opt::short('Q', "quiet", No).about("", "say less"),
        Opt::long("sibling", No).about("", "show the siblings of federated jobs").met("there are no federations"),
        Opt::short('u', "uid", Required).about("user", "act as this user; for root only"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("yaml", Optional).about("version", "print YAML"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
        Opt::long("usage", No).about("", "show the options in brief"),
    ],
};
