//! The callbacks that run in the process of the supervisor.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, PipeReader, PipeWriter, Write};

use muster_spank::{Callback, Context, Failure, Plugstack, Stack, host};
use nix::libc;

use super::description::{describe, select_task};
use super::messages::{log, take_messages};
use crate::step_protocol::messages::Launch;
use crate::stepd::plan::Plan;
use crate::stepd::task::opening;

#[derive(Debug, thiserror::Error)]
pub(crate) enum PluginError {
    #[error(transparent)]
    Plugin(#[from] Failure),
    #[error("spank: {0}")]
    System(#[from] io::Error),
}

/// Without plug-ins, its functions do nothing.
#[derive(Default)]
pub(crate) struct Plugins {
    /// What the plug-ins of srun have added to the environment since the step was made.
    pub(crate) late_variables: RefCell<Vec<String>>,
    /// From the end of init on.
    pub(super) stack: Cell<Option<&'static Stack>>,
    /// Those that plug-ins have opened. They use them in the tasks too.
    pub(super) descriptors: RefCell<BTreeSet<u32>>,
    /// The newest task waits for a byte, which is sent after task_post_fork.
    pub(super) gate: RefCell<Option<(PipeReader, PipeWriter)>>,
    /// Why a batch script must not run. Its task only writes this to the output file, which it opens as the user.
    pub(super) refusal: RefCell<Option<String>>,
    /// With `contain_spank`, the handle of the job's namespace. Otherwise empty.
    namespace: RefCell<String>,
}

impl Plugins {
    /// Loads them, and calls all callbacks before the first task. The extern step has no `plan`.
    pub(crate) fn start(&self, launch: &Launch, plan: Option<&Plan>) -> Result<(), PluginError> {
        let plugstack =
            Plugstack { path: launch.plugstack.clone(), directories: launch.plugin_directories.clone(), fetched: None };
        if plugstack.is_empty() {
            return Ok(());
        }
        if launch.confinement.as_ref().is_some_and(|it| it.contains_plugins) {
            self.namespace.replace(launch.namespace.clone());
        }
        describe(launch, plan);
        self.add_late_variables(&mut host().environment);
        let started = self.watched(|| {
            let Some(stack) = Stack::load(&plugstack, Context::Remote, log)? else { return Ok(()) };
            stack.call(Callback::Init)?;
            self.stack.set(Some(stack));
            stack.give_all()?;
            stack.call(Callback::InitPostOpt)?;
            // The user sees these only after a failure.
            take_messages().iter().for_each(|line| tracing::info!("{line}"));
            let Some(plan) = plan else { return Ok(()) };
            self.contained(|| Ok(plan.user.as_effective(|| stack.call(Callback::UserInit))??))?
        });
        match started {
            Err(PluginError::Plugin(failure)) if self.stack.get().is_some() && plan.is_some_and(|it| it.is_batch) => {
                self.refusal.replace(Some(failure.to_string()));
                Ok(())
            }
            other => other,
        }
    }

    pub(crate) fn before_fork(&self) -> io::Result<()> {
        self.gate.replace(self.stack.get().map(|_| io::pipe()).transpose()?);
        Ok(())
    }

    pub(crate) fn after_fork(&self, local: usize, pid: i32) -> Result<(), PluginError> {
        let Some((stack, (_reader, mut gate))) = self.stack.get().zip(self.gate.take()) else { return Ok(()) };
        // The task has inherited them, and prints them.
        take_messages();
        if self.refusal.borrow().is_some() {
            return Ok(());
        }
        select_task(local, pid.cast_unsigned(), None);
        self.watched(|| self.contained(|| stack.call(Callback::TaskPostFork)))??;
        Ok(gate.write_all(&[0])?)
    }

    /// The process need not be a task. Returns lines for the user.
    pub(crate) fn on_reaped(&self, pid: i32, status: i32) -> Vec<String> {
        let (Some(stack), pid) = (self.stack.get(), pid.cast_unsigned()) else { return Vec::new() };
        let local =
            host().node.iter().flat_map(|it| &it.tasks).position(|it| it.pid == pid && it.wait_status.is_none());
        let Some(local) = local else { return Vec::new() };
        select_task(local, pid, Some(status.cast_unsigned()));
        if let Err(e) = self.watched(|| self.contained(|| stack.notify(Callback::TaskExit))) {
            tracing::warn!("spank: task_exit: {e}");
        }
        take_messages()
    }

    pub(crate) fn finish(&self) {
        if let Some(stack) = self.stack.take() {
            self.watched(|| stack.notify(Callback::Exit));
        }
    }

    fn contained<T>(&self, call: impl FnOnce() -> T) -> io::Result<T> {
        crate::namespace::visit(&self.namespace.borrow(), call)
    }

    /// Notes the descriptors that `call` opens or closes, and returns to the step's directory after it.
    fn watched<T>(&self, call: impl FnOnce() -> T) -> T {
        let directory = File::open(".");
        let own = &open_descriptors() - &self.descriptors.take();
        let result = call();
        self.descriptors.replace(&open_descriptors() - &own);
        let _ = directory.map(rustix::process::fchdir);
        result
    }
}

/// Without the one with which they were listed.
fn open_descriptors() -> BTreeSet<u32> {
    // SAFETY: it only asks for flags.
    let is_open = |fd: &u32| unsafe { libc::fcntl(fd.cast_signed(), libc::F_GETFD) } != -1;
    opening::open_descriptors().into_iter().filter(is_open).collect()
}
