//! How an update holds or releases a job: `scontrol hold`, `uhold` and `release`, and `Priority=`.

use muster_dialect::state::JobState;
use muster_proto::durable::{HoldKind, JobField, JobRow, Origin};

use super::update_fields::Changes;
use crate::cluster::command_result::is_admin;
use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::tables::cluster::Cluster;
use crate::policy::Readiness;

impl Cluster {
    pub(super) fn change_hold(&mut self, origin: &Origin, changes: &Changes<'_>, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned().filter(|job| !self.state_for_commands(job).is_finished()) else {
            return;
        };
        if changes.hold().is_some() || changes.priority().is_some() {
            self.end_hold_of_cron_entry(&job);
        }
        let by_user = changes.has(JobField::UserHold) || !is_admin(origin);
        let held = job.row.hold() != HoldKind::None;
        match (changes.hold(), changes.priority()) {
            (Some(true), _) | (None, Some(0)) => {
                let kind = if by_user { HoldKind::User } else { HoldKind::Admin };
                let by_admin = is_admin(origin);
                self.edit_job(sluid, |row| {
                    hold(row, kind, by_admin);
                    row.held_by = Some(origin.uid);
                });
            }
            (Some(false), _) if held => {
                let priority = self.first_priority();
                self.release(sluid, priority, false);
            }
            (None, Some(priority)) if held => self.release(sluid, priority, true),
            (None, Some(priority)) => {
                self.edit_job(sluid, |row| {
                    (row.priority, row.priority_fixed, row.expediting) = (priority, true, false)
                });
            }
            (Some(false) | None, _) => {}
        }
    }

    fn release(&mut self, sluid: u64, priority: u32, fixed: bool) {
        let now = self.now_ms();
        self.edit_job_and_spec(sluid, |row, spec| {
            row.set_hold(HoldKind::None);
            row.held_by = None;
            row.special_exit = false;
            row.requeue_hold = false;
            (row.priority, row.priority_fixed) = (priority, fixed);
            spec.policy.hold = false;
            if row.state != JobState::Pending.code() {
                return;
            }
            let (begin_ms, waits) = (spec.timing.begin_ms, spec.dependency.is_some());
            row.reason = u32::from(Readiness::at_first(false, waits, begin_ms).reason(now).code());
            row.reason_detail.clear();
            row.eligible_ms = if waits { 0 } else { now.max(begin_ms) };
        });
        self.restart_age(sluid);
    }
}

fn hold(row: &mut JobRow, kind: HoldKind, by_admin: bool) {
    // An administrator's hold stays one if the user also holds the job.
    let kind = if row.hold() == HoldKind::Admin && !by_admin { HoldKind::Admin } else { kind };
    hold_as(row, kind);
}
