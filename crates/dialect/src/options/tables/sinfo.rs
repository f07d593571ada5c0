//! Options of sinfo.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SINFO: Table = Table {
    command: "sinfo",
    options: &[
        Opt::short('a', "all", No).about("", "show hidden partitions too"),
        Opt::short('M', "clusters", Required).about("names", "send the request to these clusters"),
        Opt::short('d', "dead", No).about("", "only nodes that do not respond"),
        Opt::short('e', "exact", No).about("", "do not put nodes together whose sizes differ"),
        Opt::long("federation", No).about("", "show the whole federation").met("there are no federations"),
        Opt::short('F', "future", No).about("", "show nodes in state FUTURE too"),
        Opt::short('o', "format", Required).about("format", "what to show, by letters"),
        Opt::short('O', "Format", Required).about("fields", "what to show, by names"),
        Opt::long("help", No).about("", "show this text"),
        Opt::long("hide", No).about("", "leave out what is hidden from you"),
        Opt::short('i', "iterate", Required).about("seconds", "show it again and again"),
        Opt::long("json", Optional).about("version", "print JSON"),
        Opt::short('R', "list-reasons", No).about("", "why nodes are down or drained"),
        Opt::long("local", No).about("", "show this cluster alone").met("there are no federations"),
        Opt::short('l', "long", No).about("", "show more"),
        Opt::long("noconvert", No).about("", "sizes as they are, without larger units").met("sizes are always plain"),
        Opt::short('N', "Node", No).about("", "a line for each node"),
        Opt::short('n', "nodes", Required).about("nodes", "only these nodes"),
        Opt::short('h', "noheader", No).about("", "no line of titles"),
        Opt::short('p', "partition", Required).about("names", "only these partitions"),
        Opt::short('T', "reservation", No).about("", "show reservations"),
        Opt::short('r', "responding", No).about("", "only nodes that respond"),
        Opt::short('S', "sort", Required).about("fields", "order of the lines"),
        Opt::short('t', "states", Required).about("states", "only nodes in these states"),
        Opt::short('s', "summarize", No).about("", "one line for each partition"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("yaml", Optional).about("version", "print YAML"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
        Opt::long("helpFormat", No).about("", "list the fields there are"),
        Opt::long("helpformat", No).about("", "list the fields there are"),
        Opt::long("helpstate", No).about("", "list the states there are"),
    ],
};
