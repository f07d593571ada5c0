//! What an external job may request. Another system runs its work
//! (docs/internals/extensions.md#external-jobs-and-pods).

use muster_dialect::errno;
use muster_proto::durable::{JobKind, JobSpec, Origin};

use crate::cluster::command_result::{Refusal, require_admin};

/// A job that awaits its release keeps resources beyond its time limit, so a user may not submit one.
pub(super) fn check_external(origin: &Origin, spec: &JobSpec) -> Result<(), Refusal> {
    let invalid = |why: &str| Err(Refusal::new(errno::ESLURM_INVALID_EXTERNAL_JOB, why));
    match (spec.request.external, spec.awaits_release) {
        (false, true) => invalid("only an external job can await its release"),
        (true, _) if spec.kind() != JobKind::Alloc => invalid("an external job runs nothing"),
        (true, _) if spec.reboot != 0 => invalid("an external job cannot reboot its nodes"),
        (true, true) => require_admin(origin),
        (_, false) => Ok(()),
    }
}
