//! Options of sprio.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SPRIO: Table = Table {
    command: "sprio",
    options: &[
        Opt::short('M', "clusters", Required).about("name", "jobs of this cluster"),
        Opt::long("federation", No).about("", "show the whole federation").met("there are no federations"),
        Opt::short('o', "format", Required).about("format", "what to show, by letters"),
        Opt::long("help", No).about("", "show this text"),
        Opt::short('j', "jobs", Optional).about("ids", "only these jobs"),
        Opt::long("local", No).about("", "show this cluster alone").met("there are no federations"),
        Opt::short('l', "long", No).about("", "show more"),
        Opt::short('h', "noheader", No).about("", "no line of titles"),
        Opt::short('n', "norm", No).about("", "factors without their weights"),
        Opt::short('p', "partition", Required).about("names", "only jobs in these partitions"),
        Opt::long("sibling", No).about("", "show the siblings of federated jobs").met("there are no federations"),
        Opt::short('S', "sort", Required).about("fields", "order of the lines"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('u', "user", Required).about("users", "only jobs of these users"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::short('w', "weights", No).about("", "the weights of the factors, without jobs"),
        Opt::long("helpformat", No).about("", "list the fields there are"),
        Opt::long("sib", No).alias_of("sibling"),
    ],
};
