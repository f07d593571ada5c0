//! How an entry of the audit reads: the same in the leader's log and in `muster audit`.

use crate::durable::{AuditRow, Channel};
use crate::refusal::sentence;

impl AuditRow {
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
