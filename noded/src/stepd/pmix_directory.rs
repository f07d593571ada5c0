//! The directory for the files of PMIx, under the two paths that it has in Slurm.
//!
//! Everybody can write in `TmpFS`, and the name is predictable. So a child with the user's rights creates and removes
//! the directory, and nothing that exists already is used.

use std::fs::{self, DirBuilder};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use muster_model::agent::{AttemptKey, StepKey};
use tracing::warn;

use super::mpi::{read_to_end, settings};
use super::task::child::{TaskContext, fork_child};
use super::task::opening::close_others;
use crate::spool::{paths, pmix_link};
use crate::step_protocol::messages::Launch;

/// Takes the place of a `TmpFS` in which the user cannot write.
const FALLBACK_BASE: &str = "/tmp";

/// Returns the path in `TmpFS`. PMIx uses only that one, because many containers do not see the spool.
pub(super) async fn create(launch: &Launch, context: &TaskContext<'_>) -> io::Result<PathBuf> {
    let step = step_name(launch);
    let name = format!("spmix_appdir_{}_{step}", context.plan.user.uid);
    let directory = create_directory(context, Path::new(base(launch, context)), &name).await?;
    context.mpi.directory.replace(Some(directory.clone()));
    let link = Path::new(&launch.spool).join(format!("pmix.{step}"));
    // Two components of a step can share a node, and MPI itself needs no link.
    if let Err(e) = pmix_link::create(&step_directory(launch), &link, &directory) {
        warn!("cannot create {}: {e}", link.display());
    }
    Ok(directory)
}

pub(super) async fn remove(launch: &Launch, context: &TaskContext<'_>) -> io::Result<()> {
    let Some(directory) = context.mpi.directory.take() else { return Ok(()) };
    let unlinked = pmix_link::remove(&step_directory(launch));
    as_user(context, || fs::remove_dir_all(directory)).await?;
    unlinked
}

/// Returns `JOB.STEP` with the numbers that tasks find in `SLURM_JOB_ID` and `SLURM_STEP_ID`.
fn step_name(launch: &Launch) -> String {
    let job_id = match launch.facts() {
        Some(facts) if facts.het_job_id != 0 => facts.het_job_id,
        _ => launch.job_id(),
    };
    format!("{job_id}.{}", launch.step.cast_signed())
}

fn step_directory(launch: &Launch) -> PathBuf {
    let attempt = AttemptKey { sluid: launch.sluid, attempt: launch.attempt };
    paths::step(Path::new(&launch.spool), StepKey { attempt, step: launch.step })
}

fn base<'a>(launch: &'a Launch, context: &TaskContext<'a>) -> &'a str {
    let of_user = context.plan.environment.get("SLURM_PMIX_TMPDIR");
    let of_pmix = settings(launch).map(|settings| &settings.directory);
    let of_site = launch.confinement.as_ref().map(|confinement| &confinement.tmp_fs);
    let absolute = of_user.into_iter().chain(of_pmix).chain(of_site).find(|path| path.starts_with('/'));
    absolute.map_or(FALLBACK_BASE, String::as_str)
}

/// Another user may have taken `name`, or another node that shares `base`. The directory then gets a random suffix.
async fn create_directory(context: &TaskContext<'_>, base: &Path, name: &str) -> io::Result<PathBuf> {
    let unique = format!("{name}-{:016x}", rand::random::<u64>());
    let mut failure = String::new();
    for path in [base.join(name), base.join(&unique), Path::new(FALLBACK_BASE).join(&unique)] {
        match as_user(context, || DirBuilder::new().mode(0o700).create(&path)).await {
            Ok(()) => return Ok(path),
            Err(e) => failure = format!("cannot create {}: {e}", path.display()),
        }
    }
    Err(io::Error::other(failure))
}

/// Runs `work` in a child that has the user's rights and the job's mounts. The child reports `errno` as one byte.
async fn as_user(context: &TaskContext<'_>, work: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    let (reported, mut report) = io::pipe()?;
    let run = || {
        crate::namespace::enter(context.enclosure.namespace)?;
        context.plan.user.take_identity()?;
        work()
    };
    fork_child(true, move || {
        close_others([report.as_fd()]);
        let errno = match run() {
            Ok(()) => 0,
            Err(e) => e.raw_os_error().unwrap_or(nix::libc::EIO),
        };
        i32::from(report.write_all(&[errno as u8]).is_err())
    })?;
    match read_to_end(reported, 1).await?[..] {
        [0] => Ok(()),
        [errno] => Err(io::Error::from_raw_os_error(errno.into())),
        _ => Err(io::ErrorKind::Interrupted.into()),
    }
}
