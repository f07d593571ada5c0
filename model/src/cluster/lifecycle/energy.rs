//! Counts the energy that nodes report: for the node, for its jobs, and for reports.
//!
//! Readings have running totals, and only what exceeds the stored total counts. So each joule is counted once.

use std::collections::BTreeMap;

use muster_proto::durable::{AttemptEnergy, EnergyReading, NodeEnergy, UsageSubject, usage_subject::Kind};

use super::periods::of_site;
use super::usage::subject;
use crate::accounting::{Period, Span, Usage, hour_start};
use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::node_is_over;
use crate::policy::tres::allocated;

impl Cluster {
    /// Takes readings by node index.
    pub(crate) fn count_energy<'a>(&mut self, readings: impl Iterator<Item = (u32, &'a EnergyReading)>) {
        let (mut room, mut of_jobs, mut of_nodes) = (RECORDS_AT_ONCE_MAX, BTreeMap::<u64, u64>::new(), 0_u64);
        for (node, reading) in readings {
            let mut job_joules = 0_u64;
            for used in reading.attempts.iter().take(room) {
                room -= 1;
                let Some(joules) = self.raise_attempt_energy(node, used) else { continue };
                let sum = of_jobs.entry(used.sluid).or_default();
                (*sum, job_joules) = (sum.saturating_add(joules), job_joules.saturating_add(joules));
            }
            self.edit_node_energy(node, |known| of_nodes = of_nodes.saturating_add(raise(known, reading, job_joules)));
        }
        self.report_energy(&of_site(Kind::Total), of_nodes);
        for (sluid, joules) in of_jobs {
            let Some(subject) = self.energy_subject(sluid) else { continue };
            self.report_energy(&subject, joules);
        }
    }

    /// Returns the joules that are new. The history of an attempt that is over is not changed.
    fn raise_attempt_energy(&mut self, node: u32, used: &AttemptEnergy) -> Option<u64> {
        let (job, energy) = (self.jobs.get(used.sluid)?, used.energy?);
        let attempt = job.live_attempt().filter(|it| it.number == used.attempt)?;
        let position = attempt.position_of(node).filter(|at| !node_is_over(&attempt.nodes[*at]))?;
        let known = attempt.nodes[position].energy.unwrap_or_default();
        let joules = energy.joules.saturating_sub(known.joules);
        let newest = if joules == 0 { known } else { energy };
        self.set_attempt_energy(used.sluid, position, newest.lacking(known.is_estimate || energy.is_estimate));
        Some(joules)
    }

    fn energy_subject(&self, sluid: u64) -> Option<UsageSubject> {
        let job = self.jobs.get(sluid).filter(|_| !self.enforced().no_jobs)?;
        Some(subject(job, &allocated(job.live_attempt()?.allocation.as_ref()?, job.request())))
    }

    /// Energy counts in the hour in which the cluster learns of it.
    fn report_energy(&mut self, subject: &UsageSubject, joules: u64) {
        if self.settings().is_some_and(|settings| settings.accounting) {
            let hour = Period { span: Span::Hour, start: hour_start(self.now_ms() / 1_000, self.meta.utc_offset_s) };
            self.add_to_period(hour, subject, &Usage { joules, ..Usage::default() });
        }
    }
}

/// Returns the joules that are new. The past of an unknown ledger may have been counted for a node that was deleted.
fn raise(known: &mut NodeEnergy, reading: &EnergyReading, job_joules: u64) -> u64 {
    if known.ledger != reading.ledger {
        (known.ledger, known.ledger_joules) = (reading.ledger, reading.settled_joules);
    }
    let joules = reading.joules.saturating_sub(known.ledger_joules);
    known.ledger_joules += joules;
    known.joules = known.joules.saturating_add(joules);
    known.job_joules = known.job_joules.saturating_add(job_joules);
    joules
}
