//! How an entry of the audit reads: the same in the leader's log and in `muster audit`.

use crate::durable::{AuditRow, Channel};
use crate::refusal::sentence;

/// The kinds of entries that `muster audit --kind` selects.
pub const AUDIT_KINDS: [&str; 5] = ["controllers", "automatic", "admins", "users", "work"];

const ACTIONS_OF_CONTROLLERS: [&str; 9] = [
    "lead",
    "restore",
    "admit-replica",
    "remove-replica",
    "lose-replica",
    "sick-replica",
    "return-replica",
    "repair-replica",
    "repaired-replica",
];
const ACTIONS_OF_WORK: [&str; 4] = ["submit", "create-step", "signal-step", "end-allocation"];

impl AuditRow {
    /// One of [`AUDIT_KINDS`].
    pub fn kind(&self) -> &'static str {
        let action = self.action.as_str();
        let is_admin = self.origin.as_ref().is_some_and(|origin| origin.admin || origin.uid == 0);
        match self.uid() {
            _ if ACTIONS_OF_CONTROLLERS.contains(&action) => "controllers",
            None => "automatic",
            Some(_) if ACTIONS_OF_WORK.contains(&action) => "work",
            Some(_) if is_admin => "admins",
            Some(_) => "users",
        }
    }

    /// Whether it has one of these kinds. An empty list selects all.
    pub fn is_among(&self, kinds: &[String]) -> bool {
        kinds.is_empty() || kinds.iter().any(|kind| kind == self.kind())
    }

    /// The user who sent the request. `None`: the leader or a node acted by itself.
    pub fn uid(&self) -> Option<u32> {
        let origin = self.origin.as_ref()?;
        matches!(origin.channel(), Channel::Client | Channel::Http).then_some(origin.uid)
    }

    /// The name of the user, or the uid if the name was not known; else `(leader)` or `(node)`.
    pub fn actor(&self) -> String {
        match (&self.origin, self.uid()) {
            (Some(origin), Some(_)) if !origin.user_name.is_empty() => origin.user_name.clone(),
            (_, Some(uid)) => uid.to_string(),
            (Some(origin), None) if origin.channel() == Channel::Node => "(node)".to_owned(),
            _ => "(leader)".to_owned(),
        }
    }

    /// "12,15-17"
    pub fn job_list(&self) -> String {
        let ranges = self.jobs.iter().map(|range| match range.first == range.last {
            true => range.first.to_string(),
            false => format!("{}-{}", range.first, range.last),
        });
        ranges.collect::<Vec<_>>().join(",")
    }

    /// "done" or "refused".
    pub fn outcome(&self) -> &'static str {
        if self.error == 0 { "done" } else { "refused" }
    }

    /// Why it was refused. `text_of` gives Slurm's text of an error number.
    pub fn why(&self, text_of: impl FnOnce(u32) -> String) -> Option<String> {
        if self.error == 0 {
            return None;
        }
        let sentence = sentence(self.coded.as_deref(), &self.message);
        Some(if sentence.is_empty() { text_of(self.error) } else { sentence })
    }
}
