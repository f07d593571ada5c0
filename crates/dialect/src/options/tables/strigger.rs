//! Options of strigger.

use super::super::Takes::{No, Optional, Required};
use super::super::{Opt, Table};

pub const STRIGGER: Table = Table {
    command: "strigger",
    options: &[
        Opt::short('C', "backup_slurmctld_assumed_control", No)
            .about("", "another controller than the first becomes leader"),
        Opt::short('B', "backup_slurmctld_failure", No).about("", "another controller than the first fails"),
        Opt::short('c', "backup_slurmctld_resumed_operation", No).about("", "such a controller answers again"),
        Opt::long("burst_buffer", No)
            .about("", "a burst buffer fails")
            .refused("the job's reason and the log have the failure"),
        Opt::long("clear", No).about("", "remove triggers"),
        Opt::short('M', "clusters", Required).about("names", "send the request to these clusters"),
        Opt::short('d', "down", No).about("", "a node goes DOWN"),
        Opt::short('D', "drained", No).about("", "a node becomes drained"),
        Opt::long("draining", No).about("", "a node with jobs begins to drain"),
        Opt::short('F', "fail", No).about("", "a node is set to FAIL"),
        Opt::short('f', "fini", No).about("", "the job ends"),
        Opt::long("flags", Required).about("PERM", "keep the trigger after its event"),
        Opt::long("get", No).about("", "list triggers"),
        Opt::short('i', "id", Required).about("id", "only this trigger"),
        Opt::short('I', "idle", No).about("", "a node has been idle for the offset"),
        Opt::short('j', "jobid", Required).about("id", "events of this job or of its nodes"),
        Opt::short('n', "node", Optional).about("hosts", "events of these nodes, or of all"),
        Opt::short('N', "noheader", No).about("", "no titles"),
        Opt::short('o', "offset", Required).about("seconds", "run so long after the event; negative: before it"),
        Opt::short('h', "primary_database_failure", No)
            .about("", "the database fails")
            .met("there is no separate database"),
        Opt::short('H', "primary_database_resumed_operation", No)
            .about("", "the database answers again")
            .met("there is no separate database"),
        Opt::short('g', "primary_slurmdbd_failure", No)
            .about("", "slurmdbd fails")
            .met("there is no separate database"),
        Opt::short('G', "primary_slurmdbd_resumed_operation", No)
            .about("", "slurmdbd answers again")
            .met("there is no separate database"),
        Opt::short('e', "primary_slurmctld_acct_buffer_full", No)
            .about("", "the buffer for slurmdbd is full")
            .met("there is no separate database"),
        Opt::short('a', "primary_slurmctld_failure", No).about("", "the first controller fails"),
        Opt::short('b', "primary_slurmctld_resumed_control", No).about("", "the first controller becomes leader"),
        Opt::short('A', "primary_slurmctld_resumed_operation", No).about("", "the first controller answers again"),
        Opt::short('p', "program", Required).about("path", "the program to run, with arguments"),
        Opt::short('Q', "quiet", No).about("", "no error if there is nothing to clear"),
        Opt::short('r', "reconfig", No).about("", "the configuration or the state of a node changes"),
        Opt::short('R', "resume", No).about("", "a node returns to service"),
        Opt::long("set", No).about("", "add a trigger"),
        Opt::short('t', "time", No).about("", "the job reaches its time limit"),
        Opt::short('u', "up", No).about("", "a node is no longer DOWN"),
        Opt::long("user", Required).about("user", "only triggers of this user"),
        Opt::short('v', "verbose", No).about("", "say what is done"),
        Opt::short('V', "version", No).about("", "print the version"),
        Opt::long("cluster", Required).alias_of("clusters"),
        Opt::long("help", No).about("", "show this help"),
        Opt::long("usage", No).about("", "show a short help"),
        Opt::long("front_end", No).about("", "events of front end nodes").refused("Slurm 26.05 has removed it"),
    ],
};
