//! Finds the steps that an earlier run of this daemon has started, and watches those that still live.

use muster_model::agent::{FoundStep, StepKey, SupervisorState};

use super::Supervisors;
use crate::containment::orphaned_steps;
use crate::spool::{exit_record, step_directory};
use crate::supervisors::{namespaces, unkillable};

impl Supervisors {
    /// All steps that an earlier run of this daemon may have begun.
    ///
    /// Blocks: it reads the spool.
    pub(super) async fn find_all(self) -> Vec<FoundStep> {
        let mut found = Vec::new();
        for step in self.context.steps().await {
            if step_directory::has_never_begun(&self.context.directory(step)) {
                self.context.remove_files(step);
            }
            // A directory that is left would prevent a second start.
            if !matches!(self.context.directory(step).try_exists(), Ok(false)) {
                found.push(self.find(step));
            }
        }
        if self.context.is_new_spool {
            orphaned_steps::end_all(&self.context.spool).await;
        }
        for step in orphaned_steps::supervised(&self.context.spool) {
            // The step has begun, because its supervisor runs. Its directory was removed by hand.
            if !found.iter().any(|known| known.step == step) {
                found.push(FoundStep { step, found: SupervisorState::Lost });
            }
        }
        muster_channel::spawn(namespaces::sweep(self.context.clone()));
        found
    }

    /// How far a step is that was started by an earlier run of this daemon.
    ///
    /// Blocks: it reads the spool.
    fn find(&self, step: StepKey) -> FoundStep {
        let dir = self.context.directory(step);
        let launch = step_directory::launch(&dir);
        if let Some(launch) = &launch {
            self.context.names.learn(step.attempt, launch.facts());
        }
        // Before the record is read, because a supervisor writes it just before it ends.
        let is_locked = step_directory::is_locked(&dir);
        let found = match exit_record::try_read(&dir) {
            Ok(Some(record)) => {
                let _job = self.context.names.of_step(step).entered();
                self.context.leases.on_exit(step, &record);
                let context = self.context.clone();
                let watch_remains = async move { unkillable::run_program_if_left(&context, step).await };
                self.spawn(self.context.names.of_step(step), watch_remains);
                SupervisorState::Exited(record)
            }
            Ok(None) if !is_locked => SupervisorState::Lost,
            Ok(None) | Err(_) => {
                if let Ok(Some(guard)) = step_directory::session(&dir) {
                    let has_lease = launch.is_none_or(|launch| launch.lease_until_ms != 0);
                    self.context.leases.add(step, guard, has_lease);
                }
                self.watch(step, |_| None);
                SupervisorState::Lives
            }
        };
        FoundStep { step, found }
    }
}
