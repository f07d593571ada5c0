//! Options of sgather.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SGATHER: Table = Table {
    command: "sgather",
    options: &[
        Opt::short('C', "compress", No).about("", "compress the files on their way"),
        Opt::short('F', "fanout", Required).about("n", "copy from so many nodes at a time, at most 8"),
        Opt::short('f', "force", No).about("", "skip the nodes that lack the source"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::short('k', "keep", No).about("", "leave the source on the nodes; by default it is removed"),
        Opt::short('p', "preserve", No).about("", "keep the modes and the times of modification"),
        Opt::short('r', "recursive", No).about("", "the source may be a directory"),
        Opt::short('t', "timeout", Required)
            .about("seconds", "how long messages may take")
            .met("srun repeats a request until it has the answer"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('v', "verbose", No).about("", "name each copy"),
        Opt::short('V', "version", No).about("", "print the version"),
    ],
};
