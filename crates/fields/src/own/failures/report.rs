//! The two tables of the report.

use schemars::JsonSchema;
use serde::Serialize;

/// The runs that a fault has interrupted in a period. Work since a job's last checkpoint is not included.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Failures {
    /// The beginning of the period.
    pub since_ms: u64,
    /// Its end.
    pub until_ms: u64,
    /// Whether the cluster or a run of the period has GPUs. The rows are then sorted by GPU hours, and otherwise by CPU hours.
    pub has_gpus: bool,
    /// False if PrivateData limits the runs to those that the caller may see.
    pub covers_all_users: bool,
    /// From when on `out_of_service_hours` are counted. Null: the events of nodes are not stored, or are private.
    pub events_since_ms: Option<u64>,
    /// The worst cause comes first.
    pub causes: Vec<CauseRow>,
    /// Each node that was at fault or out of service. The worst comes first.
    pub nodes: Vec<NodeRow>,
}

/// The runs that one kind of fault has interrupted.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CauseRow {
    /// As in the metric muster_lost_node_seconds_total, or "unknown" for runs that are only known to be NODE_FAIL.
    pub cause: &'static str,
    #[serde(flatten)]
    pub interrupted: InterruptedRuns,
}

/// The runs that faults of one node have interrupted. A job's own failure or hang counts for no node.
#[derive(Debug, Default, Serialize, JsonSchema)]
#[schemars(rename = "FailedNodeRow")]
pub struct NodeRow {
    pub name: String,
    #[serde(flatten)]
    pub interrupted: InterruptedRuns,
    /// The hours in which it was down, drained or FAIL, planned ones too. Null means unknown.
    pub out_of_service_hours: Option<f64>,
    /// Its last reason in the period. Null: it had none, or that is unknown.
    pub last_reason: Option<String>,
}

/// Interrupted runs, and what they have cost.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct InterruptedRuns {
    pub runs: u64,
    /// The runs without stored times, such as imported ones. The other figures leave them out.
    pub runs_without_times: u64,
    /// The runs that another run has followed. This and the hours are null if no run has stored times.
    pub restarted_runs: Option<u64>,
    pub gpu_hours: Option<StandstillHours>,
    pub cpu_hours: Option<StandstillHours>,
}

/// The hours for which the GPUs or CPUs of jobs stood still, in the parts that the output of a job names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, JsonSchema)]
pub struct StandstillHours {
    pub total: f64,
    /// From the fault until the run's work was ended.
    pub to_notice: f64,
    /// Until all nodes had released the run, or were proven dead.
    pub to_end: f64,
    /// Until the next run got its nodes. This and `to_start` count only when that run has begun.
    pub waiting: f64,
    /// Until the next run began.
    pub to_start: f64,
}
