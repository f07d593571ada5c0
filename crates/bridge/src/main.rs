//! `muster-bridge`: schedules pods of Kubernetes as external jobs
//! (docs/internals/extensions.md#external-jobs-and-pods).
//!
//! It keeps only a copy of pods and nodes from one round to the next, and never takes a failed read for an empty list.
//! `round` reads both systems through `muster` and `kubernetes`, which uses `mirror` and `workload`.
//! The other modules decide, and do no I/O.

mod action;
mod description;
#[cfg(test)]
mod fake_api;
mod gang;
mod kubernetes;
mod mirror;
mod muster;
mod nodes;
mod options;
mod pod;
mod quantity;
mod round;
mod submission;
mod workload;

use anyhow::Result;
use tokio::signal::unix::{SignalKind, signal};

use crate::kubernetes::Kubernetes;
use crate::muster::Muster;
use crate::options::Options;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let Some(options) = Options::parse()? else { return Ok(()) };
    // The first process of a container gets only the signals that it handles.
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        result = round_loop(&options) => result,
        _ = terminate.recv() => Ok(()),
    }
}

async fn round_loop(options: &Options) -> Result<()> {
    let (muster, kubernetes) = (Muster::new(options)?, Kubernetes::connect(&options.scheduler_name).await?);
    loop {
        if let Err(why) = round::run(options, &muster, &kubernetes).await {
            round::report("listing jobs and pods", &why);
        }
        tokio::time::sleep(options.interval).await;
    }
}
