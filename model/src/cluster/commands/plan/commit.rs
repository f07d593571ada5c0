//! `CommitPlan`: checks each placement again, against the newest state (P3, P4), and starts or refuses it.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{Allocation, Attempt, AttemptNode, CommitPlan, HoldKind, NodePhase, Placement, WaitingJob};

use crate::accounting::Owner;
use crate::cluster::commands::plan::moves::MOVES_MAX;
use crate::cluster::commands::plan::nodes::NodesFor;
use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::ending::clear_plan;
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::inventory::InventoryPartition;
use crate::placement::batch_node;
use crate::policy::cores::{Newcomer, core_mates};
use crate::policy::limit::Demand;
use crate::policy::reservation::Reservation;
use crate::policy::reserved::{Stay, open_licenses};
use crate::policy::{Denial, allocation, partition};
use crate::resources::licenses::Licenses;
use crate::resources::{JobClass, array, licenses};

/// Placements of one plan. Further ones are refused.
pub const PLACEMENTS_MAX: usize = 1_000;
/// Jobs in one plan for which others are preempted. Further ones are ignored.
pub const PREEMPTS_MAX: usize = 100;
/// Reasons in one plan why jobs wait. Further ones are ignored.
pub const WAITING_JOBS_MAX: usize = 10_000;

impl Cluster {
    pub(crate) fn commit_plan(&mut self, plan: &CommitPlan) -> Outcome {
        let mut refused = Vec::new();
        let (mut accepted, mut left) = (0, Vec::new());
        let mut at = 0;
        while at < plan.placements.len() {
            let together = self.next_together(&plan.placements[at..]);
            match if at < PLACEMENTS_MAX { self.check_together(together) } else { Err("plan too long".to_owned()) } {
                Ok(()) => {
                    left.extend(together.iter().flat_map(|placement| self.start_attempt(placement)));
                    accepted += together.len() as u32;
                }
                Err(why) => refused.extend(together.iter().map(|placement| (placement.sluid, why.clone()))),
            }
            at += together.len();
        }
        self.follow_limits_of_some(refused.iter().map(|(sluid, _)| *sluid));
        for waiting_job in plan.waiting_jobs.iter().take(WAITING_JOBS_MAX) {
            let components = self.jobs.get(waiting_job.sluid).map(|job| job.components()).unwrap_or_default();
            components.for_each(|sluid| self.note_waiting_job(sluid, waiting_job, plan));
        }
        plan.preempts.iter().take(PREEMPTS_MAX).for_each(|decision| self.preempt(decision, plan));
        for sluid in plan.moves.iter().take(MOVES_MAX) {
            self.begin_move(*sluid);
        }
        self.resume_on(left);
        self.count_plan(plan);
        if !refused.is_empty() {
            self.events.push(Event::ScheduleAgain);
        }
        Outcome::Planned { accepted, refused }
    }

    fn count_plan(&mut self, plan: &CommitPlan) {
        let counters = self.counters();
        counters.plans += 1;
        counters.plan_us_total += plan.pass_us;
        counters.plan_us_max = counters.plan_us_max.max(plan.pass_us);
        counters.plan_us_last = plan.pass_us;
        counters.plan_depth_last = u64::from(plan.considered);
        counters.plan_depth_total += u64::from(plan.considered);
    }

    /// Applies the rules to the newest state. `Err`: the reason, for people.
    pub(super) fn check_placement(&self, placement: &Placement) -> Result<(), String> {
        let job = self.jobs.get(placement.sluid).ok_or("no such job")?;
        check_task(job, placement.array_task)?;
        // The change that lets a job start may also have raised its time limit.
        if self.is_outdated(job) {
            return Err("its limits have changed".to_owned());
        }
        #[cfg(test)]
        crate::cluster::testing::check_planted(job)?;
        let allocation = placement.allocation.as_ref().ok_or("no allocation")?;
        self.may_start(job, &self.placed_class(job, placement), allocation)
            .map_err(|denial| denial.describe(&self.inventory()))?;
        self.imex_channels(job.spec(), allocation).map(drop)
    }

    fn may_start(&self, job: &Job, class: &JobClass, allocation: &Allocation) -> Result<(), Denial> {
        self.readiness(job).check(self.now_ms())?;
        let (inventory, all) = (self.borrow_inventory(), self.reservations.in_force());
        let (partition, reservation) = self.admitted_place(class, allocation)?;
        let mut stay = Stay::new(reservation, self.now_ms(), partition::time_limit_s(class, &partition.rules));
        if !self.has(Feature::OutdatedPlans) {
            stay = stay.ignoring_overlap();
        }
        let asked = inventory.needed_licenses(&class.request.licenses).ok_or(Denial::License)?;
        let free = open_licenses(all, self.licenses_free(), &stay, |it| self.licenses_used_in(&it.row.name));
        if !free.has(&asked) {
            return Err(Denial::LicensesTaken);
        }
        let newcomer = Newcomer {
            rules: self.preempt_rules(),
            party: self.waiting_party(job, &partition.rules),
            mates: core_mates(&class.request, &partition.rules),
            reservation: reservation.map_or(0, |it| it.row.id),
        };
        allocation::accepts(class, partition, inventory, allocation, &stay, &NodesFor { cluster: self, newcomer })?;
        let owner = Owner::of(class, &allocation.partition);
        self.limit_check().may_start(&owner, &Demand::of(class, allocation, partition, inventory))
    }

    /// The partition and the reservation of an allocation, if they admit the job now, and its nodes have the job's features.
    pub(super) fn admitted_place(
        &self,
        class: &JobClass,
        allocation: &Allocation,
    ) -> Result<(&InventoryPartition, Option<&Reservation>), Denial> {
        let inventory = self.borrow_inventory();
        let named = class.partitions.contains(&allocation.partition);
        let partition = inventory.partitions.get(&allocation.partition).filter(|_| named).ok_or(Denial::Partition)?;
        let name = Some(allocation.reservation.as_str()).filter(|name| !name.is_empty());
        let choices = self.reservations.in_force().choices(class, &self.accounting, inventory);
        let choice = choices.into_iter().find(|choice| choice.map(|it| it.row.name.as_str()) == name);
        let reservation = choice.ok_or(Denial::Reservation)?.map(|reservation| &**reservation);
        if reservation.is_some_and(|it| !it.is_open(self.now_ms())) {
            return Err(Denial::Reservation);
        }
        partition::admits(class, partition, inventory, &self.accounting, reservation.is_some())?;
        self.check_constraint(class, allocation)?;
        Ok((partition, reservation))
    }

    /// Licenses that running jobs of a reservation have.
    pub fn licenses_used_in(&self, reservation: &str) -> Licenses {
        let mut used = Licenses::new();
        for job in self.jobs.of_reservation(reservation).filter(|job| job.own_reservation() == Some(reservation)) {
            let held = match self.has(Feature::LicensesUntilReleased) {
                true => job.held_licenses(),
                false => licenses::held(&job.request().licenses),
            };
            held.into_iter().for_each(|(name, count)| *used.entry(name).or_default() += count);
        }
        used
    }

    /// Starts a placement that was checked. Returns the nodes of the jobs that were suspended for it.
    fn start_attempt(&mut self, placement: &Placement) -> Vec<u32> {
        let terms = self.terms(placement).unwrap_or_default();
        let may_meet_others = terms.core_mates > 0 || terms.priority.is_some();
        let sluid = match placement.array_task {
            Some(task) => {
                self.edit_claim(placement.sluid, None);
                self.split_task(placement.sluid, task)
            }
            None => placement.sluid,
        };
        let shortened_until_ms =
            self.jobs.get(sluid).and_then(|job| self.shortened_until_ms(job, placement)).unwrap_or(0);
        let terms = Attempt { asked_limit_s: self.set_time_limit(sluid, placement), shortened_until_ms, ..terms };
        let now = self.now_ms();
        let mut allocation = placement.allocation.clone().unwrap_or_default();
        self.size_started_request(sluid, &allocation.partition);
        self.rank_nodes(&mut allocation);
        let channels = self.jobs.get(sluid).and_then(|job| self.imex_channels(job.spec(), &allocation).ok());
        let channels = channels.unwrap_or_default().into_iter().chain(std::iter::repeat(0));
        let batch_node = self
            .jobs
            .get(sluid)
            .and_then(|job| batch_node::choose(job.request(), &allocation, self.borrow_inventory()));
        let terms = Attempt { batch_node, node_names: self.nodes.transient_names(&allocation), ..terms };
        let billing = self.billing(sluid, &allocation);
        let nodes: Vec<AttemptNode> = allocation
            .nodes
            .iter()
            .zip(channels)
            .map(|(share, imex_channel)| AttemptNode {
                imex_channel,
                node: share.node,
                phase: NodePhase::Placed.into(),
                epoch: self.nodes.get(share.node).map_or(0, |node| node.row.epoch),
                since_ms: now,
                ..AttemptNode::default()
            })
            .collect();
        let reservation = self.reservations.row(&allocation.reservation).map_or(0, |row| row.id);
        let number = self.jobs.get(sluid).map_or(1, |job| self.next_attempt_number(job));
        self.edit_job(sluid, |row| {
            row.expediting = false;
            row.last_partition.clone_from(&allocation.partition);
            row.state = JobState::Running.code();
            let allocation = Some(allocation);
            row.attempts = vec![Attempt { number, allocation, reservation, nodes, placed_ms: now, billing, ..terms }];
            clear_plan(row);
            row.claim = None;
            row.reason = u32::from(Reason::None.code());
            row.reason_detail.clear();
            row.last_sched_ms = now;
            row.backfilled = placement.backfill;
            row.eligible_ms = if row.eligible_ms == 0 { now } else { row.eligible_ms };
        });
        self.store_run_values(sluid);
        placement.allocation.iter().for_each(|allocation| self.power_down_after(allocation));
        self.request_features(sluid);
        self.place_batch_step(sluid);
        self.call_prolog(sluid);
        self.count_queue_time(sluid);
        let counters = self.counters();
        counters.started += 1;
        counters.backfilled += u64::from(placement.backfill);
        if may_meet_others { self.move_in(sluid) } else { Vec::new() }
    }

    /// An attempt with what decides, for the whole run, how the job gets on with others on its cores.
    pub(crate) fn terms(&self, placement: &Placement) -> Option<Attempt> {
        let (job, settings) = (self.jobs.get(placement.sluid)?, self.preempt_rules().settings);
        let rules = self.partitions.get(&placement.allocation.as_ref()?.partition)?;
        Some(Attempt {
            core_mates: core_mates(job.request(), rules),
            priority: settings.is_on().then(|| self.waiting_party(job, rules).priority),
            takes_turns: settings.words.gang,
            ..Attempt::default()
        })
    }

    /// Stores why a job did not start.
    fn note_waiting_job(&mut self, sluid: u64, waiting_job: &WaitingJob, plan: &CommitPlan) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.is_startable()) else { return };
        let row = &job.row;
        let held = row.hold() != HoldKind::None;
        let same = row.reason == waiting_job.reason
            && row.reason_detail == waiting_job.detail
            && row.estimated_start_ms == waiting_job.estimated_start_ms
            && row.estimated_nodes == waiting_job.estimated_nodes;
        let (now, immediate) = (self.now_ms(), job.spec().timing.immediate);
        if held || (same && !immediate) {
            return;
        }
        if self.gets_second_try(job, plan) {
            self.edit_job(sluid, |row| row.last_sched_ms = now);
            return self.events.push(Event::ScheduleAgain);
        }
        self.edit_job(sluid, |row| {
            row.reason = waiting_job.reason;
            row.reason_detail.clone_from(&waiting_job.detail);
            row.estimated_start_ms = waiting_job.estimated_start_ms;
            row.estimated_nodes.clone_from(&waiting_job.estimated_nodes);
            row.last_sched_ms = now;
        });
        if immediate {
            // --immediate: the scheduler considered the job, and it cannot start now.
            self.cancel_pending(sluid, None, Reason::None);
        }
    }
}

/// Checks that the job has not been started already, and that the array task is still waiting.
fn check_task(job: &Job, array_task: Option<u32>) -> Result<(), String> {
    if !job.is_startable() {
        return Err("not pending, or an older attempt is not over".to_owned());
    }
    match array_task {
        Some(task) if job.is_array() && array::contains(&job.row.pending_tasks, task) => Ok(()),
        None if !job.is_array() => Ok(()),
        _ => Err("no such array task".to_owned()),
    }
}
