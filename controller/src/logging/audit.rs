//! The leader logs each new entry of the audit. The other controllers only keep their place, to continue from there.

use std::sync::Arc;
use std::time::Duration;

use muster_dialect::errno::SlurmError;
use muster_model::cluster::tables::audit::AuditSeries;
use muster_proto::durable::AuditRow;
use muster_raft_store::Role;

use crate::context::ReplicaContext;

/// Entries that are applied in this time are read together.
const PAUSE: Duration = Duration::from_millis(20);
/// Entries of one series of the audit that are read at once for the log.
const LINES_MAX: u64 = 4_096;
/// Cluster time may differ so much from this host's clock, ms.
const SKEW_MS: u64 = 5_000;

/// A controller that starts applies old entries again. Those from before `boot_ms` have their lines already.
pub(crate) async fn log_audit(member: Arc<ReplicaContext>, boot_ms: u64) {
    let mut applied = member.local.replica.applied();
    let ends = || member.local.read(|cluster| AuditSeries::ALL.map(|series| cluster.audit_positions(series)));
    let (mut next, mut led) = (ends().map(|positions| positions.end), false);
    let mut has_more = false;
    while has_more || applied.changed().await.is_ok() {
        // A leader that has just handed over still logs what it committed last.
        let leads = member.local.leadership().role == Role::Leader;
        let logs = std::mem::replace(&mut led, leads) || leads;
        let mut rows = Vec::new();
        has_more = false;
        for ((series, kept), next) in AuditSeries::ALL.into_iter().zip(ends()).zip(&mut next) {
            let from = if logs { kept.start.max(*next) } else { kept.end };
            let end = kept.end.min(from + LINES_MAX);
            let new = match member.local.audit(series, from..end) {
                Ok(new) => new,
                Err(why) => {
                    tracing::error!(%why, from, end, "entries of the audit cannot be read, and are left out of the log");
                    *next = end;
                    continue;
                }
            };
            *next = from + new.len() as u64;
            has_more |= new.len() as u64 == LINES_MAX;
            rows.extend(new);
        }
        rows.sort_by_key(|row| row.number);
        rows.iter().filter(|row| row.time_ms + SKEW_MS >= boot_ms).for_each(log);
        tokio::time::sleep(PAUSE).await;
    }
}

fn log(row: &AuditRow) {
    let origin = row.origin.clone().unwrap_or_default();
    let filled = |text: String| Some(text).filter(|text| !text.is_empty());
    tracing::info!(
            number = row.number,
            user = %row.actor(),
            uid = row.uid(),
            host = filled(origin.host),
            address = filled(origin.address).map(tracing::field::display),
            action = %row.action,
            job = filled(row.job_list()).map(tracing::field::display),
    outcome = %row.outcome(),
            why = row.why(|error| SlurmError::new(error).text()),
            detail = filled(row.detail.clone()),
            // Slurm's name, for `grep JobId=12`.
    JobId = filled(row.job_list()).map(tracing::field::display),
            "audit"
        );
}
