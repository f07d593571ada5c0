//! Chooses between a larger and a smaller request, and gives the result to the front ends.

use muster_proto::wire;
use schemars::JsonSchema;
use serde::Serialize;

use super::trial::{Trial, TryRequest, asked};
use super::{less, more};
use crate::records::Job;

/// The advice that the controller has sent.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct NextRun {
    /// The options to change next time. They hold only together.
    pub advice: Vec<Advice>,
    /// Sentences about what no change of an option is known to mend.
    pub advice_notes: Vec<String>,
}

/// A change of the next submission.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Advice {
    /// An option of sbatch, such as --mem.
    pub option: String,
    /// Its value, as sbatch takes it.
    pub value: String,
    /// The same as a number: minutes, MiB or a count.
    pub amount: u64,
    /// The reason, in sentences.
    pub why: String,
}

impl NextRun {
    /// Empty unless the records were listed with `with_advice`.
    pub fn of(jobs: &[Job]) -> Self {
        let mut next = Self::default();
        for wire::Advice { option, value, amount, why } in jobs.iter().flat_map(|job| &job.info.advice).cloned() {
            if option.is_empty() {
                next.advice_notes.push(why);
            } else {
                next.advice.push(Advice { option, value, amount, why });
            }
        }
        next
    }

    /// All changes, as a part of sbatch's command line.
    pub fn options(&self) -> String {
        self.advice.iter().map(|it| format!("{}={}", it.option, it.value)).collect::<Vec<_>>().join(" ")
    }
}

/// The advice for one job, or for tasks of one array.
pub fn advise(jobs: &[Job], try_request: TryRequest<'_>) -> Vec<wire::Advice> {
    let runs: Vec<&Job> = jobs.iter().filter(|job| job.is_placed() && job.status().base.is_finished()).collect();
    let Some(first) = runs.first() else { return Vec::new() };
    let trial = Trial { asked: asked(first), try_request };
    // One set of options fits neither the components of a heterogeneous job, nor tasks that an update has made unequal.
    if first.row.het_job_id != 0 || runs.iter().any(|job| asked(job).request != trial.asked.request) {
        return Vec::new();
    }
    if jobs.iter().all(less::has_shown_its_needs) { less::advise(&runs, &trial) } else { more::advise(&runs, &trial) }
}
