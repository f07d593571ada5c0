//! The entries of the audit.

use muster_dialect::errno::SlurmError;
use muster_proto::durable::AuditRow;
use schemars::JsonSchema;
use serde::Serialize;

/// A change, or a refused request for one.
#[derive(Serialize, JsonSchema)]
pub struct AuditEntry {
    /// Rises with each entry.
    number: u64,
    time_ms: u64,
    /// A name or a uid, else "(leader)" or "(node)".
    user: String,
    uid: Option<u32>,
    /// The host that the client has named.
    host: String,
    /// The address from which the request reached the leader.
    address: String,
    action: String,
    jobs: Vec<u32>,
    detail: String,
    /// "done" or "refused".
    outcome: &'static str,
    /// Slurm's error number; 0: none.
    error: u32,
    /// Why it was refused.
    why: Option<String>,
}

impl From<&AuditRow> for AuditEntry {
    fn from(row: &AuditRow) -> Self {
        let origin = row.origin.clone().unwrap_or_default();
        Self {
            number: row.number,
            time_ms: row.time_ms,
            user: row.actor(),
            uid: row.uid(),
            host: origin.host,
            address: origin.address,
            action: row.action.clone(),
            jobs: row.jobs.iter().flat_map(|range| range.first..=range.last).collect(),
            detail: row.detail.clone(),
            outcome: row.outcome(),
            error: row.error,
            why: why_refused(row),
        }
    }
}

/// `None`: the request was carried out.
pub fn why_refused(row: &AuditRow) -> Option<String> {
    row.why(|error| SlurmError::new(error).text())
}
