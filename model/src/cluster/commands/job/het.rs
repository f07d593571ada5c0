//! `SubmitJob` with several components. Each is submitted like any job, so that it counts for the limits of the next.
//! If one is refused, the same command removes the others again.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::het::COMPONENTS_MAX;
use muster_proto::durable::{Answer, JobSpec, Origin, SubmitJob};

use super::filtered::filter_message;
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::cluster::Cluster;
use crate::policy::named_nodes::NamedNodes;

/// Free job ids that are tried as the first of a heterogeneous job, after `MaxJobId` was reached.
const FIRST_IDS_MAX: usize = 1_000;

impl Cluster {
    pub(crate) fn submit_het_job(&mut self, origin: &Origin, command: &SubmitJob) -> CommandResult {
        if command.components.len() >= COMPONENTS_MAX as usize {
            return Err(errno::ESLURM_INVALID_HET_JOB_COMP_TOO_LARGE.into());
        }
        if command.spec.iter().chain(&command.components).any(|spec| spec.array.is_some()) {
            return Err(errno::ESLURM_INVALID_ARRAY.into());
        }
        let size = command.components.len() as u32 + 1;
        let job_id = self.find_consecutive_ids(size).ok_or(errno::ESLURM_MAX_JOB_COUNT)?;
        let (sluid, submitted) = (self.meta.next_sluid, self.counters().submitted);
        if let Err(refusal) = self.submit_components(origin, command, job_id, size) {
            (sluid..self.meta.next_sluid).rev().for_each(|component| self.forget_job(component));
            self.counters().submitted = submitted;
            return Err(refusal);
        }
        Ok(Answer { sluid, job_id, message: filter_message(command.filtered.as_ref()), ..done() })
    }

    /// The first of `count` free job ids. The next jobs get them.
    fn find_consecutive_ids(&mut self, count: u32) -> Option<u32> {
        let last = self.settings()?.max_job_id;
        for _ in 0..FIRST_IDS_MAX {
            let first = self.mint_job_id();
            if (first..first.checked_add(count)?).all(|id| id <= last && !self.jobs.has_job_id(id)) {
                self.meta.next_job_id = first;
                return Some(first);
            }
        }
        None
    }

    fn submit_components(
        &mut self,
        origin: &Origin,
        command: &SubmitJob,
        job_id: u32,
        size: u32,
    ) -> Result<(), Refusal> {
        let first = command.spec.as_ref().ok_or(errno::ESLURM_NOT_SUPPORTED)?;
        if command.components.iter().any(|it| it.request.external != first.request.external) {
            return Err(Refusal::new(errno::ESLURM_INVALID_EXTERNAL_JOB, "all components are external, or none"));
        }
        let mut sluids = vec![self.submit_job(origin, command)?.sluid];
        for spec in &command.components {
            let further = SubmitJob {
                spec: Some(component(first, spec)),
                filtered: command.filtered.clone(),
                ..SubmitJob::default()
            };
            sluids.push(self.submit_job(origin, &further)?.sluid);
        }
        for (offset, sluid) in (0..).zip(&sluids) {
            self.edit_job(*sluid, |row| (row.het_job_id, row.het_offset, row.het_size) = (job_id, offset, size));
        }
        let longest_s = command.components.iter().map(|spec| spec.hang_timeout_s).fold(first.hang_timeout_s, u32::max);
        self.share_hang_timeout(sluids[0], longest_s);
        self.check_separate_nodes(&sluids)
    }

    /// Refuses components that evidently cannot have nodes of their own.
    fn check_separate_nodes(&self, sluids: &[u64]) -> Result<(), Refusal> {
        let inventory = self.inventory();
        let jobs = || sluids.iter().filter_map(|sluid| self.jobs.get(*sluid));
        let names: BTreeSet<&String> = jobs().flat_map(|job| &job.interned().class.partitions).collect();
        let partitions = names.into_iter().filter_map(|name| inventory.partitions.get(name));
        let nodes: usize = partitions.map(|it| it.positions.len()).sum();
        let needed: usize = jobs().map(|job| job.request().min_nodes as usize).sum();
        let named = jobs().filter_map(|job| NamedNodes::of(job.request(), &inventory));
        let mut required = named.flat_map(|nodes| nodes.required.to_vec());
        let mut seen = BTreeSet::new();
        if needed <= nodes.min(inventory.nodes.len()) && required.all(|position| seen.insert(position)) {
            return Ok(());
        }
        let why = "each component of a heterogeneous job needs nodes of its own";
        Err(Refusal::new(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE, why))
    }
}

/// A further component, with what it shares with the first one.
fn component(first: &JobSpec, own: &JobSpec) -> JobSpec {
    let mut spec = own.clone();
    // As in Slurm, only the first component sends mail.
    spec.notify.mail_types = 0;
    (spec.kind, spec.identity, spec.alloc_host) = (first.kind, first.identity.clone(), first.alloc_host.clone());
    (spec.script, spec.exec.environment) = (first.script.clone(), first.exec.environment.clone());
    spec
}
