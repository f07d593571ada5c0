//! Slurm's small public formats, with their parsers and printers.
//!
//! Host lists, time limits, dates, memory sizes, TRES and GRES strings, job ids, states, error codes, `#SBATCH` lines,
//! file-name patterns, output formats and command-line options, exactly as in Slurm. All other crates use this one for
//! texts that users read or write.
//!
//! Everything here is a pure function: no files, no sockets, no environment, no clock. Dates need the current time and
//! a time zone as arguments, file-name patterns the job. External input is limited before it is expanded, and never
//! causes a panic. Errors contain the position in bytes and a message, which is Slurm's if Slurm has one.

/// The Slurm release with the same interface, as `--version` and `SLURM_VERSION` show it.
pub const SLURM_VERSION: &str = "26.05.0";

pub mod abbreviation;
pub mod address;
pub mod binding;
pub mod burst_buffer;
pub mod conf;
pub mod cpu_frequency;
pub mod cpus_per_node;
pub mod cron;
pub mod date;
pub mod dependency;
pub mod distribution;
pub mod errno;
pub mod exit_code;
pub mod extra;
pub mod format;
pub mod het;
pub mod hook_variables;
pub mod hostlist;
pub mod job_conditions;
pub mod jobid;
pub mod label;
mod loose;
pub mod mail;
pub mod memory;
pub mod mpi;
pub mod multi_prog;
pub mod options;
pub mod pattern;
pub mod pbs;
pub mod printable;
pub mod qos;
pub mod raw;
pub mod script;
pub mod shell;
pub mod signal;
pub mod sluid;
pub mod state;
pub mod step;
pub mod step_marker;
pub mod text;
pub mod time;
pub mod timing;
pub mod tres;
pub mod variables;
