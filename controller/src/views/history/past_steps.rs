//! Steps of past runs. They are in a table of their own, sorted by job, attempt and step number.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use muster_dialect::step::StepId;
use muster_model::cluster::{Cluster, Job, Table, settle, step_id_of};
use muster_proto::durable::{Attempt, StepRecord};
use muster_raft_store::KeyAndValue;

use crate::context::ReplicaContext;
use crate::purge::Disk;
use crate::request::{Refusal, decode_row};

/// Rows that one read takes.
const CHUNK_ROWS: usize = 1_000;
/// Rows that are read ahead for a few hundred runs.
const AHEAD_ROWS_MAX: usize = 4_000;

/// See the module.
pub(super) struct PastSteps<'m> {
    member: &'m ReplicaContext,
    /// The SLUIDs of the jobs whose steps may still be on their way to the table.
    in_memory: Option<RangeInclusive<u64>>,
    /// All rows of some runs, by the prefix of their keys.
    ahead: BTreeMap<Vec<u8>, Vec<KeyAndValue>>,
}

impl<'m> PastSteps<'m> {
    pub(super) fn new(member: &'m ReplicaContext, in_memory: Option<RangeInclusive<u64>>) -> Self {
        Self { member, in_memory, ahead: BTreeMap::new() }
    }

    /// Reads the steps of these runs together, which is faster than one run after the other.
    pub(super) fn read_ahead<'j>(&mut self, jobs: impl Iterator<Item = &'j Job>) -> Result<(), Refusal> {
        let stored = jobs.filter(|job| !self.may_be_in_memory(job));
        let runs: BTreeSet<Vec<u8>> = stored.filter_map(|job| Some(run_prefix(job, job.shown_attempt()?))).collect();
        let prefixes: Vec<&[u8]> = runs.iter().map(Vec::as_slice).collect();
        let groups = Disk(self.member).groups(Table::StepHistory, &prefixes, AHEAD_ROWS_MAX)?;
        self.ahead = runs.into_iter().zip(groups).collect();
        Ok(())
    }

    /// The steps of the job's run.
    pub(super) fn of_run(&self, job: &Job) -> Result<Vec<StepRecord>, Refusal> {
        let Some(attempt) = job.shown_attempt() else { return Ok(Vec::new()) };
        let mut steps = BTreeMap::new();
        // Steps move from memory to the table. The table is read last, so that no step is missed.
        if self.may_be_in_memory(job) {
            let records = |cluster: &Cluster| -> Vec<StepRecord> {
                cluster.past_steps.of_attempt(job.sluid(), attempt.number).map(|step| step.record()).collect()
            };
            steps.extend(self.member.local.read(records).into_iter().map(|step| (step_id_of(&step), step)));
        }
        let run = run_prefix(job, attempt);
        match self.ahead.get(&run) {
            Some(rows) => add_rows(rows, &mut steps)?,
            None => self.read_run(run, &mut steps)?,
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

    fn may_be_in_memory(&self, job: &Job) -> bool {
        self.in_memory.as_ref().is_some_and(|sluids| sluids.contains(&job.sluid()))
    }

    fn read_run(&self, run: Vec<u8>, steps: &mut BTreeMap<u32, StepRecord>) -> Result<(), Refusal> {
        let to = [&run[..], &[u8::MAX; 5]].concat();
        let mut next = Some(run);
        while let Some(from) = next.take() {
            let rows = Disk(self.member).rows(Table::StepHistory, &from, &to, CHUNK_ROWS)?;
            if let Some((last, _)) = rows.get(CHUNK_ROWS - 1) {
                next = Some([&last[..], &[0]].concat());
            }
            add_rows(&rows, steps)?;
        }
        Ok(())
    }
}

fn run_prefix(job: &Job, attempt: &Attempt) -> Vec<u8> {
    [&job.sluid().to_be_bytes()[..], &attempt.number.to_be_bytes()].concat()
}

fn add_rows(rows: &[KeyAndValue], steps: &mut BTreeMap<u32, StepRecord>) -> Result<(), Refusal> {
    for (key, value) in rows {
        let step = decode_row(Table::StepHistory, key, value)?;
        steps.insert(step_id_of(&step), step);
    }
    Ok(())
}
