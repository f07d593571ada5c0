//! The components of a heterogeneous job exist together, wait together and start together.

use muster_dialect::state::JobState;
use muster_proto::durable::JobKind;

use super::state::Violation;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    pub(super) fn check_het_jobs(&self, found: &mut Vec<Violation>) {
        for job in self.jobs.iter().filter(|job| job.is_het()) {
            let why = self.het_contradiction(job);
            found.extend(why.map(|why| Violation::JobState { sluid: job.sluid(), why: why.to_owned() }));
        }
    }

    fn het_contradiction(&self, job: &Job) -> Option<&'static str> {
        let all: Vec<_> = self.jobs.components(job).filter(|it| it.components() == job.components()).collect();
        let start = |job: &Job| job.newest_attempt().map(|attempt| (attempt.number, attempt.start_ms));
        let waits = |job: &Job| job.state() == JobState::Pending;
        Some(match () {
            () if all.len() != job.row.het_size as usize => "a component is missing",
            () if all[0].row.job_id + job.row.het_offset != job.row.job_id => "job ids of components are apart",
            () if waits(all[0]) != waits(job) => "only some components wait",
            () if start(all[0]) != start(job) => "components did not start together",
            () if all[0].state().is_finished() && !job.state().is_finished() && job.kind() != JobKind::Run => {
                "a component runs without the first one"
            }
            () => return None,
        })
    }
}
