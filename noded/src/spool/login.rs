//! Finds the job that a user may log in to: from the spool and the supervisors, so no daemon has to answer.

use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use futures::future::join_all;
use muster_dialect::hostlist;
use muster_dialect::step::StepId;
use muster_model::agent::StepKey;
use muster_proto::wire::AttemptFacts;
use thiserror::Error;

use super::{exit_record, paths, step_directory, step_socket};
use crate::namespace::share_with_login;

/// Why a user may not log in.
#[derive(Debug, Error)]
pub enum LoginRefused {
    /// No extern step of the user lives here.
    #[error("you have no active jobs on this node")]
    NoJob,
    /// None of the user's jobs takes the login. This is what the first one said.
    #[error("your job on this node cannot take the login: {0}")]
    NotAdopted(std::io::Error),
    /// The job has private directories, and they cannot be mounted.
    #[error("the login cannot get the directories of your job: {0:#}")]
    NoDirectories(anyhow::Error),
}

/// A job on this node whose extern step has not ended.
pub struct LoginJob {
    spool: PathBuf,
    extern_step: StepKey,
    facts: AttemptFacts,
}

impl LoginJob {
    /// The jobs of a user, the newest first. A spool that cannot be read has none.
    #[must_use]
    pub fn all_of_user(spool: &Path, uid: u32) -> Vec<Self> {
        let mut jobs = Vec::new();
        for step in step_directory::list(spool).into_iter().flatten().filter(|step| step.step == StepId::EXTERN.0) {
            let dir = paths::step(spool, step);
            let Some(launch) = step_directory::launch(&dir) else { continue };
            if launch.user() == Some(uid) && exit_record::read(&dir).is_none() {
                let facts = launch.facts().cloned().unwrap_or_default();
                jobs.push(Self { spool: spool.to_owned(), extern_step: step, facts });
            }
        }
        jobs.sort_by_cached_key(|job| Reverse(job.launched_at()));
        jobs
    }

    /// The names of all nodes of the job.
    #[must_use]
    pub fn nodes(&self) -> Vec<String> {
        hostlist::parse(&self.facts.nodes).unwrap_or_default()
    }

    /// The job's memory on this node; 0: it is not counted.
    #[must_use]
    pub fn memory_mib(&self) -> u64 {
        self.facts.node_mem_mib
    }

    /// The processes of all its steps on this node, as far as their supervisors answer.
    pub async fn pids(&self) -> Vec<u32> {
        let steps = step_directory::list(&self.spool).into_iter().flatten();
        let own = steps.filter(|step| step.attempt == self.extern_step.attempt);
        let dirs: Vec<PathBuf> = own.map(|step| paths::step(&self.spool, step)).collect();
        let answers = join_all(dirs.iter().map(|dir| step_socket::list_pids(dir))).await;
        answers.into_iter().flatten().flatten().map(|process| process.pid).collect()
    }

    /// Gives the process `pid` the job's private directories. Returns false if the job has some, and the login has no namespace
    /// into which they could be mounted.
    ///
    /// # Errors
    /// The job has ended, or they cannot be mounted.
    pub fn share_directories(&self, pid: u32) -> Result<bool, LoginRefused> {
        let dir = self.directory();
        let handle = step_directory::launch(&dir).ok_or(LoginRefused::NoJob)?.namespace;
        if handle.is_empty() {
            return Ok(true);
        }
        let guard = step_directory::session(&dir).map_err(LoginRefused::NotAdopted)?.ok_or(LoginRefused::NoJob)?;
        share_with_login(&handle, guard, pid).map_err(LoginRefused::NoDirectories)
    }

    fn directory(&self) -> PathBuf {
        paths::step(&self.spool, self.extern_step)
    }

    fn launched_at(&self) -> Option<SystemTime> {
        fs::metadata(self.directory().join(paths::LAUNCH)).and_then(|it| it.modified()).ok()
    }
}

/// Makes the process `pid` a part of the first of these jobs that takes it, and returns that job. Without `pid`, checks only that
/// one would.
///
/// # Errors
/// See [`LoginRefused`].
pub async fn admit_login<'a>(jobs: &[&'a LoginJob], pid: Option<u32>) -> Result<&'a LoginJob, LoginRefused> {
    let mut refused = None;
    for job in jobs.iter().copied() {
        match step_socket::adopt(&job.directory(), pid).await {
            Ok(()) => return Ok(job),
            Err(why) => refused = refused.or(Some(why)),
        }
    }
    Err(refused.map_or(LoginRefused::NoJob, LoginRefused::NotAdopted))
}
