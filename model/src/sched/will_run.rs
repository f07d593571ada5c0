//! `--test-only`: when and where a job would start beside the running jobs. Ignores the queue, as Slurm does.

use std::sync::Arc;

use muster_proto::durable::JobSpec;

use crate::inventory::InventoryPartition;
use crate::placement::feasible::feasible;
use crate::policy::{Denial, partition};
use crate::resources::JobClass;
use crate::sched::amounts::Amounts;
use crate::sched::class_plan::ClassPlan;
use crate::sched::demand::Demand;
use crate::sched::pool::{Pool, seconds};
use crate::sched::prepared::Prepared;
use crate::sched::queue::Scope;
use crate::sched::scopes::Scopes;
use crate::sched::standing::Standing;
use crate::sched::start_now::Found;
use crate::sched::timeline::Time;

/// An estimated start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Estimate {
    /// Cluster time.
    pub start_ms: u64,
    /// Total number of CPUs.
    pub cpus: u32,
    /// Host list.
    pub nodes: String,
    /// The partition in which it would start.
    pub partition: String,
}

/// The earliest start in any of the job's partitions. The queue of `standing` does not matter.
pub fn will_run(standing: &mut Standing, spec: &JobSpec) -> Result<Estimate, Denial> {
    let inventory = standing.pool.inventory.clone();
    feasible(&inventory, spec)?;
    let (now_ms, pool) = (standing.now_ms, &mut standing.pool);
    pool.pass_until(seconds(now_ms));
    let class = Arc::new(JobClass::of(spec));
    let from = seconds(spec.timing.begin_ms.saturating_add(999)).max(pool.now);
    let mut scopes = Scopes::new(inventory.clone());
    let accounting = standing.accounts.accounting();
    let choices = pool.reservations.choices(&class, accounting, &inventory);
    let choices: Vec<u32> = choices.into_iter().map(|choice| choice.map_or(0, |it| it.row.id)).collect();
    let places = choices.iter().flat_map(|reservation| {
        class.partitions.iter().map(|name| Scope { partition: name.clone(), reservation: *reservation })
    });
    let openings = places.filter_map(|scope| {
        scopes.add(&scope, &pool.reservations);
        let partition = scopes.get(&scope)?;
        partition::admits(&class, partition, &inventory, accounting, scope.reservation != 0).ok()?;
        let (start, estimate) = earliest_in(pool, &class, &scope, partition, from)?;
        pool.has_time_in(&scope, &class, u64::from(start) * 1_000).then_some((start, estimate))
    });
    let (start, earliest) = openings.min_by_key(|(start, _)| *start).ok_or(Denial::NodeConfig)?;
    Ok(Estimate { start_ms: if start == pool.now { now_ms } else { u64::from(start) * 1_000 }, ..earliest })
}

fn earliest_in(
    pool: &Pool,
    class: &Arc<JobClass>,
    scope: &Scope,
    partition: &InventoryPartition,
    from: Time,
) -> Option<(Time, Estimate)> {
    let prepared = Prepared::new(pool, class, scope, partition).ok()?;
    let estimate = |cpus, positions: Vec<u32>| {
        let (nodes, partition) = (pool.inventory.fold(positions), partition.rules.name.clone());
        Estimate { start_ms: 0, cpus, nodes, partition }
    };
    if from == pool.now && pool.has_licenses(&prepared) {
        let demand = Demand::of(&prepared, pool)?;
        if let Found::Nodes(allocation) = pool.find(&prepared, &demand, &pool.open_nodes(partition)) {
            let positions = allocation.nodes.iter().filter_map(|part| pool.inventory.position_of(part.node));
            let cpus = allocation.nodes.iter().map(|part| part.cpus).sum();
            return Some((from, estimate(cpus, positions.collect())));
        }
    }
    let mut plan = ClassPlan::new(prepared.into());
    plan.update(pool, partition).then_some(())?;
    let opening = plan.earliest(pool, from)?;
    let cpus = |(position, amounts): &(u32, Amounts)| {
        amounts.cores() * pool.inventory.node_type(*position).total.cpus_per_core()
    };
    let positions = opening.nodes.iter().map(|(position, _)| *position).collect();
    Some((opening.start, estimate(opening.nodes.iter().map(cpus).sum(), positions)))
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Policy, Timing};

    use super::*;
    use crate::sched::testing;
    use crate::sched::testing::{NOW_MS, World};

    fn spec(flags: &str) -> JobSpec {
        let class = testing::class(flags);
        let partitions = class.partitions.join(",");
        JobSpec {
            request: class.request,
            policy: Policy { partitions, ..Policy::default() },
            timing: Timing { time_limit_s: class.time_limit_s, ..Timing::default() },
            ..JobSpec::default()
        }
    }

    #[test]
    fn a_job_would_start_when_who_runs_has_ended() {
        let mut world = World::golden();
        world.runs(9, "n1", 0b1111, 100);
        world.runs(8, "n2", 0b0001, 300);
        let mut standing = world.standing();
        let mut at = |flags: &str| {
            will_run(&mut standing, &spec(flags)).map(|e| ((e.start_ms - NOW_MS) / 1_000, e.cpus, e.nodes))
        };
        assert_eq!(at("-n1"), Ok((0, 1, "n2".into())));
        assert_eq!(at("-N1 -n4 -w n1"), Ok((100, 4, "n1".into())));
        assert_eq!(at("-N4 -n16"), Ok((300, 16, "n[1-4]".into())));
        assert_eq!(at("-N99"), Err(Denial::NodeConfig));
    }
}
