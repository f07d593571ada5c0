//! Options of sreport.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SREPORT: Table = Table {
    command: "sreport",
    options: &[
        Opt::short('a', "all_clusters", No).about("", "all clusters"),
        Opt::short('M', "cluster", Required).about("names", "usage of these clusters"),
        Opt::long("federation", No).about("", "show the whole federation").met("there are no federations"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::long("local", No).about("", "show this cluster alone").met("there are no federations"),
        Opt::short('n', "noheader", No).about("", "no lines of titles"),
        Opt::short('p', "parsable", No).about("", "fields with a | after each"),
        Opt::short('P', "parsable2", No).about("", "fields with a | between them"),
        Opt::short('Q', "quiet", No).about("", "print only errors").met("only errors are printed beside the report"),
        Opt::short('t', "time", Required).about("unit", "Seconds, Minutes, Hours, Percent, SecPer, MinPer or HourPer"),
        Opt::short('T', "tres", Required).about("names", "usage of these resources, or ALL"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
        Opt::long("immediate", No).about("", "change without asking").met("reports change nothing"),
        Opt::long("sort", No).about("", "order of the lines").refused("Slurm does not document it"),
        Opt::long("usage", No).about("", "show the options in brief"),
    ],
};
