//! How many jobs run and wait: in all, in each partition, and for each reason.

use std::cmp::Reverse;

use muster_dialect::state::JobState;
use schemars::JsonSchema;
use serde::Serialize;

use crate::records::Job;

/// Each task of an array counts as a job, as in `squeue --array`.
#[derive(Default, Serialize, JsonSchema)]
pub struct QueueCounts {
    #[serde(flatten)]
    all: Counts,
    /// The records that were counted. The waiting tasks of an array have one.
    records: u64,
    /// Those with jobs, by name. A waiting job counts in each of its partitions.
    partitions: Vec<InPartition>,
    /// The most frequent comes first.
    reasons: Vec<Waiting>,
}

#[derive(Clone, Copy, Default, Serialize, JsonSchema)]
struct Counts {
    running: u64,
    pending: u64,
}

/// The jobs of one partition.
#[derive(Serialize, JsonSchema)]
struct InPartition {
    name: String,
    #[serde(flatten)]
    counts: Counts,
}

/// The jobs that wait for one reason.
#[derive(Serialize, JsonSchema)]
struct Waiting {
    reason: &'static str,
    jobs: u64,
    /// How many of these jobs cannot start until they or the configuration are changed.
    stuck_jobs: u64,
}

impl QueueCounts {
    pub fn add(&mut self, job: &Job) {
        let jobs = job.count();
        self.records += 1;
        let counts = match job.status().base {
            JobState::Running => Counts { running: jobs, pending: 0 },
            JobState::Pending => Counts { running: 0, pending: jobs },
            _ => return,
        };
        self.all.add(counts);
        for name in job.info.effective_partition.split(',') {
            match self.partitions.binary_search_by(|it| it.name.as_str().cmp(name)) {
                Ok(at) => self.partitions[at].counts.add(counts),
                Err(at) => self.partitions.insert(at, InPartition { name: name.to_owned(), counts }),
            }
        }
        if counts.pending != 0 {
            self.add_reason(job.reason_word(), jobs, if job.is_stuck() { jobs } else { 0 });
        }
    }

    fn add_reason(&mut self, reason: &'static str, jobs: u64, stuck_jobs: u64) {
        match self.reasons.iter_mut().find(|it| it.reason == reason) {
            Some(known) => {
                known.jobs += jobs;
                known.stuck_jobs += stuck_jobs;
            }
            None => self.reasons.push(Waiting { reason, jobs, stuck_jobs }),
        }
        self.reasons.sort_by_key(|it| Reverse(it.jobs));
    }
}

impl Counts {
    fn add(&mut self, more: Self) {
        self.running += more.running;
        self.pending += more.pending;
    }
}
