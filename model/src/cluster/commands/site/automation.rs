//! `SetAutomation` and `RecordRestraint`: an operator stops automatic actions, and the leader says what it holds back.

use muster_dialect::errno;
use muster_proto::durable::set_automation::Change;
use muster_proto::durable::{AutomaticRule, Decision, Origin, RecordRestraint, Restraint, SetAutomation, Suspicion};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::lifecycle::recovery::faults::shortened;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

const UNCLEAR_PROGRESS: &str = "This job has printed nothing within its --hang-timeout. It is not ended, because one of \
    its processes still writes somewhere. If that is only a monitor, let the program touch $MUSTER_PROGRESS_FILE.";
const STALLED_WITH_OTHERS: &str = "This job has made no progress within its --hang-timeout. It is not ended for now, \
    because other jobs have stalled at the same time, and a shared service may be away.";

impl Cluster {
    pub(crate) fn set_automation(&mut self, origin: &Origin, command: &SetAutomation) -> CommandResult {
        require_admin(origin)?;
        match command.change.as_ref().ok_or(errno::ESLURM_NOT_SUPPORTED)? {
            Change::Pause(why) => self.set_paused(origin, true, why),
            Change::Resume(_) => self.set_paused(origin, false, ""),
            Change::ReportOnly(rule) => self.set_report_only(*rule, true)?,
            Change::Enforce(rule) => self.set_report_only(*rule, false)?,
        }
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    fn set_paused(&mut self, origin: &Origin, is_paused: bool, why: &str) {
        let now = self.now_ms();
        let user = if origin.user_name.is_empty() { origin.uid.to_string() } else { shortened(&origin.user_name) };
        self.edit_automation(|row| {
            if row.is_paused != is_paused {
                row.changed_ms = now;
            }
            row.is_paused = is_paused;
            row.changed_by = user;
            row.why = shortened(why);
        });
    }

    fn set_report_only(&mut self, rule: i32, only_reports: bool) -> Result<(), Refusal> {
        if !AutomaticRule::ALL.map(i32::from).contains(&rule) {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        self.edit_automation(|row| {
            row.report_only.retain(|listed| *listed != rule);
            if only_reports {
                row.report_only.push(rule);
            }
        });
        Ok(())
    }

    /// Whether the leader has to propose `RecordRestraint` for an action that it holds back.
    pub fn lacks_record_of(&self, decision: &Decision) -> bool {
        if decision.acts() {
            return false;
        }
        // A healthy job can be unclear for weeks, so that is recorded only once.
        let is_repeated = decision.restraint() != Restraint::Unclear;
        self.notice_for_user(decision).is_some() || (is_repeated && self.is_worth_recording(decision))
    }

    pub(crate) fn record_restraint(&mut self, command: &RecordRestraint) -> CommandResult {
        let given = &command.suspicion;
        let suspicion = Suspicion { node: shortened(&given.node), detail: shortened(&given.detail), ..*given };
        let decision = self.decide(suspicion, self.now_ms());
        if !self.lacks_record_of(&decision) {
            return Ok(done());
        }
        self.record_decision(&decision);
        if let Some(notice) = self.notice_for_user(&decision) {
            self.edit_attempt(given.sluid, |attempt| attempt.was_told_of_stall = true);
            // A job without a step has no output.
            let _ = self.notify(&Origin::default(), given.sluid, notice.to_owned());
        }
        Ok(done())
    }

    /// The line that tells a user why `--hang-timeout` does not act. Each run gets at most one.
    fn notice_for_user(&self, decision: &Decision) -> Option<&'static str> {
        let attempt = self.jobs.get(decision.suspicion.sluid)?.running_attempt()?;
        if decision.suspicion.rule() != AutomaticRule::Hang || attempt.was_told_of_stall {
            return None;
        }
        let notices = [(Restraint::Unclear, UNCLEAR_PROGRESS), (Restraint::ManyAlike, STALLED_WITH_OTHERS)];
        notices.into_iter().find(|(restraint, _)| *restraint == decision.restraint()).map(|(_, notice)| notice)
    }
}
