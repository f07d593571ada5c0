//! Finds the job that a user may log in to: from the spool and the supervisors, so no daemon has to answer.

use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};

use muster_dialect::step::StepId;
use thiserror::Error;

use super::{exit_record, paths, step_directory, step_socket};
use crate::namespace::share_with_login;

/// Why a user may not log in.
#[derive(Debug, Error)]
pub enum LoginRefused {
    /// No extern step of the user lives here.
    #[error("you have no active jobs on this node")]
    NoJob,
    /// None of the user's jobs takes the login. This is what the newest one said.
    #[error("your job on this node cannot take the login: {0}")]
    NotAdopted(std::io::Error),
    /// The job has private directories, and they cannot be mounted.
    #[error("the login cannot get the directories of your job: {0:#}")]
    NoDirectories(anyhow::Error),
}

/// Makes the process `pid` a part of the user's newest job on this node. Without `pid`, checks only that there is one.
/// Returns false if the job has private directories, and the login has no namespace into which they could be mounted.
///
/// # Errors
/// See [`LoginRefused`]. A spool that cannot be read has no jobs.
pub async fn admit_login(spool: &Path, uid: u32, pid: Option<u32>) -> Result<bool, LoginRefused> {
    let mut refused = None;
    for dir in extern_steps(spool, uid) {
        match step_socket::adopt(&dir, pid).await {
            Ok(()) => return pid.map_or(Ok(true), |pid| share_directories(&dir, pid)),
            Err(why) => refused = refused.or(Some(why)),
        }
    }
    Err(refused.map_or(LoginRefused::NoJob, LoginRefused::NotAdopted))
}

fn share_directories(extern_step: &Path, pid: u32) -> Result<bool, LoginRefused> {
    let handle = step_directory::launch(extern_step).ok_or(LoginRefused::NoJob)?.namespace;
    if handle.is_empty() {
        return Ok(true);
    }
    let guard = step_directory::session(extern_step).map_err(LoginRefused::NotAdopted)?.ok_or(LoginRefused::NoJob)?;
    share_with_login(&handle, guard, pid).map_err(LoginRefused::NoDirectories)
}

/// The directories of the user's extern steps that have not ended, the newest first.
fn extern_steps(spool: &Path, uid: u32) -> Vec<PathBuf> {
    let steps = step_directory::list(spool).into_iter().flatten().filter(|step| step.step == StepId::EXTERN.0);
    let is_own = |dir: &PathBuf| step_directory::launch(dir).and_then(|launch| launch.user()) == Some(uid);
    let live = steps.map(|step| paths::step(spool, step)).filter(|dir| exit_record::read(dir).is_none());
    let mut dirs: Vec<PathBuf> = live.filter(is_own).collect();
    dirs.sort_by_cached_key(|dir| Reverse(fs::metadata(dir.join(paths::LAUNCH)).and_then(|it| it.modified()).ok()));
    dirs
}
