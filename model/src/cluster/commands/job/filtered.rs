//! What apply takes from the site's submit filters, which have run before the command was proposed.

use muster_proto::durable::{Filtered, JobField, JobSpec, Origin, UpdateJob};

use super::update_fields::Changes;
use crate::cluster::command_result::is_admin;

/// Whether a new job has a value that only an administrator or a filter may give it.
pub fn job_needs_privilege(spec: &JobSpec) -> bool {
    let policy = &spec.policy;
    policy.nice < 0 || policy.site_factor != 0 || policy.priority.is_some_and(|it| it != 0) || spec.reboot != 0
}

/// Whether a change has a field that can need the rights of an administrator or a filter.
pub fn update_needs_privilege(update: &UpdateJob) -> bool {
    Changes::of(update).ok().is_none_or(|changes| changes.are_for_admins() || changes.has(JobField::TimeLimitMore))
}

pub(super) fn is_privileged(origin: &Origin, filtered: Option<&Filtered>) -> bool {
    is_admin(origin) || filtered.is_some_and(|it| it.privileged)
}

/// It is part of the answer, so a repeated request gets it too.
pub(super) fn filter_message(filtered: Option<&Filtered>) -> String {
    filtered.map(|it| it.message.clone()).unwrap_or_default()
}
