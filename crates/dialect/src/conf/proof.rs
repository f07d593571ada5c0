//! `ProofOfDeath` and `LeaseSec` of `fence.conf`: additional proof that the work of a lost node is over. A report of
//! the node, a new boot, a confirmed fence and an operator's confirmation always count.

use super::diagnostics::Findings;
use super::fields::Fields;
use crate::timing::{LEASE_HEARTBEATS_MIN, heartbeat_ms, lease_min_s};

/// Shortest default of `LeaseSec`: enough for a restart of noded, and for a reboot of a switch.
const LEASE_DEFAULT_S: u32 = 300;
/// From this size on, each node has five witnesses, and `witness` is the default.
const WITNESS_DEFAULT_NODES: usize = 6;

/// `ProofOfDeath`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Proof {
    /// `certain`: no additional proof.
    #[default]
    Certain,
    /// `lease`: the end of the node's lease. The node ends its own work when no leader has renewed it for `LeaseSec`.
    Lease,
    /// `timeout`: no answer for `SlurmdTimeout`, as in Slurm. Unsafe: the job may still run
    /// there when it is started again.
    Timeout,
    /// `witness`: a lease that other nodes extend while they have no leader either.
    Witness,
}

/// The values in the file, in the order of [`Proof`].
pub(super) const NAMES: [&str; 4] = ["certain", "lease", "timeout", "witness"];

impl Proof {
    /// The value in `scontrol show config`.
    pub fn shown(self) -> &'static str {
        match self {
            Proof::Certain => NAMES[0],
            Proof::Lease => NAMES[1],
            Proof::Timeout => "timeout (UNSAFE: a job may run twice)",
            Proof::Witness => NAMES[3],
        }
    }

    /// Whether nodes keep leases.
    pub fn has_leases(self) -> bool {
        matches!(self, Proof::Lease | Proof::Witness)
    }

    /// The proof of a site that names none.
    pub(super) fn implied(nodes: usize, slurmd_timeout_s: u32) -> Self {
        let has_witnesses = nodes >= WITNESS_DEFAULT_NODES && slurmd_timeout_s != 0;
        if has_witnesses { Proof::Witness } else { Proof::Certain }
    }
}

/// Whether a site with fence agents can get leases without asking for them. Its files must stay valid, and a watchdog that
/// they name must not begin to reset nodes.
pub(super) fn may_imply_leases(fields: &Fields, slurmd_timeout_s: u32) -> bool {
    let is_long_enough = fields.number_u32("LeaseSec").is_none_or(|lease_s| lease_s >= lease_min_s(slurmd_timeout_s));
    is_long_enough && fields.text("WatchdogDevice").is_none()
}

/// The proof, and `LeaseSec`: 0 where it does not count.
pub(super) fn read(fields: &Fields, implied: Proof, slurmd_timeout_s: u32, findings: &mut Findings) -> (Proof, u32) {
    let at = fields.place("ProofOfDeath");
    let proof = match fields.text("ProofOfDeath").map(str::to_ascii_lowercase).as_deref() {
        Some("lease") => Proof::Lease,
        Some("timeout") => Proof::Timeout,
        Some("witness") => Proof::Witness,
        Some(_) => Proof::Certain,
        None => implied,
    };
    let lease_s = fields.number_u32("LeaseSec");
    match (proof, lease_s) {
        (Proof::Lease, None) => findings.error(at, "ProofOfDeath=lease needs LeaseSec"),
        (Proof::Lease | Proof::Witness, _) => {
            let lease_s = lease_s.unwrap_or(slurmd_timeout_s.max(LEASE_DEFAULT_S));
            if slurmd_timeout_s == 0 {
                let why = "with SlurmdTimeout=0 no node is ever lost: its work would end for nothing";
                findings.error(at, format!("ProofOfDeath={}: {why}", proof.shown()));
            }
            check_length(fields, lease_s, slurmd_timeout_s, findings);
            return (proof, lease_s);
        }
        (Proof::Timeout, _) => {
            let why = "a node that is only cut off runs its job beside the repeat of it elsewhere";
            findings.warn(at, format!("ProofOfDeath=timeout is unsafe: {why}"));
        }
        (Proof::Certain, Some(_)) => {
            findings.warn(fields.place("LeaseSec"), "LeaseSec counts only with ProofOfDeath=lease or witness");
        }
        (Proof::Certain, None) => {}
    }
    (proof, 0)
}

fn check_length(fields: &Fields, lease_s: u32, slurmd_timeout_s: u32, findings: &mut Findings) {
    let beat_ms = heartbeat_ms(slurmd_timeout_s);
    let least_s = lease_min_s(slurmd_timeout_s);
    if lease_s < least_s {
        let why =
            format!("nodes speak every {beat_ms} ms, and {LEASE_HEARTBEATS_MIN} times in a lease: {least_s} at least");
        findings.error(fields.place("LeaseSec"), format!("LeaseSec={lease_s} is too short: {why}"));
    }
}
