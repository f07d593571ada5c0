//! An administrator may change the site between a plan and its entry in the log. Such a plan must do no harm.

use std::borrow::Cow;

use muster_proto::durable::{Allocation, CommitPlan, command::Body};

use crate::accounting::Owner;
use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::config::Partition;
use crate::placement::constraint::Constraint;
use crate::policy::allocation::{self, NodeNow, Nodes};
use crate::policy::limit::Demand;
use crate::policy::reserved::{Stay, open_cores, open_devices};
use crate::policy::{Denial, Occupants, partition};
use crate::resources::{BitSet, JobClass};

impl Cluster {
    /// Counts the commands after which an earlier plan is outdated.
    pub(crate) fn count_site_change(&mut self, body: &Body) {
        let changes_site = matches!(
            body,
            Body::ApplyConfig(_)
                | Body::ChangeAccounting(_)
                | Body::CreateNodes(_)
                | Body::DeleteNodes(_)
                | Body::DeletePowerRule(_)
                | Body::DeleteReservation(_)
                | Body::PutReservation(_)
                | Body::SetPowerRule(_)
                | Body::UpdateNode(_)
                | Body::UpdatePartition(_)
        );
        self.meta.site_changes += u64::from(changes_site && self.has(Feature::OutdatedPlans));
    }

    /// Whether an `--immediate` job outlives this plan. It does so only once, or a stream of changes would keep its user waiting.
    pub(super) fn gets_second_try(&self, job: &Job, plan: &CommitPlan) -> bool {
        job.spec().timing.immediate && job.row.last_sched_ms == 0 && self.has_site_changed_since(plan)
    }

    /// Whether the plan is outdated, and [`Cluster::check_claim`] cannot tell that the job would start: it is `--immediate`, or needs
    /// more than the nodes of its allocation.
    pub(super) fn preempts_only_by_new_plan(&self, job: &Job, plan: &CommitPlan) -> bool {
        let needs_more =
            job.is_het() || !job.request().licenses.is_empty() || !self.borrow_inventory().power.budgets.is_empty();
        self.has_site_changed_since(plan) && (needs_more || job.spec().timing.immediate)
    }

    fn has_site_changed_since(&self, plan: &CommitPlan) -> bool {
        plan.site_changes != self.meta.site_changes
    }

    pub(super) fn check_constraint(&self, class: &JobClass, allocation: &Allocation) -> Result<(), Denial> {
        if class.request.features.is_empty() || !self.has(Feature::OutdatedPlans) {
            return Ok(());
        }
        let inventory = self.borrow_inventory();
        let constraint = Constraint::of(&class.request.features, inventory).ok_or(Denial::Feature)?;
        let nodes: Vec<_> = inventory.positions_in(allocation).map(|position| inventory.node_type(position)).collect();
        if constraint.holds_on(&nodes) { Ok(()) } else { Err(Denial::AllocationFeatures) }
    }

    /// Whether the job could have the allocation if no other job were on its nodes. Otherwise it would preempt in vain.
    pub(super) fn check_claim(&self, job: &Job, allocation: &Allocation) -> Result<(), Denial> {
        if !self.has(Feature::OutdatedPlans) {
            return Ok(());
        }
        let class = if job.is_startable() { job.interned().class.clone() } else { job.class_after_requeue() };
        let (inventory, (partition, reservation)) = (self.borrow_inventory(), self.admitted_place(&class, allocation)?);
        let limit_s = partition::time_limit_s(&class, &partition.rules);
        let limit_s = self.least_shortened_s(job).map_or(limit_s, |least_s| least_s.min(limit_s));
        let stay = Stay::new(reservation, self.now_ms(), limit_s);
        allocation::accepts(&class, partition, inventory, allocation, &stay, &IdleNodes(self))?;
        // A job that restarts counts for its limits already.
        if !job.is_startable() {
            return Ok(());
        }
        let owner = Owner::of(&class, &allocation.partition);
        self.limit_check().may_start(&owner, &Demand::of_range(&class, partition, inventory))
    }
}

/// The nodes in the newest state, without their jobs.
struct IdleNodes<'a>(&'a Cluster);

impl Nodes for IdleNodes<'_> {
    fn has_jobs(&self, _: u32) -> bool {
        false
    }

    fn first_blocked(&self, _: &[u32]) -> Option<u32> {
        None
    }

    fn now(&self, index: u32, _: &Partition, stay: &Stay) -> Option<NodeNow<'_>> {
        let free = self.0.nodes.get(index).filter(|node| node.is_usable())?.total_for_jobs().free();
        let all = self.0.reservations.in_force();
        Some(NodeNow {
            occupants: Occupants::default(),
            partition_cpus: 0,
            partition_cores: BitSet::default(),
            open_cores: Some(open_cores(all, index, free.cores.len(), stay, |_| 0)),
            open_devices: open_devices(all, index, &free, stay, |_, _| 0),
            free: Cow::Owned(free),
        })
    }
}
