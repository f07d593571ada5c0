//! What srun and salloc say when a prolog keeps their job from starting.

use muster_dialect::errno::ESLURMD_PROLOG_FAILED;
use muster_proto::durable::{ControllerProlog, EndCause};
use muster_proto::wire::JobNow;

use crate::connect::Reporter;

/// Returns whether the job has ended because of a prolog.
pub(super) fn report_failed_prolog(now: &JobNow, reporter: Reporter) -> bool {
    let Some(attempt) = now.job.as_ref().and_then(|job| job.row.as_ref()?.attempts.last()) else { return false };
    if attempt.prolog() == ControllerProlog::Failed {
        reporter.bare(&format!("{}: PrologSlurmctld failed, job killed", reporter.program));
        return true;
    }
    let on_node = attempt.cause() == EndCause::LaunchFailed && attempt.start_ms == 0;
    if on_node {
        reporter.error(&format!("Application launch failed: {ESLURMD_PROLOG_FAILED}"));
    }
    on_node
}
