//! From the result of the filters to a command, or to a report.

use muster_dialect::errno;
use muster_fields::request::OptionError;
use muster_fields::script::FieldChange;
use muster_model::cluster::{job_needs_privilege, update_needs_privilege};
use muster_proto::durable::{Filtered, SubmitJob, UpdateJob};
use muster_proto::wire::Failure;

use crate::request::Refusal;
use crate::services::filter_memory::Verdict;
use crate::services::script::shortened;

/// The audit names these fields, but has no free texts of users.
const UNAUDITED: [&str; 9] =
    ["admin_comment", "burst_buffer", "comment", "extra", "mail_user", "std_err", "std_in", "std_out", "work_dir"];

impl Verdict {
    /// `asked`: the job that the filters have judged.
    pub(crate) fn into_job(self, asked: SubmitJob, gres_types: &[String]) -> Result<SubmitJob, Refusal> {
        let filtered = self.accepted(!asked.spec.iter().chain(&asked.components).any(job_needs_privilege))?;
        let parts: Result<Vec<_>, _> = self.parts.into_iter().map(|part| part.into_job(gres_types)).collect();
        let mut components = parts.map_err(|why| with_message(invalid(&why), &self.message))?;
        let mut spec = components.remove(0);
        spec.script.take_if(|_| self.script.is_some());
        spec.exec.environment.take_if(|_| self.environment.is_some());
        let (script, environment) =
            (self.script.unwrap_or(asked.script), self.environment.unwrap_or(asked.environment));
        Ok(SubmitJob { spec: Some(spec), script, environment, components, filtered })
    }

    pub(crate) fn into_update(mut self, asked: &UpdateJob) -> Result<UpdateJob, Refusal> {
        let filtered = self.accepted(!update_needs_privilege(asked))?;
        Ok(UpdateJob { filtered, ..self.parts.remove(0).into_update() })
    }

    /// The result in a word, and then a line for each change, message and warning.
    pub(crate) fn report(&self) -> (&'static str, Vec<String>) {
        let shown = |text: &str| if text.is_empty() { "(not set)".to_owned() } else { text.to_owned() };
        let (word, mut lines) = match (
            &self.refusal,
            self.changes(|it| format!("{}: {} -> {}", it.name, shown(&it.old), shown(&it.new))),
        ) {
            (Some(it), _) if it.error == errno::ESLURM_LUA_FUNC_FAILED_RUNTIME_ERROR.code => ("failed", Vec::new()),
            (Some(it), _) => ("refused", vec![format!("error: {}", it.message)]),
            (None, changes) => (if changes.is_empty() { "unchanged" } else { "changed" }, changes),
        };
        lines.extend(self.message.lines().map(|line| format!("message: {line}")));
        lines.extend(self.warnings.iter().map(|line| format!("warning: {line}")));
        (word, lines)
    }

    fn accepted(&self, privileged: bool) -> Result<Option<Filtered>, Refusal> {
        if let Some(failure) = &self.refusal {
            return Err(with_message(Refusal::Failed(failure.clone()), &self.message));
        }
        let audited = |it: &FieldChange| {
            if UNAUDITED.contains(&it.name) { it.name.to_owned() } else { format!("{}={}", it.name, it.new) }
        };
        let (changes, message) = (shortened(self.changes(audited).join(" ")), self.message.clone());
        Ok((!changes.is_empty() || !message.is_empty()).then_some(Filtered { changes, message, privileged }))
    }

    fn changes(&self, text: impl Fn(&FieldChange) -> String) -> Vec<String> {
        let files = [("script", &self.script), ("environment", &self.environment)];
        let files = files.into_iter().filter(|(_, changed)| changed.is_some()).map(|(name, _)| name.to_owned());
        self.parts.iter().flat_map(|part| &part.changes).map(text).chain(files).collect()
    }
}

/// The user reads the lines of the filters also if a later check refuses the request.
pub(crate) fn with_message(refusal: Refusal, message: &str) -> Refusal {
    match refusal {
        Refusal::Failed(failure) => Refusal::Failed(Failure { filter_message: message.to_owned(), ..failure }),
        other => other,
    }
}

fn invalid(why: &OptionError) -> Refusal {
    match why {
        OptionError::Submission(error) => Refusal::slurm(*error),
        other => Refusal::with(errno::SLURM_ERROR, other.to_string()),
    }
}
