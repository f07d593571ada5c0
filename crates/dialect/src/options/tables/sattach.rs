//! Options of sattach.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SATTACH: Table = Table {
    command: "sattach",
    options: &[
        Opt::long("error-filter", Required).about("task", "show the standard error of this task only"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::long("input-filter", Required).about("task", "send standard input to this task only"),
        Opt::short('l', "label", No).about("", "put the number of the task before each line"),
        Opt::long("layout", No).about("", "show where the tasks are, and do not attach"),
        Opt::long("output-filter", Required).about("task", "show the standard output of this task only"),
        Opt::long("pty", No).about("", "attach to the terminal of the first task"),
        Opt::short('Q', "quiet", No).about("", "say less"),
        Opt::short('u', "usage", No).about("", "show the options in brief"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::long("debugger-test", No).about("", "act as under a debugger").refused("debuggers attach to srun instead"),
    ],
};
