//! `libdrmaa.so.1`: DRMAA 1.0 (OGF GFD.133) and its C binding, for programs such as Galaxy.
//!
//! It runs sbatch, squeue, sacct, scancel and scontrol from `PATH`. So it knows nothing of the cluster's protocol, and
//! the filters and plug-ins of the site see its jobs like any other. It is loaded into the programs of users, so of
//! the other crates it uses only the pure functions of `dialect`.

mod categories;
mod commands;
mod error;
mod exports;
mod job;
mod job_id;
mod native;
mod session;
mod template;
