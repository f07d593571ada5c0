//! Makes the check of `scontrol reconfigure` for the files that a controller sends from its own host.

use std::time::Duration;

use muster_channel::outside::{Lane, private_paths};
use muster_dialect::conf::survey::added_obstacles;
use muster_proto::durable::ConfigFiles;

static MODES: Lane = Lane::new("slurm.conf", 4);
/// A file system that takes longer for the modes of the files hangs.
const READ_MAX: Duration = Duration::from_secs(10);

/// Fails if `files` would publish a private file, or add a setting that does not act as in Slurm.
pub(crate) async fn check_additions(files: &ConfigFiles, in_force: &ConfigFiles) -> Result<(), String> {
    let (target, files, in_force) = (files.root().to_owned(), files.texts(), in_force.texts());
    let find = move || added_obstacles(&files, &private_paths(&files), &in_force);
    let obstacles = MODES.call(target, READ_MAX, find).await.map_err(|why| why.to_string())?;
    if obstacles.is_empty() {
        return Ok(());
    }
    Err(format!("{} (\"muster config apply --force\" accepts that)", obstacles.join("; ")))
}
