//! Options of scancel.

use super::super::Takes::{No, Required};
use super::super::{Opt, Table};

pub const SCANCEL: Table = Table {
    command: "scancel",
    options: &[
        Opt::short('A', "account", Required).about("name", "only jobs of this account"),
        Opt::long("admin-comment", Required).about("text", "comment to leave on the jobs; for administrators only"),
        Opt::short('b', "batch", No).about("", "signal the batch script alone"),
        Opt::short('M', "clusters", Required).about("names", "send the request to these clusters"),
        Opt::long("ctld", No)
            .about("", "let the controller look for the jobs")
            .met("the controller always selects the jobs"),
        Opt::short('c', "cron", No).about("", "also jobs of scrontab, on a site with explicit_scancel"),
        Opt::short('f', "full", No).about("", "signal the batch script and all steps"),
        Opt::long("help", No).about("", "show this text"),
        Opt::short('H', "hurry", No).about("", "do not copy back from burst buffers"),
        Opt::short('i', "interactive", No).about("", "ask before each job"),
        Opt::short('n', "jobname", Required).alias_of("name"),
        Opt::short('n', "name", Required).about("name", "only jobs with this name"),
        Opt::long("me", No).about("", "your jobs alone"),
        Opt::short('w', "nodelist", Required).about("nodes", "only jobs on these nodes"),
        Opt::short('p', "partition", Required).about("name", "only jobs of this partition"),
        Opt::short('q', "qos", Required).about("name", "only jobs with this quality of service"),
        Opt::short('Q', "quiet", No).about("", "do not complain about jobs that are gone"),
        Opt::short('R', "reservation", Required).about("name", "only jobs of this reservation"),
        Opt::long("sibling", Required)
            .about("cluster", "remove a sibling of a federated job")
            .refused("there are no federations"),
        Opt::short('s', "signal", Required).about("signal", "send this signal instead of ending the job"),
        Opt::short('t', "state", Required).about("state", "only jobs in this state"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::short('u', "user", Required).about("user", "only jobs of this user"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("wckey", Required).about("key", "only jobs with this key"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
        Opt::long("cluster", Required).alias_of("clusters"),
    ],
};
