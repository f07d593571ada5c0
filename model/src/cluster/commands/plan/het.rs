//! The placements of a heterogeneous job are accepted together, or refused together.
//!
//! Components have separate nodes. So only licenses, watts and the limits of accounts have to be checked for their sum.

use std::collections::BTreeSet;

use muster_proto::durable::Placement;

use crate::accounting::Owner;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::loads::Counted;
use crate::policy::Denial;
use crate::policy::limit::Demand;
use crate::resources::licenses;

impl Cluster {
    /// The first of `rest`, which is not empty, with the placements of the same heterogeneous job that follow it.
    pub(super) fn next_together<'p>(&self, rest: &'p [Placement]) -> &'p [Placement] {
        let components = self.jobs.get(rest[0].sluid).map(|job| job.components()).unwrap_or_default();
        let count = components.zip(rest).take_while(|(sluid, placement)| *sluid == placement.sluid).count();
        &rest[..count.max(1)]
    }

    /// Leaves the state as it is. `Err`: the reason, for people.
    pub(super) fn check_together(&mut self, together: &[Placement]) -> Result<(), String> {
        self.check_watts(together)?;
        match self.jobs.get(together[0].sluid).map_or(0, |job| job.row.het_size) {
            0 => return self.check_placement(&together[0]),
            size if size as usize != together.len() => return Err("not all components are placed".to_owned()),
            _ => self.check_sum(together)?,
        }
        let mut counted = Vec::new();
        let checked = together.iter().try_for_each(|placement| {
            self.check_placement(placement)?;
            let load = self.load_of_placement(placement);
            self.recount(None, load.clone());
            counted.push(load);
            Ok(())
        });
        counted.into_iter().for_each(|load| self.recount(load, None));
        checked
    }

    fn check_sum(&self, together: &[Placement]) -> Result<(), String> {
        let (mut nodes, mut free) = (BTreeSet::new(), self.licenses_free());
        if !together.iter().flat_map(|it| &it.allocation).flat_map(|it| &it.nodes).all(|it| nodes.insert(it.node)) {
            return Err("components share a node".to_owned());
        }
        for job in together.iter().filter_map(|placement| self.jobs.get(placement.sluid)) {
            let asked = licenses::held(&job.request().licenses);
            if !free.has(&asked) {
                return Err(Denial::LicensesTaken.to_string());
            }
            free.take(&asked);
        }
        Ok(())
    }

    /// What the job will count for. `None`: no limits are enforced.
    fn load_of_placement(&self, placement: &Placement) -> Option<Counted> {
        let job = self.jobs.get(placement.sluid).filter(|_| self.enforced().limits)?;
        let (class, allocation, inventory) =
            (self.placed_class(job, placement), placement.allocation.as_ref()?, self.inventory());
        let demand = Demand::of(&class, allocation, inventory.partitions.get(&allocation.partition)?, &inventory);
        Some((Owner::of(&class, &allocation.partition), demand.into_load(self.now_ms() / 1_000)))
    }
}
