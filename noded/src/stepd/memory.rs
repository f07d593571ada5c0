//! Notices that tasks ran out of memory: by the counters of their cgroups, or by a sample. An exit status cannot tell.

use std::io::ErrorKind;
use std::rc::Rc;

use muster_dialect::step::StepId;
use muster_proto::durable::MemoryLimit;

use super::plan::environment::ends_on_oom;
use super::state::StepState;
use super::task::notice;
use crate::containment::process::Process;
use crate::containment::{memory_meter, own_step};
use crate::step_protocol::messages::LowerMemory;

impl StepState {
    /// Returns whether a process of this task was killed for lack of memory. With `--oom-kill-step`, that ends the others.
    pub(super) fn on_task_end(self: &Rc<Self>, local: usize) -> bool {
        let is_out_of_memory = self.reached_limit.get().is_some() || self.oom_kills(local) > 0;
        if is_out_of_memory && self.launch.order.as_deref().is_some_and(ends_on_oom) {
            // The caller has borrowed the tasks.
            let state = self.clone();
            tokio::task::spawn_local(async move { state.kill() });
        }
        is_out_of_memory
    }

    /// `OverMemoryKill`: kills the step if its tasks together have more than its limit, or than that of `VSizeFactor`.
    pub(super) fn enforce_memory(self: &Rc<Self>, resident_bytes: u64, members: &[Process]) {
        let Some(limits) = self.launch.confinement.as_ref().filter(|it| it.sampled_limit_bytes != 0) else { return };
        self.kill_above("memory", resident_bytes, limits.sampled_limit_bytes.min(self.lowered_limit_bytes.get()));
        if limits.virtual_limit_bytes != 0 {
            let virtual_bytes = memory_meter::virtual_bytes(members.iter().filter(|it| own_step::is_program(it)));
            self.kill_above("virtual memory", virtual_bytes, limits.virtual_limit_bytes);
        }
    }

    /// The kernel first takes pages back, which can wait for a file system. So another thread writes the limit.
    pub(super) fn lower_memory(self: &Rc<Self>, limits: LowerMemory) {
        self.lowered_limit_bytes.set(limits.sampled_limit_bytes);
        let Some((cgroups, bytes)) = self.launch.cgroups().cloned().zip(limits.memory_bytes) else { return };
        let (sender, result) = tokio::sync::oneshot::channel();
        let _ =
            std::thread::Builder::new().spawn(move || sender.send(cgroups.lower_job_memory(bytes, limits.swap_bytes)));
        let state = self.clone();
        tokio::task::spawn_local(async move {
            match result.await.map(|written| written.map_err(|e| e.kind())) {
                // The groups of a step that has ended are gone.
                Ok(Ok(()) | Err(ErrorKind::NotFound)) => {}
                Ok(Err(ErrorKind::ResourceBusy)) => state.kill_above_job_limit(),
                Ok(Err(_)) | Err(_) => state.report("cannot lower the memory limit of the job"),
            }
        });
    }

    /// Cgroups of version 1 refuse a limit below the use, where those of version 2 kill. Other jobs get that memory now.
    fn kill_above_job_limit(self: &Rc<Self>) {
        if self.launch.order.is_some() {
            self.reached_limit.set(Some(MemoryLimit::Job));
            self.kill();
            self.report(&format!("The job exceeds its new memory limit, {} is being killed", self.name()));
        }
    }

    fn kill_above(self: &Rc<Self>, what: &str, bytes: u64, limit: u64) {
        if bytes > limit && self.reached_limit.replace(Some(MemoryLimit::Step)).is_none() {
            self.kill();
            self.report(&format!("{} exceeded {what} limit ({bytes} > {limit}), being killed", self.name()));
        }
    }

    /// Tells the user what the kernel has killed. To be called when the tasks have ended.
    pub(super) fn report_oom_kills(&self, tasks: usize) {
        let kills: u64 = (0..tasks).map(|local| self.oom_kills(local)).sum();
        if kills > 0 {
            self.reached_limit.set(self.launch.cgroups().map(|cgroups| cgroups.reached_limit()));
            self.report(&format!(
                "Detected {kills} oom_kill event{} in {}. Some of the step tasks have been OOM Killed.",
                if kills == 1 { "" } else { "s" },
                self.name()
            ));
        }
    }

    fn oom_kills(&self, local: usize) -> u64 {
        self.launch.cgroups().map_or(0, |cgroups| cgroups.oom_kills(local))
    }

    fn report(&self, text: &str) {
        self.notify_user(&(notice::prefix() + text));
    }

    fn name(&self) -> String {
        format!("StepId={}.{}", self.launch.job_id(), StepId(self.launch.step))
    }
}
