//! Fence operations.

use muster_proto::durable::{FenceRow, FenceState, RequestFence};
use muster_proto::wire::{FailingDevice, FenceList};
use schemars::JsonSchema;
use serde::Serialize;

/// Longest reason that is kept, bytes.
pub const FENCE_WHY_BYTES_MAX: usize = 1024;

/// How the cluster proves that the jobs of a lost node have ended.
#[derive(Serialize, JsonSchema)]
pub struct Fences {
    /// Whether fence.conf names an agent.
    configured: bool,
    /// ProofOfDeath.
    proof: String,
    /// Whether lost nodes are fenced without an operator.
    auto: bool,
    /// Operations that started in the last `window_s` seconds.
    started: u32,
    max_fences: u32,
    window_s: u32,
    /// Host list: nodes that keep a lease.
    leased: String,
    /// Host list: nodes that should keep a lease and do not.
    unleased: String,
    /// Host list: lost nodes whose jobs wait for a proof.
    lost: String,
    now_ms: u64,
    /// The oldest first.
    fences: Vec<Fence>,
    /// The devices whose last probe has failed.
    pub failing_devices: Vec<FailingFenceDevice>,
    /// Whether further devices are not probed, because several have failed alike.
    are_probes_paused: bool,
}

/// A fence device that could not prove that its node is off.
#[derive(Serialize, JsonSchema)]
pub struct FailingFenceDevice {
    pub node: String,
    pub level: u32,
    pub error: String,
}

/// One operation. A time is 0 until it has come.
#[derive(Serialize, JsonSchema)]
pub struct Fence {
    id: u64,
    node: String,
    /// Such as "requested", "calling", "failing", "off", "proven otherwise" or "cancelled".
    pub state: &'static str,
    /// The level of fence.conf that was tried last.
    level: u32,
    calls: u32,
    rounds_failed: u32,
    requested_ms: u64,
    started_ms: u64,
    /// When the agents confirmed that the node is off.
    off_ms: u64,
    ended_ms: u64,
    /// The operator, or "muster".
    pub by: String,
    forced: bool,
    why: String,
    /// The last answer of an agent, the obstacle, or the other proof.
    latest: String,
    /// The answer of the agents in the last call that has failed.
    failure: String,
    /// The time of the next try.
    next_ms: u64,
}

/// An operator's request to fence the node `name`.
pub fn fence_request(name: &str, why: &str, force: bool) -> RequestFence {
    let why = if why.is_empty() { "by an operator" } else { why }.to_owned();
    RequestFence { name: name.to_owned(), why, force, epoch: 0 }
}

impl From<&FenceList> for Fences {
    fn from(list: &FenceList) -> Self {
        Self {
            configured: list.configured,
            proof: if list.proof.is_empty() { "certain" } else { &list.proof }.to_owned(),
            auto: list.auto,
            started: list.started,
            max_fences: list.max_fences,
            window_s: list.window_s,
            leased: list.leased.clone(),
            unleased: list.unleased.clone(),
            lost: list.lost.clone(),
            now_ms: list.now_ms,
            fences: list.fences.iter().map(Fence::from).collect(),
            failing_devices: list.failing.iter().map(FailingFenceDevice::from).collect(),
            are_probes_paused: list.are_probes_paused,
        }
    }
}

impl From<&FailingDevice> for FailingFenceDevice {
    fn from(device: &FailingDevice) -> Self {
        let error = match device.is_distrusted {
            true => {
                format!("{} has said \"off\" while the node ran, and gives no proof until it says \"on\"", device.agent)
            }
            false => device.error.clone(),
        };
        Self { node: device.node.clone(), level: device.level, error }
    }
}

impl From<&FenceRow> for Fence {
    fn from(row: &FenceRow) -> Self {
        Self {
            id: row.fence,
            node: row.node_name.clone(),
            state: state(row),
            level: row.level,
            calls: row.call,
            rounds_failed: row.rounds,
            requested_ms: row.requested_ms,
            started_ms: row.started_ms,
            off_ms: row.off_ms,
            ended_ms: row.ended_ms,
            by: by(row),
            forced: row.force,
            why: row.why.clone(),
            latest: row.word.clone(),
            failure: row.failure.clone(),
            next_ms: row.next_ms,
        }
    }
}

/// The name of an operation's state.
fn state(row: &FenceRow) -> &'static str {
    match row.state() {
        FenceState::Requested if row.word.is_empty() => "requested",
        FenceState::Requested => "held back",
        FenceState::Started => "calling",
        FenceState::Failed => "failing",
        FenceState::Confirmed if row.ended_ms == 0 => "off, closing",
        FenceState::Confirmed => "off",
        FenceState::Superseded if row.ended_ms == 0 => "proven, closing",
        FenceState::Superseded => "proven otherwise",
        FenceState::Cancelled if row.ended_ms == 0 => "cancelled, closing",
        FenceState::Cancelled => "cancelled",
    }
}

fn by(row: &FenceRow) -> String {
    match (row.by_operator, row.by_name.as_str()) {
        (false, _) => "muster".to_owned(),
        (true, "") => row.by_uid.to_string(),
        (true, name) => name.to_owned(),
    }
}
