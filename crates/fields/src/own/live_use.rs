//! Adds what running steps have used to the records of their jobs, which have only the steps that have ended.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_proto::durable::{StepRecord, StepState};
use muster_proto::measures::add_measure;
use muster_proto::wire::{LiveUse, MeasureJobs, NodeMeasures, StepInfo};

use super::JobRecords;

impl JobRecords {
    /// The question whose answer [`Self::add_live`] takes. `None`: no member runs.
    pub fn live_question(&self) -> Option<MeasureJobs> {
        let running = self.members.iter().filter(|job| job.is_placed() && !job.is_pending());
        let running = running.filter(|job| !job.status().base.is_finished() || job.info.steps.iter().any(is_running));
        let sluids: Vec<u64> = running.map(|job| job.row.sluid).collect();
        (!sluids.is_empty()).then_some(MeasureJobs { sluids })
    }

    /// Returns a host list of the nodes that have not answered about a running step.
    pub fn add_live(&mut self, mut live: LiveUse) -> String {
        let mut unmeasured = BTreeSet::new();
        for job in &mut self.members {
            let used = live.jobs.remove(&job.row.sluid).unwrap_or_default();
            if let (Some(attempt), Some(profile)) = (job.row.attempts.last_mut(), &used.profile) {
                attempt.profile.get_or_insert_default().add_nodes(profile);
            }
            for step in job.info.steps.iter_mut().filter(|step| is_running(step)) {
                unmeasured.extend(add_to_step(step, &used.measures));
            }
        }
        hostlist::fold(&Vec::from_iter(unmeasured))
    }
}

fn is_running(info: &StepInfo) -> bool {
    let progress = info.step.as_ref().and_then(|step| step.progress.as_ref());
    progress.is_some_and(|it| matches!(it.state(), StepState::Running | StepState::Completing))
}

/// Returns the nodes without an answer.
fn add_to_step(info: &mut StepInfo, answers: &[NodeMeasures]) -> BTreeSet<String> {
    let mut unmeasured = BTreeSet::from_iter(hostlist::parse(&info.nodes).unwrap_or_default());
    let Some(StepRecord { spec: Some(spec), progress: Some(progress), .. }) = &mut info.step else { return unmeasured };
    for answer in answers.iter().filter(|it| it.step_id == spec.step_id) {
        unmeasured.remove(&answer.node);
        for measure in &answer.measures {
            add_measure(&mut progress.usage.measures, measure);
        }
    }
    unmeasured
}

#[cfg(test)]
mod tests {
    use muster_dialect::state::JobState;
    use muster_proto::durable::measure::Kind;
    use muster_proto::measures::of_task;
    use muster_proto::wire::JobUse;

    use super::super::Efficiency;
    use super::super::testing::{add_step, ended, records};
    use super::*;

    fn with_step(state: StepState) -> JobRecords {
        records(vec![ended(JobState::Cancelled, |job| {
            add_step(job, 1, 1).set_state(state);
            job.info.steps[0].nodes = "n[1-3]".to_owned();
        })])
    }

    fn answer_of_n1() -> LiveUse {
        let measures = vec![of_task(Kind::CpuMs, 7_000, 0, 0)];
        let measures = vec![NodeMeasures { node: "n1".to_owned(), measures, ..NodeMeasures::default() }];
        LiveUse { jobs: [(800, JobUse { measures, profile: None })].into() }
    }

    #[test]
    fn a_running_step_gets_the_answers_and_names_its_silent_nodes() {
        let mut job = with_step(StepState::Running);
        assert_eq!(job.live_question().unwrap().sluids, [800]);
        assert_eq!(job.add_live(answer_of_n1()), "n[2-3]");
        assert_eq!(Efficiency::of(job.members()).used_cpu_ms, Some(7_000));
    }

    #[test]
    fn an_ended_step_is_neither_asked_nor_counted_twice() {
        let mut job = with_step(StepState::Ended);
        assert_eq!(job.live_question(), None);
        assert_eq!(job.add_live(answer_of_n1()), "");
        assert_eq!(Efficiency::of(job.members()).used_cpu_ms, Some(1_000));
    }
}
