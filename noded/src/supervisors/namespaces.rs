//! When the namespaces of jobs are made and removed: after the prolog, before the epilog, and when the daemon starts.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Error, Result, bail};
use muster_channel::outside::Lane;
use muster_dialect::conf::{JobContainer, NamespaceScript};
use muster_model::agent::AttemptKey;
use muster_proto::wire::PrepareAttempt;
use tracing::warn;

use super::context::Context;
use crate::hooks::{Hook, HookContext};
use crate::host::shortage;
use crate::namespace::{JobDirectory, remove_unlinked};

/// To remove the files of a job can take long even when all is well.
static BASE_PATH: Lane = Lane::new("BasePath", 64).hangs_after(Duration::from_secs(30));

pub(super) struct JobNamespace<'a> {
    pub(super) context: &'a Context,
    pub(super) site: &'a HookContext<'a>,
    pub(super) attempt: AttemptKey,
    pub(super) prepare: &'a PrepareAttempt,
}

impl JobNamespace<'_> {
    /// An error counts as one of the prolog.
    pub(super) async fn create(&self) -> Result<(), String> {
        // A prolog that was interrupted runs again.
        remove(self.context, self.attempt).await;
        let Err(why) = self.try_create().await else { return Ok(()) };
        remove(self.context, self.attempt).await;
        Err(format!("Job namespace: {why:#}")).inspect_err(|reason| warn!("{reason}"))
    }

    pub(super) async fn end(&self) {
        if let Some(Ok(conf)) = &self.site.hooks.job_container
            && self.is_made().await
            && let Err(why) = self.run(conf.clone_epilog.as_ref(), Hook::Epilog).await
        {
            warn!("{why:#}");
        }
        remove(self.context, self.attempt).await;
    }

    async fn try_create(&self) -> Result<()> {
        let (Some(conf), Some(facts), Some(job)) =
            (&self.site.hooks.job_container, &self.prepare.facts, &self.prepare.spec)
        else {
            return Ok(());
        };
        let conf = conf.clone().map_err(Error::msg)?;
        for path in [self.context.spool.clone(), self.site.slurm_conf.into()] {
            let copy = conf.clone();
            // May wait: `in_base_path` runs it in its lane.
            in_base_path(self.attempt, move || check_visible(&copy, &path)).await??;
        }
        let (job_id, uid, node) = (facts.job_id, job.identity.uid, self.site.node_name.to_owned());
        let _no_sweep = self.context.namespace_sweep.read().await;
        let (directory, copy) = (self.directory(), conf.clone());
        in_base_path(self.attempt, move || directory.create(&copy, job_id, &node)).await??;
        self.run(conf.init_script.as_ref(), Hook::Prolog).await?;
        let (directory, copy) = (self.directory(), conf.clone());
        in_base_path(self.attempt, move || directory.mount(&copy, uid)).await??;
        self.run(conf.clone_script.as_ref(), Hook::Prolog).await
    }

    async fn run(&self, script: Option<&NamespaceScript>, like: Hook) -> Result<()> {
        let (Some(script), directory) = (script, self.directory()) else { return Ok(()) };
        let mut variables = vec![("SLURM_JOB_MOUNTPOINT_SRC", directory.path()?.to_string_lossy().into_owned())];
        variables.extend(self.is_made().await.then(|| ("SLURM_NS", directory.handle())));
        self.site.run_for_namespace(script, like, self.prepare, variables).await.map_err(Error::msg)
    }

    async fn is_made(&self) -> bool {
        let directory = self.directory();
        in_base_path(self.attempt, move || !directory.is_stale()).await.unwrap_or(false)
    }

    fn directory(&self) -> JobDirectory {
        JobDirectory::of(&self.context.spool, self.attempt)
    }
}

/// Removes the namespace and its files, if the attempt has any.
pub(super) async fn remove(context: &Context, attempt: AttemptKey) {
    let directory = JobDirectory::of(&context.spool, attempt);
    // May wait: it runs on the spool's thread.
    if directory.exists() {
        let _no_sweep = context.namespace_sweep.read().await;
        let _ = in_base_path(attempt, move || directory.remove()).await;
    }
}

/// Removes what a reboot or a crash has left.
pub(super) async fn sweep(context: Arc<Context>) {
    let (spool, settings) = (context.spool.clone(), context.settings());
    if settings.hooks.job_container.is_none() && JobDirectory::all(&spool).next().is_none() {
        return;
    }
    let _alone = context.namespace_sweep.write().await;
    let swept = shortage::call(&BASE_PATH, "the directory of all jobs", Duration::MAX, move || {
        JobDirectory::all(&spool).filter(JobDirectory::is_stale).for_each(|directory| directory.remove());
        if let Some(Ok(conf)) = &settings.hooks.job_container {
            remove_unlinked(Path::new(&conf.base_path), &settings.node_name);
        }
    });
    let _ = swept.await;
}

/// Has no deadline: the job cannot go on without the result, and a late change would meet the next one.
async fn in_base_path<T: Send + 'static>(
    attempt: AttemptKey,
    work: impl FnOnce() -> T + Clone + Send + 'static,
) -> io::Result<T> {
    shortage::call(&BASE_PATH, &format!("the directory of attempt {attempt}"), Duration::MAX, work).await
}

/// Jobs need `path`. And with `EntireStepInNS`, root would find the user's files in its place.
///
/// Blocks: it resolves the paths of `Dirs`.
fn check_visible(conf: &JobContainer, path: &Path) -> Result<()> {
    let hides =
        |dir: &&String| path.starts_with(dir) || std::fs::canonicalize(dir).is_ok_and(|dir| path.starts_with(dir));
    match conf.dirs.iter().find(hides) {
        Some(dir) => bail!("a private {dir} would hide {}", path.display()),
        None => Ok(()),
    }
}
