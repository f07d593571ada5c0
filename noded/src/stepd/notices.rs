//! Lines that the supervisor shows to the user: in the job's standard error, or through srun.

use muster_proto::wire::from_tasks;
use tracing::warn;

use super::state::StepState;
use super::task::error_file::ErrorFile;
use super::task::notice;

/// Lines that wait for a job's error file, bytes. Beyond it, those of `scontrol notify` are dropped.
const WAITING_NOTICES_BYTES_MAX: usize = 64 * 1024;

impl StepState {
    /// Tells srun what the supervisor does, if `--slurmd-debug` asks for that.
    pub(crate) fn narrate(&self, line: impl FnOnce() -> String) {
        if self.launch.spec().is_some_and(|spec| spec.narrated) {
            self.tell_srun(&line());
        }
    }

    /// A line for the standard error of srun.
    pub(crate) fn tell_srun(&self, line: &str) {
        self.outbox.push(from_tasks::Body::Notice(format!("slurmstepd-{}: {line}", self.launch.node_name)));
    }

    /// Tells srun and the log. The step's error file may be the one that cannot be written.
    pub(super) fn report_lost_output(&self, line: &str) {
        warn!("{}: {line}", self.title);
        self.tell_srun(&format!("error: {line}"));
    }

    /// Shows the text of `scontrol notify`, unless too much waits already.
    pub(crate) fn pass_on_notice(&self, text: &str) {
        if !self.outbox.has_room_for_notice() || self.waiting_notices.borrow().len() >= WAITING_NOTICES_BYTES_MAX {
            return;
        }
        match self.is_batch {
            // The script may not have opened its output yet.
            true => self.add_to_error_file(&format!("{}{text}", notice::prefix())),
            false => self.outbox.push(from_tasks::Body::Notice(format!("srun: {text}"))),
        }
    }

    /// Sends a line to the user: into the job's standard error, or to srun. Does not wait until it is written.
    pub(crate) fn notify_user(&self, line: &str) {
        if self.error_file.borrow().is_none() {
            return self.outbox.push(from_tasks::Body::Notice(line.to_owned()));
        }
        self.add_to_error_file(line);
    }

    /// The first task has opened its standard error. The notices that have waited for it are written now.
    pub(crate) fn set_error_file(&self, file: ErrorFile) {
        self.error_file.replace(Some(file));
        self.write_notices();
    }

    fn add_to_error_file(&self, line: &str) {
        self.waiting_notices.borrow_mut().extend([line, "\n"]);
        self.write_notices();
    }

    pub(super) fn write_notices(&self) {
        if self.is_writing_notice() || self.waiting_notices.borrow().is_empty() {
            return;
        }
        let Some(file) = &*self.error_file.borrow() else { return };
        match file.append(&self.waiting_notices.take()) {
            Ok(writer) => self.notice_writer.set(Some(writer.as_raw())),
            Err(e) => warn!("{}: cannot start a process that writes the notice: {e}", self.title),
        }
    }
}
