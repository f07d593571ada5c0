//! Steps of past runs. They are in a table of their own, sorted by job, attempt and step number.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use muster_dialect::step::StepId;
use muster_model::cluster::{Cluster, Job, Table, settle, step_id_of};
use muster_proto::durable::StepRecord;

use crate::context::ReplicaContext;
use crate::purge::Disk;
use crate::request::{Refusal, decode_row};

/// Rows that one read takes.
const CHUNK_ROWS: usize = 1_000;

/// See the module.
pub(super) struct PastSteps<'m> {
    member: &'m ReplicaContext,
    /// The SLUIDs of the jobs whose steps may still be on their way to the table.
    in_memory: Option<RangeInclusive<u64>>,
}

impl<'m> PastSteps<'m> {
    pub(super) fn new(member: &'m ReplicaContext, in_memory: Option<RangeInclusive<u64>>) -> Self {
        Self { member, in_memory }
    }

    /// The steps of the job's run.
    pub(super) fn of_run(&self, job: &Job) -> Result<Vec<StepRecord>, Refusal> {
        let Some(attempt) = job.shown_attempt() else { return Ok(Vec::new()) };
        let mut steps = BTreeMap::new();
        // Steps move from memory to the table. The table is read last, so that no step is missed.
        if self.in_memory.as_ref().is_some_and(|sluids| sluids.contains(&job.sluid())) {
            let records = |cluster: &Cluster| -> Vec<StepRecord> {
                cluster.past_steps.of_attempt(job.sluid(), attempt.number).map(|step| step.record()).collect()
            };
            steps.extend(self.member.local.read(records).into_iter().map(|step| (step_id_of(&step), step)));
        }
        let run = [&job.sluid().to_be_bytes()[..], &attempt.number.to_be_bytes()].concat();
        let to = [&run[..], &[u8::MAX; 5]].concat();
        let mut next = Some(run);
        while let Some(from) = next.take() {
            let rows = Disk(self.member).rows(Table::StepHistory, &from, &to, CHUNK_ROWS)?;
            if let Some((last, _)) = rows.get(CHUNK_ROWS - 1) {
                next = Some([&last[..], &[0]].concat());
            }
            for (key, value) in rows {
                let step = decode_row(Table::StepHistory, &key, &value)?;
                steps.insert(step_id_of(&step), step);
            }
        }
        steps.values_mut().for_each(|step| settle(step, &job.row, attempt));
        Ok(steps.into_values().collect())
    }

    /// `living` are the steps of a run that is in memory, in the order of `sacct`. Its oldest steps may be in the table.
    pub(super) fn with_older(&self, job: &Job, mut living: Vec<StepRecord>) -> Result<Vec<StepRecord>, Refusal> {
        let first = living.partition_point(|step| !StepId(step_id_of(step)).is_normal());
        let numbered = living.last().map_or(0, step_id_of) as usize + 1;
        if first == living.len() || living.len() - first == numbered {
            return Ok(living);
        }
        let mut steps: BTreeMap<u32, StepRecord> =
            self.of_run(job)?.into_iter().map(|it| (step_id_of(&it), it)).collect();
        steps.extend(living.drain(first..).map(|step| (step_id_of(&step), step)));
        living.extend(steps.into_values().filter(|step| StepId(step_id_of(step)).is_normal()));
        Ok(living)
    }
}
