//! `PutReservation`: `scontrol create reservation` and `scontrol update reservation`.

use std::sync::Arc;

use muster_dialect::errno;
use muster_proto::durable::{
    Answer, NameListChange, Origin, PutReservation, RefusalCode, ReservationFlag as Flag, ReservationRow,
    name_list_change::How,
};

use crate::cluster::bounds;
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::commands::reservation::names::Names;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::policy::partition::UNLIMITED_S;
use crate::policy::reservation::{REPEATING, Reservation, has_flag, repetition, window};
use crate::resources::UNLIMITED;
use crate::resources::licenses::{FreeLicenses, parse};

/// Reservations of a cluster. Each start of a job looks at all of them.
const RESERVATIONS_MAX: usize = 4_096;
/// A start may be so long ago, ms. Slurm 22.05.8 accepts five minutes and refuses fifteen.
const PAST_MS_MAX: u64 = 600_000;
/// A new `EndTime` may be so long ago, ms. Slurm 26.05 accepts 30 seconds and refuses 100.
const END_PAST_MS_MAX: u64 = 60_000;

impl Cluster {
    pub(crate) fn put_reservation(&mut self, origin: &Origin, command: &PutReservation) -> CommandResult {
        require_admin(origin)?;
        bounds::check(bounds::RESERVATION, command)?;
        let before = self.reservations.row(&command.name).filter(|row| !row.deleted).cloned();
        let mut row = match before.clone() {
            Some(_) if command.create => return Err(errno::ESLURM_RESERVATION_NAME_DUP.into()),
            Some(row) => row,
            None if command.create => self.new_reservation(command)?,
            None => return Err(errno::ESLURM_RESERVATION_INVALID.into()),
        };
        set_flags(&mut row, command)?;
        self.set_times(&mut row, command)?;
        row.change_names(command)?;
        if command.users.is_some() || command.accounts.is_some() {
            self.check_holders(&mut row)?;
        }
        if command.groups.is_some() {
            row.members.clone_from(&command.members);
        }
        self.check_owners_stay(&row)?;
        self.check_lists(command)?;
        row.comment = command.comment.clone().unwrap_or(row.comment);
        row.max_start_delay_s = command.max_start_delay_s.unwrap_or(row.max_start_delay_s);
        self.set_licenses(&mut row, command)?;
        self.set_nodes(&mut row, command, before.as_ref())?;
        check_derived_flags(&row, command)?;
        check_replacement(&row)?;
        if command.create && row.name.is_empty() {
            row.name = row.name_from_holder();
        }
        self.meta.next_reservation = self.meta.next_reservation.max(row.id + 1);
        let name = row.name.clone();
        self.reservations.put(row, &mut self.changed);
        self.lengthen_shortened_runs();
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { message: name, ..done() })
    }

    fn new_reservation(&self, command: &PutReservation) -> Result<ReservationRow, Refusal> {
        // One whose jobs are just being ended still has its name.
        if self.reservations.row(&command.name).is_some() {
            return Err(errno::ESLURM_RESERVATION_NAME_DUP.into());
        }
        if self.reservations.rows().count() >= RESERVATIONS_MAX {
            let why = format!("there are {RESERVATIONS_MAX} reservations, which is the limit");
            return Err(Refusal::new(errno::ESLURM_RESERVATION_INVALID, why));
        }
        if command.name.contains([',', '=']) || command.name.contains(char::is_whitespace) {
            return Err(errno::ESLURM_RESERVATION_INVALID.into());
        }
        let id = self.meta.next_reservation.max(1);
        Ok(ReservationRow { name: command.name.clone(), id, ..ReservationRow::default() })
    }

    fn set_times(&self, row: &mut ReservationRow, command: &PutReservation) -> Result<(), Refusal> {
        let now = self.now_ms();
        let floats = has_flag(row, Flag::TimeFloat);
        if command.skip {
            if repetition(row).is_none() || command.skip_to_ms <= row.start_ms {
                return Err(errno::ESLURM_RESERVATION_NO_SKIP.into());
            }
            (row.start_ms, row.end_ms) = (command.skip_to_ms, command.skip_to_ms + row.length_ms);
        }
        if let Some(start_ms) = command.start_ms {
            if !command.create && !floats && row.start_ms <= now {
                return Err(errno::ESLURM_RSV_ALREADY_STARTED.into());
            }
            let is_forced = command.create && has_flag(row, Flag::ForceStart) && repetition(row).is_some();
            if start_ms.saturating_add(PAST_MS_MAX) < now && !is_forced {
                return Err(errno::ESLURM_INVALID_TIME_VALUE.into());
            }
            row.start_ms = if floats { start_ms.saturating_sub(now) } else { start_ms };
        }
        let length_ms = command.duration_s.map(|seconds| match seconds {
            UNLIMITED => u64::from(UNLIMITED_S) * 1_000,
            seconds => u64::from(seconds) * 1_000,
        });
        let from_ms = if floats { now.saturating_add(row.start_ms) } else { row.start_ms };
        row.length_ms = match command.end_ms {
            Some(end_ms) => end_ms.saturating_sub(from_ms),
            None => length_ms.unwrap_or(row.length_ms).saturating_add_signed(command.longer_s.saturating_mul(1_000)),
        };
        row.end_ms = match command.end_ms {
            Some(end_ms) => end_ms,
            None if floats && length_ms.is_none() && command.longer_s == 0 => row.end_ms,
            None if floats => 0,
            None => row.start_ms.saturating_add(row.length_ms),
        };
        if row.length_ms != 0 && window(row, now).end > now {
            return Ok(());
        }
        let is_recent = command.end_ms.is_none_or(|end_ms| end_ms.saturating_add(END_PAST_MS_MAX) >= now);
        let has_begun = !command.create && command.start_ms.is_none() && !floats && row.start_ms < now;
        let shortens = command.end_ms.is_some() || length_ms.is_some() || command.longer_s < 0;
        if !(shortens && is_recent && has_begun) {
            return Err(errno::ESLURM_INVALID_TIME_VALUE.into());
        }
        // The time that has passed stays reserved, because it may be charged already.
        (row.end_ms, row.length_ms) = (now, now - row.start_ms);
        Ok(())
    }

    /// With accounting, names of accounts are in small letters. Accounts must exist, and users must have one, if that is
    /// enforced for jobs. If both are named, each user must have each account.
    fn check_holders(&self, row: &mut ReservationRow) -> Result<(), Refusal> {
        let Some(settings) = self.settings().filter(|settings| settings.accounting) else { return Ok(()) };
        row.accounts.iter_mut().for_each(|name| *name = name.to_lowercase());
        let has_account = row.users.iter().all(|user| user.uid == 0 || self.accounting.users.contains_key(&user.name));
        let exist = row.accounts.iter().all(|name| self.accounting.association(name, "", "").is_some());
        let has_users = |name: &String| {
            row.users.iter().all(|user| self.accounting.members(name).any(|it| it.row.user == user.name))
        };
        let fit = row.excludes_users || row.excludes_accounts || row.accounts.iter().all(has_users);
        let is_valid = !settings.enforce_accounting.associations || has_account && exist && fit;
        if is_valid { Ok(()) } else { Err(errno::ESLURM_INVALID_ACCOUNT.into()) }
    }

    /// A waiting job whose owner is shut out would never start.
    fn check_owners_stay(&self, row: &ReservationRow) -> Result<(), Refusal> {
        let before = self.reservations.in_force().get(&row.name);
        let Some(before) = before.filter(|before| before.row != *row) else { return Ok(()) };
        let after = Reservation::new(row.clone());
        let is_shut_out = |job: &&Arc<Job>| {
            !job.state().is_finished()
                && before.shuts_out(&after, &job.interned().class, &self.accounting, self.borrow_inventory())
        };
        let mut budget = Budget::default();
        match self.jobs.of_reservation(&row.name).take_while(|_| budget.look()).find(is_shut_out) {
            Some(job) => Err(Refusal::coded(
                errno::ESLURM_RESERVATION_BUSY,
                RefusalCode::JobShutOut,
                [job.row.job_id.to_string()],
            )),
            None => Ok(()),
        }
    }

    /// The QOS and partitions that are added must exist. One that was deleted since can still be removed.
    fn check_lists(&self, command: &PutReservation) -> Result<(), Refusal> {
        let added = |change: &Option<NameListChange>| {
            change.as_ref().filter(|it| it.how() != How::Remove).map(|it| it.names.clone()).unwrap_or_default()
        };
        if !added(&command.qos).iter().all(|name| self.accounting.qos.contains_key(&name.to_lowercase())) {
            return Err(errno::ESLURM_INVALID_QOS.into());
        }
        let exist = added(&command.allowed_partitions).iter().all(|name| self.partitions.get(name).is_some());
        if exist { Ok(()) } else { Err(errno::ESLURM_INVALID_PARTITION_NAME.into()) }
    }

    /// Reservations at the same time cannot have more licenses together than there are.
    fn set_licenses(&self, row: &mut ReservationRow, command: &PutReservation) -> Result<(), Refusal> {
        let text = command.licenses.as_ref().unwrap_or(&row.licenses);
        let mut total = FreeLicenses(self.inventory().licenses.clone());
        self.rivals(row).iter().for_each(|other| total.take(&other.licenses));
        let asked = parse(text).filter(|asked| total.has(asked)).ok_or(errno::ESLURM_INVALID_LICENSES)?;
        let words = asked.iter().map(|(name, count)| format!("{name}:{count}"));
        row.licenses = words.collect::<Vec<_>>().join(",");
        Ok(())
    }
}

/// Flags that only say how the nodes were named: `SPEC_NODES` and `ALL_NODES`. They are set together with the nodes.
const DERIVED: [i32; 2] = [Flag::SpecNodes as i32, Flag::AllNodes as i32];

/// A copied `Flags=SPEC_NODES` is right where nodes are named. Such flags cannot change anything.
fn check_derived_flags(row: &ReservationRow, command: &PutReservation) -> Result<(), Refusal> {
    let is_true = |flag: &i32| row.flags.contains(flag);
    let added = command.add_flags.iter().filter(|flag| DERIVED.contains(flag)).all(is_true);
    let removed = command.remove_flags.iter().filter(|flag| DERIVED.contains(flag)).any(is_true);
    if added && !removed { Ok(()) } else { Err(errno::ESLURM_NOT_SUPPORTED.into()) }
}

/// Named nodes, single cores and devices are never replaced.
fn check_replacement(row: &ReservationRow) -> Result<(), Refusal> {
    match () {
        () if !has_flag(row, Flag::Replace) && !has_flag(row, Flag::ReplaceDown) => Ok(()),
        () if has_flag(row, Flag::SpecNodes) => Err(errno::ESLURM_INVALID_NODE_NAME.into()),
        () if row.nodes.iter().any(|part| part.cores != 0) => Err(errno::ESLURM_INVALID_CPU_COUNT.into()),
        () if has_flag(row, Flag::StaticAlloc) || !row.devices.is_empty() => Err(errno::ESLURM_NOT_SUPPORTED.into()),
        () => Ok(()),
    }
}

fn set_flags(row: &mut ReservationRow, command: &PutReservation) -> Result<(), Refusal> {
    let floated = has_flag(row, Flag::TimeFloat);
    row.flags.retain(|flag| !command.remove_flags.contains(flag) || DERIVED.contains(flag));
    row.flags.extend(command.add_flags.iter().filter(|flag| !DERIVED.contains(flag)));
    row.flags.sort_unstable();
    row.flags.dedup();
    row.purge_after_s = command.purge_after_s.unwrap_or(row.purge_after_s);
    if !has_flag(row, Flag::PurgeComp) {
        (row.purge_after_s, row.idle_since_ms) = (0, 0);
    }
    let known = |flag: &i32| Flag::try_from(*flag).is_ok_and(|flag| flag != Flag::Unspecified);
    let repeats = REPEATING.iter().filter(|flag| has_flag(row, **flag)).count();
    let floats = has_flag(row, Flag::TimeFloat);
    // Repeating reservations that float are not supported in Slurm either, nor is a change of that flag.
    let contradicts = repeats > 1 || (floats && repeats > 0) || (!command.create && floated != floats);
    if contradicts || !row.flags.iter().all(known) { Err(errno::ESLURM_NOT_SUPPORTED.into()) } else { Ok(()) }
}
