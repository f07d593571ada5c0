//! `muster inside COMMAND`: a private cluster on the nodes of a job of Slurm or Muster, the *outer job*.
//!
//! The *coordinator* runs COMMAND and a controller. With the outer `srun`, it runs a *starter* on each node. A starter
//! reports its share of the node, gets the cluster's files on standard input, and runs the node daemon until that input
//! ends. The cluster never uses a CPU or GPU of another job, admits no other user, and leaves nothing behind.

mod configuration;
mod coordinator;
mod environment;
mod folder;
mod guard;
mod lost_nodes;
mod memory;
mod messages;
mod options;
mod outer_job;
mod proxy;
mod queue;
mod start;
mod starter;
mod starters;
mod table;
mod warnings;

pub(super) use self::options::SUBCOMMANDS;
