//! Opens a folder of `muster dev` again, with its configuration, accounts and history.

use std::fs;
use std::path::Path;

use super::super::links::failure_at;
use super::daemons;
use super::folder::{Folder, link_commands, write};
use super::options::Options;
use super::processes::Processes;

/// This file has the options of the first start. It is written last, so a folder that has it is complete.
const RECORD: &str = "dev-options";

pub(super) fn has_cluster(folder: &Path) -> bool {
    folder.join(RECORD).is_file()
}

pub(super) fn record(options: &Options, folder: &Folder) -> Result<(), String> {
    write(&folder.path().join(RECORD), options.to_line().as_bytes())
}

/// Refuses options that differ from those of the first start, because they would have no effect.
pub(super) fn check(options: &Options, folder: &Folder) -> Result<(), String> {
    let path = folder.path().join(RECORD);
    let first = fs::read_to_string(&path).map_err(failure_at(&path))?;
    if !options.describes_cluster || first == options.to_line() {
        return Ok(());
    }
    Err(format!(
        "{} has a cluster with other options: {first}\nopen it with --dir alone and edit its slurm.conf, or name a new folder",
        folder.path().display()
    ))
}

/// Returns when all daemons listen, and each cluster has a leader. Nodes need not be idle: they may have been drained.
pub(super) async fn start(folder: &Folder, processes: &mut Processes) -> Result<(), String> {
    // The programs may have moved since the last start.
    let bin = folder.path().join("bin");
    let _may_be_missing = fs::remove_file(bin.join("muster"));
    link_commands(&bin)?;
    processes.start_munged().await?;
    for cluster in folder.clusters() {
        let config = daemons::read_config(&cluster)?;
        processes.turn_to(&cluster);
        daemons::start(&daemons::controllers(&config).collect::<Vec<_>>(), processes).await?;
        // Only a cluster with a leader answers, and the command waits for that.
        processes.progress.waits_for("a leader");
        processes.run_patiently(&["sinfo"]).await?;
        daemons::start(&daemons::nodes(&config).collect::<Vec<_>>(), processes).await?;
    }
    Ok(())
}
