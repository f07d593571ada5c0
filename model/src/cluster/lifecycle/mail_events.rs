//! Which events of jobs and arrays cause a mail: `--mail-type` of sbatch(1).

use muster_dialect::exit_code::ExitCode;
use muster_dialect::mail::{ARRAY_TASKS, BEGIN, END, FAIL, IDLE_GPUS, REQUEUE, STAGE_OUT, TIME_LIMIT};
use muster_dialect::state::JobState;
use muster_proto::durable::{ArrayMailRow, Interruption, MailFacts, OutboxRow};

use crate::cluster::lifecycle::mail::{USER_MAILS_MAX, is_recipient};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

/// Slurm counts a cancelled task as killed by this signal.
const SIGKILL: u32 = 9;

impl Cluster {
    /// Adds the mails that the job has requested for an event. `END` stands for every end.
    pub(crate) fn send_mail(&mut self, sluid: u64, event: u32) {
        let job = self.jobs.get(sluid).filter(|job| job.spec().notify.mail_types != 0 && job.row.het_offset == 0);
        let Some(job) = job.cloned() else { return };
        if event == END && job.state() == JobState::Timeout {
            self.send_mail(sluid, TIME_LIMIT);
        }
        if job.row.array_sluid == 0 || job.spec().notify.mail_types & ARRAY_TASKS != 0 {
            let wants_failure = job.spec().notify.mail_types & FAIL != 0;
            return self.post(&job, if event == END && has_failed(&job) && wants_failure { FAIL } else { event }, None);
        }
        let known = self.array_mails.get(&job.row.array_sluid).copied();
        let mut summary = known.unwrap_or_default();
        if event == END {
            count_end(&mut summary, &job);
        } else if summary.sent & event == 0 {
            summary.sent |= event;
            self.post(&job, event, Some(summary));
        }
        if known != Some(summary) {
            self.array_mails.put(job.row.array_sluid, summary, &mut self.changed);
        }
    }

    /// Sends the mail about the end of the array, if `job` was its last task.
    pub(super) fn send_array_summary(&mut self, job: &Job) {
        let array = job.row.array_sluid;
        if self.jobs.dependents().array(array).is_some_and(|tally| tally.is_over())
            && let Some(summary) = self.array_mails.remove(&array, &mut self.changed)
        {
            let event = if summary.failed && job.spec().notify.mail_types & FAIL != 0 { FAIL } else { END };
            self.post(job, event, Some(summary));
        }
    }

    /// Sends the mails for the marks of its time limit that the job has passed.
    pub(crate) fn send_limit_mails(&mut self, sluid: u64) {
        let now = self.now_ms();
        while let Some(mark) = self.jobs.get(sluid).and_then(|job| job.next_mark()).filter(|mark| mark.at_ms <= now) {
            self.edit_job(sluid, |row| row.attempts.iter_mut().for_each(|it| it.mailed_percent = mark.percent));
            self.send_mail(sluid, mark.event);
        }
    }

    /// Sends the site's warning about idle GPUs, whatever mail the job has requested.
    pub(crate) fn send_warning_mail(&mut self, sluid: u64, warning: &str) {
        if let Some(job) = self.jobs.get(sluid).cloned() {
            self.add_mail(&job, IDLE_GPUS, None, warning.to_owned());
        }
    }

    fn post(&mut self, job: &Job, event: u32, array: Option<ArrayMailRow>) {
        if job.spec().notify.mail_types & event != 0 {
            self.add_mail(job, event, array, String::new());
        }
    }

    fn add_mail(&mut self, job: &Job, event: u32, array: Option<ArrayMailRow>, warning: String) {
        let (row, notify, user) = (&job.row, &job.spec().notify, &job.spec().identity);
        if !is_recipient(&notify.mail_user) || self.outbox.count_of(user.uid) >= USER_MAILS_MAX {
            return;
        }
        let now = self.now_ms();
        let since_ms = match job.shown_attempt().filter(|attempt| attempt.start_ms != 0) {
            _ if event == BEGIN => row.submit_ms,
            _ if event == STAGE_OUT => job.newest_attempt().map_or(now, |attempt| attempt.end_ms),
            Some(attempt) => attempt.start_ms + attempt.suspended_ms,
            None => now,
        };
        let seconds = now.saturating_sub(since_ms) / 1_000;
        let facts = Some(MailFacts { event, state: row.state, wait_status: row.exit_status, seconds, array });
        let text = if notify.mail_user.is_empty() { &user.user_name } else { &notify.mail_user }.clone();
        let interruption = if array.is_none() { interruption_for(job, event).cloned().map(Box::new) } else { None };
        let id = self.meta.next_outbox;
        self.meta.next_outbox += 1;
        let mail = OutboxRow { id, facts, text, sluid: row.sluid, user: user.uid, interruption, warning };
        self.outbox.add(mail, &mut self.changed);
    }
}

/// The interruption that has caused the event, or that has ended with it.
fn interruption_for(job: &Job, event: u32) -> Option<&Interruption> {
    let attempt = job.newest_attempt()?;
    if event == BEGIN {
        let last = job.row.recovery.as_ref()?.last.as_ref()?;
        return (job.recovers() && last.attempt + 1 == attempt.number).then_some(last);
    }
    let is_caused = matches!(event, END | FAIL | REQUEUE) && job.state() != JobState::Cancelled;
    attempt.interruption.as_deref().filter(|_| is_caused)
}

fn has_failed(job: &Job) -> bool {
    !matches!(job.state(), JobState::Completed | JobState::Cancelled)
}

fn count_end(summary: &mut ArrayMailRow, job: &Job) {
    let exit = ExitCode::from_wait_status(job.row.exit_status.cast_signed());
    let (code, signal) = (u32::from(exit.code), u32::from(exit.signal));
    summary.failed |= has_failed(job);
    if signal != 0 || !matches!(job.state(), JobState::Completed | JobState::Failed) {
        summary.max_signal = summary.max_signal.max(if signal == 0 { SIGKILL } else { signal });
    } else {
        summary.min_exit = Some(summary.min_exit.unwrap_or(code).min(code));
        summary.max_exit = summary.max_exit.max(code);
    }
}
