//! Options of sshare.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SSHARE: Table = Table {
    command: "sshare",
    options: &[
        Opt::short('A', "accounts", Required).about("names", "only these accounts"),
        Opt::short('a', "all", No).about("", "all users, not only you"),
        Opt::short('M', "clusters", Required).about("names", "shares of these clusters"),
        Opt::short('o', "format", Required).about("fields", "what to show, by names"),
        Opt::long("help", No).about("", "show this text"),
        Opt::short('l', "long", No).about("", "show more"),
        Opt::long("json", Optional).about("version", "print JSON"),
        Opt::short('n', "noheader", No).about("", "no line of titles"),
        Opt::short('p', "parsable", No).about("", "fields with a | after each"),
        Opt::short('P', "parsable2", No).about("", "fields with a | between them"),
        Opt::short('m', "partition", No).about("", "show the partitions of associations"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('u', "users", Required).about("names", "only these users"),
        Opt::short('U', "Users", No).about("", "users without the accounts above them"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("yaml", Optional).about("version", "print YAML"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
        Opt::short('e', "helpformat", No).about("", "list the fields there are"),
    ],
};
