//! Which jobs reach into a maintenance.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_proto::durable::{NodePhase, ReservationFlag};
use muster_proto::wire::ReservationList;

use super::holders::latest_end_ms;
use crate::records::Job;

/// A reservation for maintenance, or one that an operator is about to make.
pub struct Maintenance {
    pub name: String,
    pub start_ms: u64,
    pub nodes: BTreeSet<String>,
}

/// Those that are not over.
#[derive(Default)]
pub struct Maintenances(pub Vec<Maintenance>);

impl Maintenance {
    /// Whether the job has one of the nodes, and may still run at the start. The maintenance's own jobs do not count.
    pub fn is_met_by(&self, job: &Job) -> bool {
        let mut parts = job.attempt().into_iter().flat_map(|it| &it.nodes);
        let is_running = job.is_placed() && !job.is_pending() && !job.status().base.is_finished();
        // A job that has ended may still run on a lost node.
        let is_lost = parts.any(|part| part.phase() == NodePhase::Lost);
        // Commands print the end of a job in whole seconds.
        let lasts = || latest_end_ms(job).is_none_or(|end_ms| end_ms / 1_000 > self.start_ms / 1_000);
        (is_lost || is_running && lasts())
            && job.reservations() != self.name
            && hostlist::parse(&job.info.nodes).unwrap_or_default().iter().any(|node| self.nodes.contains(node))
    }
}

impl Maintenances {
    pub fn of(list: ReservationList) -> Self {
        let mut all = Vec::new();
        for info in list.reservations {
            let Some(row) = info.row else { continue };
            if row.flags().any(|flag| flag == ReservationFlag::Maint) && row.end_ms > list.now_ms {
                let nodes = hostlist::parse(&info.nodes).unwrap_or_default().into_iter().collect();
                all.push(Maintenance { name: row.name, start_ms: row.start_ms, nodes });
            }
        }
        Self(all)
    }

    /// Their names.
    pub(super) fn met_by(&self, job: &Job) -> Vec<&str> {
        self.0.iter().filter(|it| it.is_met_by(job)).map(|it| it.name.as_str()).collect()
    }
}
