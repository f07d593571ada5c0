//! `muster-migrate`: converts a store or a snapshot of format 1 to format 2, and lifts a store to the oldest feature
//! level that this release runs.
//!
//! It is a program of its own, so that the daemons carry no old messages. It reads no clock: each controller converts
//! its own store, and all of them must get the same rows.

mod blobs;
mod command;
mod jobs;
mod rows;
mod steps;

/// The messages of format 1.
mod old {
    #![allow(clippy::all, unreachable_pub)]
    include!(concat!(env!("OUT_DIR"), "/muster.format1.rs"));
}

use std::process::ExitCode;

fn main() -> ExitCode {
    match command::run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("muster-migrate: error: {why:#}");
            ExitCode::FAILURE
        }
    }
}
