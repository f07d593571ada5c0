//! Options of sacct.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const SACCT: Table = Table {
    command: "sacct",
    options: &[
        Opt::short('A', "accounts", Required).about("names", "only jobs of these accounts"),
        Opt::long("array", No).about("", "a line for each waiting task of an array"),
        Opt::short('L', "allclusters", No).about("", "jobs of all clusters").met("there is one cluster"),
        Opt::short('X', "allocations", No).about("", "jobs without their steps"),
        Opt::short('a', "allusers", No).about("", "jobs of all users"),
        Opt::short('x', "associations", Required).about("ids", "only jobs of these associations"),
        Opt::short('B', "batch-script", No).about("", "print the script of the job"),
        Opt::short('b', "brief", No).about("", "id, state and exit code"),
        Opt::short('M', "clusters", Required).about("names", "jobs of these clusters"),
        Opt::short('c', "completion", No)
            .about("", "from the job completion log")
            .refused("the history is the only record of jobs"),
        Opt::short('C', "constraints", Required).about("list", "only jobs with these constraints"),
        Opt::long("delimiter", Required).about("text", "what stands between fields"),
        Opt::short('D', "duplicates", No).about("", "each run of a job that was requeued"),
        Opt::short('E', "endtime", Required).about("time", "only jobs before this time"),
        Opt::long("env-vars", No).about("", "print the environment of the job"),
        Opt::long("expand-patterns", No).about("", "show file names with their patterns filled in"),
        Opt::long("federation", No).about("", "show the whole federation").met("there are no federations"),
        Opt::short('f', "file", Required)
            .about("file", "file of the completion log")
            .refused("the history is the only record of jobs"),
        Opt::short('F', "flags", Required).about("list", "only jobs with these flags"),
        Opt::short('o', "format", Required).about("fields", "what to show"),
        Opt::short('g', "gid", Required).alias_of("group"),
        Opt::short('g', "group", Required).about("groups", "only jobs of these groups"),
        Opt::short('h', "help", No).about("", "show this text"),
        Opt::short('e', "helpformat", No).about("", "list the fields there are"),
        Opt::short('j', "jobs", Required).about("ids", "only these jobs"),
        Opt::long("json", Optional).about("version", "print JSON"),
        Opt::long("local", No).about("", "show this cluster alone").met("there are no federations"),
        Opt::short('l', "long", No).about("", "show most fields"),
        Opt::long("name", Required).about("names", "only jobs with these names"),
        Opt::short('i', "nnodes", Required).about("min[-max]", "only jobs with so many nodes"),
        Opt::short('I', "ncpus", Required).about("min[-max]", "only jobs with so many CPUs"),
        Opt::long("noconvert", No).about("", "sizes as they are, without larger units"),
        Opt::short('N', "nodelist", Required).about("nodes", "only jobs on these nodes"),
        Opt::short('n', "noheader", No).about("", "no line of titles"),
        Opt::short('p', "parsable", No).about("", "fields with a | after each"),
        Opt::short('P', "parsable2", No).about("", "fields with a | between them"),
        Opt::short('r', "partition", Required).about("names", "only jobs of these partitions"),
        Opt::short('q', "qos", Required).about("names", "only jobs with these qualities of service"),
        Opt::short('R', "reason", Required).about("list", "only jobs with these reasons"),
        Opt::short('S', "starttime", Required).about("time", "only jobs after this time"),
        Opt::short('s', "state", Required).about("states", "only jobs that were in these states"),
        Opt::short('K', "timelimit-max", Required).about("limit", "only jobs with at most this time limit"),
        Opt::short('k', "timelimit-min", Required).about("limit", "only jobs with this time limit, or from it on"),
        Opt::short('T', "truncate", No).about("", "times cut to what was asked for"),
        Opt::short('u', "uid", Required).alias_of("user"),
        Opt::short('u', "user", Required).about("users", "only jobs of these users"),
        Opt::long("units", Required).about("KMGTP", "sizes in this unit"),
        Opt::long("usage", No).about("", "show the options in brief"),
        Opt::long("use-local-uid", No)
            .about("", "names of users from this host")
            .met("names of users are always those of this host"),
        Opt::short('v', "verbose", No).about("", "say more; may be given again"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::short('W', "wckeys", Required).about("keys", "only jobs with these keys"),
        Opt::long("whole-hetjob", Optional).about("yes|no", "all components of heterogeneous jobs"),
        Opt::long("yaml", Optional).about("version", "print YAML"),
        Opt::long("autocomplete", Required)
            .about("word", "completions for a shell")
            .refused("`muster manuals` writes completions for shells"),
        Opt::long("cluster", Required).alias_of("clusters"),
        Opt::long("fields", Required).alias_of("format"),
        Opt::long("helpreason", No).about("", "list the reasons there are"),
        Opt::long("helpstate", No).about("", "list the states there are"),
    ],
};
