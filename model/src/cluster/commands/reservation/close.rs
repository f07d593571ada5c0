//! `DeleteReservation`, and what the end of a reservation means for its jobs.

use muster_dialect::conf::parameters::USER_RESERVATION_DELETE;
use muster_dialect::errno;
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::early_end::Cause;
use muster_proto::durable::{DeleteReservation, HoldKind, Origin, ReservationFlag as Flag, ReservationRow};

use crate::cluster::budget::{Budget, RECORDS_AT_ONCE_MAX};
use crate::cluster::command_result::{CommandResult, done, is_admin};
use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::policy::reservation::has_flag;
use crate::resources::JobClass;

impl Cluster {
    pub(crate) fn delete_reservation(&mut self, origin: &Origin, command: &DeleteReservation) -> CommandResult {
        let row = self.reservations.row(&command.name).filter(|row| !row.deleted).cloned();
        let row = row.ok_or(errno::ESLURM_RESERVATION_INVALID)?;
        let holders_may_delete = has_flag(&row, Flag::UserDelete) || self.lets_holders_delete();
        if !(is_admin(origin) || holders_may_delete && self.is_holder(origin, command)) {
            return Err(errno::ESLURM_USER_ID_MISSING.into());
        }
        if self.jobs.of_reservation(&row.name).any(|job| !job.state().is_finished()) {
            return Err(errno::ESLURM_RESERVATION_BUSY.into());
        }
        self.close_reservation(row, &mut Budget::default());
        self.lengthen_shortened_runs();
        Ok(done())
    }

    fn lets_holders_delete(&self) -> bool {
        self.config().is_some_and(|it| it.conf.has_word(&USER_RESERVATION_DELETE))
    }

    /// Whether the caller could run a job in the reservation, with any account.
    fn is_holder(&self, origin: &Origin, command: &DeleteReservation) -> bool {
        let Some(reservation) = self.reservations.in_force().get(&command.name) else { return false };
        let own = self
            .accounting
            .associations
            .values()
            .filter(|it| !it.row.user.is_empty() && it.row.user == origin.user_name);
        let none = reservation.row.accounts.is_empty().then(String::new);
        none.into_iter().chain(own.map(|it| it.row.account.clone())).any(|account| {
            let class = JobClass { user: origin.uid, groups: command.groups.clone(), account, ..JobClass::default() };
            reservation.is_for(&class, &self.accounting)
        })
    }

    /// Ends the jobs that run in it, as far as the budget allows. Returns whether none is left.
    pub(super) fn end_jobs_of(&mut self, name: &str, budget: &mut Budget) -> bool {
        let running: Vec<_> = self.jobs.running_in(name).cloned().collect();
        for job in running {
            if !budget.take(&job) {
                return false;
            }
            self.end_early(job.sluid(), Cause::EndedReservation(name.to_owned()));
        }
        true
    }

    /// Releases the jobs that wait for it, and removes it. What exceeds the budget follows in the next command.
    pub(super) fn close_reservation(&mut self, row: ReservationRow, budget: &mut Budget) {
        let names_it = |text: &str| text.split(',').any(|name| name == row.name);
        let waiting = self.jobs.of_reservation(&row.name).filter(|job| job.state() == JobState::Pending);
        let waiting = waiting.filter(|job| names_it(&job.spec().policy.reservation));
        let waiting: Vec<_> = waiting.take(RECORDS_AT_ONCE_MAX + 1).cloned().collect();
        let hold = !has_flag(&row, Flag::NoHoldJobsAfter);
        self.events.push(Event::ScheduleAgain);
        for job in &waiting {
            if !budget.take(job) {
                return self.reservations.put(ReservationRow { deleted: true, ..row }, &mut self.changed);
            }
            self.drop_reservation(job.sluid(), &row.name, hold);
        }
        self.reservations.remove(&row.name, &mut self.changed);
    }

    /// The job does not wait for this reservation any more. If it named no other one, it is held, or may run anywhere.
    fn drop_reservation(&mut self, sluid: u64, reservation: &str, hold: bool) {
        self.edit_job_and_spec(sluid, |row, spec| {
            let names = spec.policy.reservation.split(',').filter(|name| *name != reservation);
            spec.policy.reservation = names.collect::<Vec<_>>().join(",");
            if hold && spec.policy.reservation.is_empty() && row.hold() == HoldKind::None {
                spec.policy.hold = true;
                hold_as(row, HoldKind::User);
                row.reason = u32::from(Reason::ReservationDeleted.code());
                row.reason_detail = format!("Reservation {reservation} was deleted");
            }
        });
    }
}
