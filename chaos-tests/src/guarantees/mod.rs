//! One checker for each guarantee. Each is a pure function of the recorded run and the replicas' states after healing.

mod burst_buffers;
mod energy_counted_once;
mod honest_status;
mod no_limit_exceeded;
mod no_second_run;
mod p10_always_on;
mod p11_no_poison;
mod p12_no_harm_on_a_guess;
mod p13_one_path_is_enough;
mod p14_results_are_true;
mod p15_repairs_itself;
mod p1_acked_is_durable;
mod p2_exactly_once;
mod p3_one_run_at_a_time;
mod p4_no_oversubscription;
mod p5_jobs_outlive_controllers;
mod p6_one_voice;
mod p7_honest_reads;
mod p8_same_state;
mod p9_fast_failover;
mod racks;
mod recovery;
mod site_features;
mod usage_counted_once;
mod within_power_budget;

use std::collections::BTreeMap;

use muster_proto::durable::NodeEnergy;

pub(crate) use energy_counted_once::NODE_WATTS;

use crate::oracle::Seen;
use crate::oracle::accounts::PastRun;
use crate::oracle::results::RecordedRun;
pub use no_limit_exceeded::highest_loads;

/// A job in a replica's state after healing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FinalJob {
    /// Never reused.
    pub sluid: u64,
    /// Slurm's number.
    pub job_id: u32,
    /// Its name.
    pub name: String,
    /// For an array task: sluid of the array's own record.
    pub array: Option<u64>,
    /// Its task number.
    pub task: Option<u32>,
    /// (attempt, nodes of its allocation)
    pub attempts: Vec<(u32, Vec<String>)>,
    /// Whether it has ended, and nothing of it is left on any node.
    pub finished: bool,
    /// Slurm's name of its state.
    pub state: String,
    /// Whether it has a script.
    pub batch: bool,
    /// Whether it has to be released before it can run.
    pub held: bool,
}

/// A replica's state after healing.
#[derive(Clone, Debug)]
pub struct FinalState {
    /// Name of the replica.
    pub name: String,
    /// Applied log index.
    pub index: u64,
    /// Digest of the state at that index.
    pub digest: u128,
    /// By sluid.
    pub jobs: BTreeMap<u64, FinalJob>,
    /// Values of the registers that clients write.
    pub registers: BTreeMap<String, String>,
    /// Broken invariants of the state machine.
    pub broken: Vec<String>,
    /// All runs that are over.
    pub history: Vec<RecordedRun>,
    /// `None`: the run has no accounts.
    pub books: Option<Books>,
}

/// What a replica has recorded for accounting.
#[derive(Clone, Debug)]
pub struct Books {
    /// All runs that are over.
    pub runs: Vec<PastRun>,
    /// What each user, account and QOS was charged, if anything.
    pub cpu_seconds: BTreeMap<String, u64>,
    /// The energy of each node.
    pub energy: Vec<NodeEnergy>,
    /// The longest time that can have passed between the start of the run and its last command.
    pub elapsed_ms: u64,
}

/// All violations. Each begins with the name of its guarantee.
pub fn breaches(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let mut checks = vec![
        ("P3 one-run-at-a-time", p3_one_run_at_a_time::check(seen)),
        ("P4 no-oversubscription", p4_no_oversubscription::check(seen)),
        ("P8 same-state", p8_same_state::check(states)),
        ("P11 no-poison", p11_no_poison::check(seen)),
        ("P14 results-are-true", p14_results_are_true::check(seen, states)),
        ("no-second-run", no_second_run::check(seen)),
    ];
    // A restore loses what was acknowledged after its snapshot.
    if seen.restored_ms.is_none() {
        checks.extend([
            ("P1 acked-is-durable", p1_acked_is_durable::check(seen, states)),
            ("P2 exactly-once", p2_exactly_once::check(seen, states)),
            ("P5 jobs-outlive-controllers", p5_jobs_outlive_controllers::check(seen, states)),
            ("P6 one-voice", p6_one_voice::check(seen, states)),
            ("P7 honest-reads", p7_honest_reads::check(seen)),
            ("P9 fast-failover", p9_fast_failover::check(seen)),
            ("P10 always-on", p10_always_on::check(seen)),
            ("P12 no-harm-on-a-guess", p12_no_harm_on_a_guess::check(seen)),
            ("P13 one-path-is-enough", p13_one_path_is_enough::check(seen)),
            ("P15 repairs-itself", p15_repairs_itself::check(seen)),
            ("honest-status", honest_status::check(seen)),
            ("racks", racks::check(seen, states)),
            ("recovery", recovery::check(seen, states)),
            ("site-features", site_features::check(seen, states)),
            ("burst-buffers", burst_buffers::check(seen, states)),
            ("usage-counted-once", usage_counted_once::check(seen, states)),
            ("energy-counted-once", energy_counted_once::check(states)),
            ("no-limit-exceeded", no_limit_exceeded::check(states)),
            ("within-power-budget", within_power_budget::check(seen)),
        ]);
    }
    let named =
        checks.into_iter().flat_map(|(name, found)| found.into_iter().map(move |line| format!("{name}: {line}")));
    named.collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{FinalJob, FinalState};
    use crate::oracle::{Run, Seen, Submit, Told};

    pub(super) fn accepted(name: &str, job_id: u32, sluid: u64) -> Seen {
        let submit = Submit { asked_ms: 1, told_ms: 2, told: Told::Accepted { job_id, sluid } };
        Seen { submits: [(name.to_owned(), submit)].into(), ..Seen::default() }
    }

    pub(super) fn state_with(jobs: &[(u64, u32, &str)]) -> FinalState {
        let job = |&(sluid, job_id, name): &(u64, u32, &str)| {
            let (name, state) = (name.to_owned(), "COMPLETED".to_owned());
            let (array, task, attempts, held) = (None, None, Vec::new(), false);
            (sluid, FinalJob { sluid, job_id, name, array, task, attempts, finished: true, state, batch: false, held })
        };
        FinalState {
            name: "c1".into(),
            index: 9,
            digest: 0,
            jobs: jobs.iter().map(job).collect(),
            registers: BTreeMap::new(),
            broken: Vec::new(),
            history: Vec::new(),
            books: None,
        }
    }

    pub(super) fn run(sluid: u64, attempt: u32, node: &str, began_ms: u64, over_ms: Option<u64>) -> Run {
        let node = node.to_owned();
        Run { sluid, attempt, step: 0, node, cores: vec![1], began_ms, over_ms, ..Run::default() }
    }
}
