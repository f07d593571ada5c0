//! Tries the request that is advised for a job's next run. A submit alone proves too little: it accepts jobs that wait
//! for ever.
//!
//! The user's access is not checked, because advice changes only amounts, and the history does not keep groups.

use muster_proto::durable::{Allocation, JobSpec};

use crate::accounting::{Loads, Owner};
use crate::cluster::tables::cluster::Cluster;
use crate::inventory::InventoryPartition;
use crate::placement::idle;
use crate::placement::request::ResourceRequest;
use crate::policy::limit::{Demand, LimitCheck};
use crate::policy::{deadline, partition};
use crate::resources::JobClass;

impl Cluster {
    /// What the changed `spec` of an earlier job would get if all nodes were idle and up. `None`: it would be refused,
    /// or would not start.
    pub fn try_request(&self, mut spec: JobSpec) -> Option<Allocation> {
        // A deadline that has passed says nothing about the next one.
        if spec.timing.deadline_ms > self.now_ms() && deadline::too_late_ms(&spec.timing) <= self.now_ms() {
            return None;
        }
        let partitions = self.choose_partitions(&mut spec).ok()?;
        self.complete_accounting(&mut spec, &partitions).ok()?;
        self.complete_placement(&mut spec, partitions.first()).ok()?;
        self.check_account_limits(&spec, 0, &[]).ok()?;
        let class = JobClass::of(&spec);
        self.check_limits(&class).ok()?;
        let mut named = class.partitions.iter().filter_map(|name| self.borrow_inventory().partitions.get(name));
        if class.reservation.is_empty() {
            return named.find_map(|partition| self.try_in_partition(&class, partition));
        }
        named.find_map(|it| class.reservation.split(',').find_map(|name| self.try_in_reservation(&class, it, name)))
    }

    fn try_in_reservation(&self, class: &JobClass, partition: &InventoryPartition, name: &str) -> Option<Allocation> {
        let reservation = self.reservations.in_force().get(name)?;
        if !reservation.confines() {
            return self.try_in_partition(class, partition);
        }
        let window = reservation.window(self.now_ms());
        let left_s = window.end.saturating_sub(window.start.max(self.now_ms())) / 1_000;
        if u64::from(partition::time_limit_s(class, &partition.rules)) > left_s {
            return None;
        }
        let reserved = self.borrow_inventory().within(partition, |node| reservation.cores_on(node).is_some());
        self.try_in_partition(class, &reserved)
    }

    fn try_in_partition(&self, class: &JobClass, partition: &InventoryPartition) -> Option<Allocation> {
        let inventory = self.borrow_inventory();
        partition::within_limits(class, partition, inventory, &self.accounting).ok()?;
        let mut request = ResourceRequest::of_class(class, partition, inventory).ok()?;
        // The job waits only for a while for few switches.
        request.switches = 0;
        let allocation = idle::allocation(&request, inventory, partition)?;
        // Other jobs end, but a budget that is used up stays so.
        let alone = LimitCheck { loads: &Loads::default(), ..self.limit_check() };
        let owner = Owner::of(class, &partition.rules.name);
        alone.may_start(&owner, &Demand::of_range(class, partition, inventory)).ok()?;
        alone.may_start(&owner, &Demand::of(class, &allocation, partition, inventory)).ok()?;
        Some(allocation)
    }
}
