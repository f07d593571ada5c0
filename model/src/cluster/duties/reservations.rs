//! What is due for reservations because time has passed, jobs have ended, or nodes are down.

use muster_proto::durable::{ReservationFlag as Flag, ReservationRow};

use crate::cluster::tables::cluster::Cluster;
use crate::policy::reservation::{has_flag, window};

/// What has to be done for one reservation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReservationDuty {
    /// Its time is over. It begins again if it repeats, else it is removed.
    End {
        /// Whether its jobs end with it; else they go on until their own limits.
        ends_jobs: bool,
    },
    /// It was deleted, or had no jobs for as long as PURGE_COMP says.
    Remove,
    /// PURGE_COMP: it has had no job since then; 0: it has one.
    SetIdle(u64),
    /// A node that its jobs cannot use can be replaced.
    Replace,
}

impl Cluster {
    /// Reservations for which something is due at `now_ms`.
    pub fn reservations_due(&self, now_ms: u64) -> Vec<ReservationRow> {
        self.reservations.rows().filter(|row| self.reservation_duty(row, now_ms).is_some()).cloned().collect()
    }

    /// Whether the reservation has to end a job with a silent node. That job may have ended in time, so the reservation waits.
    /// `is_silent` takes the index of a node, and the end of the reservation.
    pub fn would_end_silent_job(
        &self,
        row: &ReservationRow,
        now_ms: u64,
        mut is_silent: impl FnMut(u32, u64) -> bool,
    ) -> bool {
        if self.reservation_duty(row, now_ms) != Some(ReservationDuty::End { ends_jobs: true }) {
            return false;
        }
        let end_ms = window(row, now_ms).end;
        self.jobs.running_in(&row.name).any(|job| self.has_silent_node(job, |node| is_silent(node, end_ms)))
    }

    pub(crate) fn reservation_duty(&self, row: &ReservationRow, now_ms: u64) -> Option<ReservationDuty> {
        let window = window(row, now_ms);
        if row.deleted {
            return Some(ReservationDuty::Remove);
        }
        if window.end <= now_ms {
            return self.end_duty(row, now_ms.saturating_sub(window.end));
        }
        let idle = has_flag(row, Flag::PurgeComp) && window.contains(&now_ms);
        let idle = idle.then(|| self.idle_duty(row, now_ms)).flatten();
        idle.or_else(|| self.with_substitutes(row).map(|_| ReservationDuty::Replace))
    }

    /// `ResvOverRun`: running jobs may stay so much longer than their reservation. With FLEX they always stay.
    fn end_duty(&self, row: &ReservationRow, over_ms: u64) -> Option<ReservationDuty> {
        let over_run_ms = self.settings().map_or(Some(0), |settings| settings.resv_over_run_ms);
        let over_run_ms = over_run_ms.filter(|_| !has_flag(row, Flag::Flex));
        let is_over =
            over_run_ms.is_none_or(|most| over_ms >= most) || self.jobs.running_in(&row.name).next().is_none();
        is_over.then_some(ReservationDuty::End { ends_jobs: over_run_ms.is_some() })
    }

    fn idle_duty(&self, row: &ReservationRow, now_ms: u64) -> Option<ReservationDuty> {
        let is_idle = self.jobs.of_reservation(&row.name).next().is_none();
        let purge_ms = row.idle_since_ms.saturating_add(u64::from(row.purge_after_s) * 1_000);
        match (is_idle, row.idle_since_ms) {
            (true, 0) => Some(ReservationDuty::SetIdle(now_ms)),
            (false, 1..) => Some(ReservationDuty::SetIdle(0)),
            (true, _) if purge_ms <= now_ms => Some(ReservationDuty::Remove),
            _ => None,
        }
    }
}
