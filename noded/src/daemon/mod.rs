//! The daemon as administrators know it: slurmd's flags, configuration, log, pid file and signals.

mod configuration;
mod device_tasks;
mod dynamic;
mod flags;
mod follower;
mod hardware_line;
mod joined;
mod late_host;
mod log;
mod pam;
mod protection;
mod remains;
mod restart;
mod run;
mod sackd;
mod slurm_steps;
mod slurms_defaults;
mod sockets;
mod trials;

pub(crate) use pam::main as pam;
pub(crate) use remains::main as remains;
pub(crate) use run::main;
pub(crate) use sackd::main as sackd;
