//! Which CPUs and GPUs each job and step has on this node.

use std::collections::BTreeMap;

use muster_dialect::step::StepId;
use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::{EnergyShare, GresAllocation};

use crate::agent::{AttemptKey, AttemptRow, Phase, StepRow};

/// By attempt and step; without a step, of the whole job. `None`: it uses nothing now, but has a report to come.
pub type Shares = BTreeMap<(AttemptKey, Option<u32>), Option<EnergyShare>>;

/// A job has its share from its prolog to the end of its epilog, except while it is suspended.
pub fn shares<'a>(attempts: impl Iterator<Item = &'a AttemptRow>, node_cpus: u32) -> Shares {
    let mut all = Shares::new();
    for row in attempts.filter(|row| row.phase() < Phase::Released || row.reports.iter().any(|it| !it.acked)) {
        let share = of_job(row, node_cpus);
        for step in &row.steps {
            let job = share.as_ref().filter(|_| step.exit.is_none());
            all.insert((row.key(), Some(step.step)), job.map(|job| of_step(row, step, job).unwrap_or(job.clone())));
        }
        all.insert((row.key(), None), share);
    }
    all
}

fn of_job(row: &AttemptRow, node_cpus: u32) -> Option<EnergyShare> {
    let prepare = row.prepare.as_ref().filter(|_| row.phase() < Phase::Released && !row.is_suspended())?;
    let (allocation, facts) = (prepare.allocation.as_ref()?, prepare.facts.as_ref()?);
    let cpus = if facts.whole_nodes { node_cpus } else { allocation.cpus };
    Some(EnergyShare { cpus, node_cpus, gpus: gpus(&allocation.gres) })
}

/// `None`: the step has all that its job has.
fn of_step(row: &AttemptRow, step: &StepRow, job: &EnergyShare) -> Option<EnergyShare> {
    let place = step.place.as_ref().filter(|place| StepId(step.step).is_normal() && !place.cores.is_empty())?;
    let job_cores = bits(&row.prepare.as_ref()?.allocation.as_ref()?.cores).count() as u32;
    let cpus = job.cpus.saturating_mul(bits(&place.cores).count() as u32).checked_div(job_cores)?;
    Some(EnergyShare { cpus, node_cpus: job.node_cpus, gpus: gpus(&place.gres) })
}

fn gpus(gres: &[GresAllocation]) -> BTreeMap<u32, u64> {
    let mut weights = BTreeMap::new();
    for held in gres.iter().filter(|it| it.name == GPU || is_part_of_gpu(&it.name)) {
        let weight = if held.name == GPU { 1 } else { held.count };
        weights.extend(bits(&held.indices).map(|index| (index, weight)));
    }
    weights
}

fn bits(bitmap: &[u8]) -> impl Iterator<Item = u32> {
    (0..bitmap.len() * 8).filter(|at| (bitmap[at / 8] >> (at % 8)) & 1 == 1).map(|at| at as u32)
}

/// How much `share` has of what a meter measures, and how much there is. `gpus`: as in a sample.
pub(super) fn part_and_whole(share: &EnergyShare, gpus: Option<&[u32]>) -> (u64, u64) {
    match gpus {
        None => (share.cpus.into(), share.node_cpus.into()),
        Some(gpus) => (gpus.iter().filter_map(|index| share.gpus.get(index)).sum(), gpus.len() as u64),
    }
}
