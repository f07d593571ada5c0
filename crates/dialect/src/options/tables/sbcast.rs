//! Options of sbcast.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SBCAST: Table = Table {
    command: "sbcast",
    options: &[
        Opt::short('C', "compress", Optional).about("library", "compress the file on its way"),
        Opt::long("exclude", Required).about("NONE|paths", "libraries under these directories are not copied"),
        Opt::short('f', "force", No).about("", "replace a file that exists"),
        Opt::short('j', "jobid", Required).about("id[.step]", "job whose nodes get the file"),
        Opt::short('Z', "no-allocation", No)
            .about("", "send without a job; for administrators only")
            .refused("nothing runs without a job"),
        Opt::short('w', "nodelist", Required).about("nodes", "nodes that get the file"),
        Opt::short('p', "preserve", No).about("", "keep times and mode of the file"),
        Opt::long("send-libs", Optional).about("yes|no", "copy the libraries of the program too"),
        Opt::short('s', "size", Required).about("bytes", "size of the pieces that are sent"),
        Opt::short('t', "timeout", Required).about("seconds", "how long messages may take"),
        Opt::short('F', "treewidth", Required).about("n", "how many nodes are sent to at a time"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::short('F', "fanout", Required).alias_of("treewidth"),
        Opt::long("help", No).about("", "show this text"),
        Opt::long("usage", No).about("", "show the options in brief"),
    ],
};
