//! Checks the reservations that a job names at submit and update.

use muster_dialect::errno;
use muster_proto::durable::{JobSpec, ReservationFlag};

use crate::cluster::command_result::Refusal;
use crate::cluster::tables::cluster::Cluster;
use crate::policy::Denial;
use crate::policy::partition::wanted_cpus;
use crate::resources::JobClass;

impl Cluster {
    /// A job without a partition gets that of its reservation.
    pub(super) fn choose_reserved_partition(&self, spec: &mut JobSpec) {
        let first = spec.policy.reservation.split(',').next().and_then(|name| self.reservations.in_force().get(name));
        if let Some(reservation) = first.filter(|_| spec.policy.partitions.is_empty()) {
            spec.policy.partitions.clone_from(&reservation.row.partition);
        }
    }

    /// Whether the job may use all reservations that it names.
    pub(super) fn check_reservations(&self, spec: &JobSpec) -> Result<(), Refusal> {
        let (class, all) = (JobClass::of(spec), self.reservations.in_force());
        for name in class.reservation.split(',').filter(|_| !class.reservation.is_empty()) {
            let reservation = all.get(name).ok_or(errno::ESLURM_RESERVATION_INVALID)?;
            let is_admitted = reservation.admits(&class, &self.accounting, self.borrow_inventory());
            // A floating one never begins.
            if !is_admitted || reservation.has(ReservationFlag::TimeFloat) {
                return Err(errno::ESLURM_RESERVATION_ACCESS.into());
            }
        }
        Ok(())
    }

    /// Whether one of the reservations that the job names has the nodes for it.
    pub(super) fn check_reserved_nodes(&self, spec: &JobSpec) -> Result<(), Denial> {
        let (class, inventory) = (JobClass::of(spec), self.inventory());
        let named = class.reservation.split(',').filter_map(|name| self.reservations.in_force().get(name));
        let named: Vec<_> = named.collect();
        let required = inventory.known_positions_of(&spec.request.required_nodes);
        let partitions = || class.partitions.iter().filter_map(|name| inventory.partitions.get(name));
        let has_nodes = named.iter().any(|reservation| {
            let has = |position: &u32| reservation.cores_on(inventory.node(*position).index).is_some();
            !reservation.confines()
                || partitions().any(|partition| {
                    let within = inventory.within(partition, |node| reservation.cores_on(node).is_some());
                    required.iter().all(has)
                        && spec.request.min_nodes as usize <= within.positions.len()
                        && (spec.request.overcommit || wanted_cpus(&spec.request) <= within.cpus)
                })
        });
        if named.is_empty() || has_nodes { Ok(()) } else { Err(Denial::NodeConfig) }
    }
}
