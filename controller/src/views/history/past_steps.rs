//! Steps of past runs. They are in a table of their own, sorted by job, attempt and step number.

use std::collections::{BTreeMap, VecDeque};

use muster_dialect::errno;
use muster_dialect::step::StepId;
use muster_model::cluster::{Job, Table, settle, step_id_of};
use muster_proto::durable::StepRecord;

use crate::context::ReplicaContext;
use crate::request::{Refusal, decode_row};

/// Rows that the first read takes: the steps of one run, and few others.
const FIRST_ROWS: usize = 4;
/// Rows that one read takes at most.
const CHUNK_ROWS_MAX: usize = 256;

/// Reads each row once, if runs are requested in the order of the table. Runs that follow each other there are read together.
pub(super) struct PastSteps<'m> {
    member: &'m ReplicaContext,
    read: VecDeque<(Vec<u8>, Vec<u8>)>,
    /// All rows before this key were read or skipped.
    next: Vec<u8>,
    /// Rows that the last read took.
    chunk_rows: usize,
    /// Rows that were read but not requested.
    skipped_rows: usize,
}

impl<'m> PastSteps<'m> {
    pub(super) fn of(member: &'m ReplicaContext) -> Self {
        Self { member, read: VecDeque::new(), next: Vec::new(), chunk_rows: 0, skipped_rows: 0 }
    }

    /// The steps of the job's run. Runs must be requested in ascending order of sluid and attempt.
    pub(super) fn of_run(&mut self, job: &Job) -> Result<Vec<StepRecord>, Refusal> {
        let Some(attempt) = job.shown_attempt() else { return Ok(Vec::new()) };
        let mut steps = BTreeMap::new();
        // Steps move from memory to the table. The table is read last, so that no step is missed.
        let records = |cluster: &muster_model::cluster::Cluster| -> Vec<StepRecord> {
            cluster.past_steps.of_attempt(job.sluid(), attempt.number).map(|step| step.record()).collect()
        };
        steps.extend(self.member.local.read(records).into_iter().map(|step| (step_id_of(&step), step)));
        let run = [&job.sluid().to_be_bytes()[..], &attempt.number.to_be_bytes()].concat();
        while let Some(value) = self.next_of(job.sluid(), &run)? {
            let step = decode_row(Table::StepHistory, &run, &value)?;
            steps.insert(step_id_of(&step), step);
        }
        steps.values_mut().for_each(|step| settle(step, attempt));
        Ok(steps.into_values().collect())
    }

    /// `living` are the steps of a run that is in memory, in the order of `sacct`. Its oldest steps may be in the table.
    pub(super) fn with_older(&mut self, job: &Job, mut living: Vec<StepRecord>) -> Result<Vec<StepRecord>, Refusal> {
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

    /// The next row whose key begins with `run`.
    fn next_of(&mut self, sluid: u64, run: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
        loop {
            while self.read.front().is_some_and(|(key, _)| &key[..] < run) {
                self.read.pop_front();
                self.skipped_rows += 1;
            }
            match self.read.front() {
                Some((key, _)) if key.starts_with(run) => return Ok(self.read.pop_front().map(|(_, value)| value)),
                Some(_) => return Ok(None),
                None if &self.next[..] > run && !self.next.starts_with(run) => return Ok(None),
                None => self.read_more(sluid, run)?,
            }
        }
    }

    /// Reads ahead by at most as many jobs as rows, because the steps of all following jobs may have been purged.
    fn read_more(&mut self, sluid: u64, run: &[u8]) -> Result<(), Refusal> {
        let from = std::mem::take(&mut self.next).max(run.to_vec());
        let are_apart = self.skipped_rows * 2 >= self.chunk_rows;
        self.chunk_rows = if are_apart { FIRST_ROWS } else { (self.chunk_rows * 2).min(CHUNK_ROWS_MAX) };
        self.skipped_rows = 0;
        let to = (sluid + self.chunk_rows as u64).to_be_bytes();
        let rows = self.member.local.replica.rows(Table::StepHistory, &from, Some(&to), self.chunk_rows);
        let rows = rows.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?;
        self.next = match rows.last() {
            Some((last, _)) if rows.len() == self.chunk_rows => [&last[..], &[0]].concat(),
            _ => to.to_vec(),
        };
        self.read.extend(rows);
        Ok(())
    }
}
