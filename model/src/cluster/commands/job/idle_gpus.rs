//! `ActOnIdleGpus`: warns the owner of a job whose GPUs do nothing, and later ends the job.

use muster_dialect::time::long;
use muster_proto::durable::{ActOnIdleGpus, Attempt, AutomaticRule, EndCause, IdleGpus, Origin, Suspicion};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::lifecycle::automation::HELD_BACK;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// Only the leader knows what the nodes have measured. What the state knows is checked again.
    pub(crate) fn act_on_idle_gpus(&mut self, command: &ActOnIdleGpus) -> ReportResult {
        let ActOnIdleGpus { sluid, idle_ms, grace_s, .. } = *command;
        let now = self.now_ms();
        let attempt = self.jobs.get(sluid).and_then(|job| job.running_attempt());
        let Some(attempt) = attempt.filter(|attempt| attempt.number == command.attempt) else {
            return Err(stale("the attempt does not run"));
        };
        // A warning counts only for the idle time in which it was given.
        let warned_ms = self.idle_warning_ms(attempt, grace_s);
        let warned_ms = warned_ms.filter(|warned_ms| now.saturating_sub(*warned_ms) <= idle_ms);
        match (warned_ms, command.ends) {
            (None, false) => {
                self.note_idle_gpus(sluid, IdleGpus { warned_ms: now, idle_ms, has_ended_job: false, grace_s });
                let warning = warning(idle_ms, grace_s);
                self.send_warning_mail(sluid, &warning);
                // A job without a step has no output. Its owner gets the mail.
                let _ = self.notify(&Origin::default(), sluid, warning);
            }
            (Some(warned_ms), true) if grace_s != 0 && now.saturating_sub(warned_ms) >= u64::from(grace_s) * 1_000 => {
                if !self.permit(Suspicion { lasted_ms: idle_ms, ..Suspicion::of_job(AutomaticRule::IdleGpus, sluid) }) {
                    return Err(stale(HELD_BACK));
                }
                self.note_idle_gpus(sluid, IdleGpus { warned_ms, idle_ms, has_ended_job: true, grace_s });
                self.end_work(sluid, Ending { by_uid: Some(0), ..Ending::of(EndCause::Cancelled) });
            }
            (Some(_), _) | (None, true) => return Err(stale("the warning was given, or is not old enough")),
        }
        Ok(done())
    }

    /// When the owner got a warning that holds for this grace time. If it has announced a later end or none, it does not.
    pub fn idle_warning_ms(&self, attempt: &Attempt, grace_s: u32) -> Option<u64> {
        let warning = attempt.idle_gpus.as_ref()?;
        let holds = grace_s == 0 || (1..=grace_s).contains(&warning.grace_s);
        holds.then_some(warning.warned_ms)
    }

    fn note_idle_gpus(&mut self, sluid: u64, idle: IdleGpus) {
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.idle_gpus = Some(Box::new(idle));
            }
        });
    }
}

fn warning(idle_ms: u64, grace_s: u32) -> String {
    let fact = format!("The GPUs of this job have had no load for {}.", long(idle_ms / 1_000));
    match grace_s {
        0 => format!("{fact} Please cancel it if it does not need them."),
        _ => format!("{fact} It is cancelled if they stay idle for another {}.", long(grace_s.into())),
    }
}
