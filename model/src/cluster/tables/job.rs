//! A job's record, and what follows from it.
//!
//! The record is the durable row, which has only the base state. CONFIGURING and COMPLETING follow from the phases of
//! the newest attempt on its nodes.

use std::sync::Arc;

use bytes::Buf;
use muster_dialect::state::{JobFlags, JobState, JobStatus, Reason};
use muster_dialect::step::StepId;
use muster_proto::durable::{
    Attempt, AttemptNode, EndCause, HoldKind, JobKind, JobRow, JobSpec, NodeAllocation, NodePhase, Request, StepRecord,
    Suspension,
};
use prost::Message;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

use crate::accounting::Accounting;
use crate::cluster::tables::specs::{InternedSpec, SpecTable};
use crate::cluster::tables::step::{NO_STEPS, Step, Steps, settle};
use crate::inventory::Inventory;
use crate::policy::deadline::too_late_ms;
use crate::policy::priority::{ClassPriority, OwnPriority, Priorities};
use crate::policy::tres::{allocated, requested};
use crate::resources::licenses::{self, Licenses};
use crate::resources::{Tres, UNLIMITED};

/// The highest priority that Slurm's programs take for a number.
const EXPEDITED_PRIORITY: u32 = u32::MAX - 2;

/// A direct `srun` creates its step when the job runs, and gives up after ten minutes without an answer. If it has
/// created none after this time, ms, it is gone.
pub const STEPLESS_RUN_MS: u64 = 11 * 60 * 1_000;

/// [`JobRow::spec`].
const SPEC_FIELD: u32 = 3;
/// Its tag: length-delimited.
const SPEC_TAG: u8 = (SPEC_FIELD as u8) << 3 | 2;
/// Longest tag and length of the field.
const SPEC_HEAD_BYTES_MAX: usize = 11;

/// A record: a job, an array task with a record of its own, or an array with tasks that have not started.
#[derive(Clone, Debug, PartialEq)]
pub struct Job {
    /// The stored row, without its spec, which is in `interned`.
    pub row: JobRow,
    pub(crate) interned: Arc<InternedSpec>,
    /// Steps of the newest attempt. They have rows of their own.
    pub(crate) steps: Option<Arc<Steps>>,
}

impl Job {
    /// Never reused.
    pub fn sluid(&self) -> u64 {
        self.row.sluid
    }

    pub(crate) fn new(row: JobRow, interned: Arc<InternedSpec>) -> Self {
        Self { row, interned, steps: None }
    }

    /// From a complete row; `None`: it has no request.
    pub fn of(mut row: JobRow) -> Option<Self> {
        let spec = row.spec.take()?;
        Some(Self::new(row, Arc::new(InternedSpec::alone(*spec))))
    }

    /// From a stored row. Millions of rows may have the same few specs, so equal ones are shared through `specs`.
    pub(crate) fn stored(bytes: &[u8], specs: &mut SpecTable) -> Result<Self, String> {
        let (head, spec, rest) = split_spec(bytes).ok_or("a job without a spec")?;
        let row = JobRow::decode(head.chain(rest)).map_err(|error| error.to_string())?;
        if row.spec.is_some() {
            return Err("a job with two specs".to_owned());
        }
        let asked = specs.share_stored(spec).ok_or("a job without a request")?;
        Ok(Self::new(row, asked))
    }

    /// The complete row, as stored.
    pub fn whole_row(&self) -> JobRow {
        JobRow { spec: Some(Box::new(self.spec().clone())), ..self.row.clone() }
    }

    /// The same bytes as [`Job::whole_row`], without creating that row.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let spec = self.spec();
        let ids = JobRow { sluid: self.row.sluid, job_id: self.row.job_id, ..JobRow::default() }.encoded_len();
        let mut row = self.row.encode_to_vec();
        let rest = row.split_off(ids);
        row.reserve_exact(spec.encoded_len() + rest.len() + SPEC_HEAD_BYTES_MAX);
        row.push(SPEC_TAG);
        spec.encode_length_delimited(&mut row).expect("a vector takes any length");
        row.extend(rest);
        row
    }

    /// The job as submitted, with later updates.
    pub fn spec(&self) -> &JobSpec {
        &self.interned.spec
    }

    /// The spec, with data for the scheduler.
    pub fn interned(&self) -> &InternedSpec {
        &self.interned
    }

    /// Its resource request.
    pub fn request(&self) -> &Request {
        &self.spec().request
    }

    /// sbatch, salloc or srun.
    pub fn kind(&self) -> JobKind {
        self.spec().kind()
    }

    /// Whether another system runs its work. Nodes learn nothing about such a job.
    pub fn is_external(&self) -> bool {
        self.request().external
    }

    /// Whether it may be requeued after its attempt was lost or failed.
    pub(crate) fn may_requeue(&self) -> bool {
        self.has_script() && self.spec().requeue.unwrap_or(false)
    }

    /// A batch job that was adopted after a restore may have no stored script.
    pub(crate) fn has_script(&self) -> bool {
        self.kind() == JobKind::Batch && !self.spec().script.as_ref().is_some_and(|script| script.hash.is_empty())
    }

    /// Whether the job ends with this step: the batch script, or the step of a direct srun.
    pub(crate) fn is_main_step(&self, step_id: u32) -> bool {
        match self.kind() {
            JobKind::Batch => step_id == StepId::BATCH.0,
            JobKind::Run => step_id == 0,
            JobKind::Alloc | JobKind::Unspecified => false,
        }
    }

    /// Base state.
    pub fn state(&self) -> JobState {
        JobState::from_code(self.row.state).unwrap_or(JobState::Pending)
    }

    /// Base state and flags, as listings show it.
    pub fn status(&self) -> JobStatus {
        JobStatus::new(self.state(), self.flags())
    }

    /// CONFIGURING and COMPLETING, from the newest attempt, STAGE_OUT, RESV_DEL_HOLD and SPECIAL_EXIT.
    pub fn flags(&self) -> JobFlags {
        match self.live_attempt() {
            Some(attempt) if attempt.end_ms != 0 => JobFlags::COMPLETING,
            Some(attempt) if attempt.start_ms == 0 && !is_suspended(attempt) => JobFlags::CONFIGURING,
            _ if self.awaits_epilog_until_ms().is_some() => JobFlags::COMPLETING,
            _ if self.row.buffer_phase().is_stage_out() && self.state().is_finished() => JobFlags::STAGE_OUT,
            _ if self.is_held_by_reservation() => JobFlags::RESV_DEL_HOLD,
            _ if self.row.special_exit && self.state() == JobState::Pending => JobFlags::SPECIAL_EXIT,
            _ if self.row.requeue_hold && self.state() == JobState::Pending => JobFlags::REQUEUE_HOLD,
            _ => JobFlags::NONE,
        }
    }

    /// Until when a job that has ended waits for `EpilogSlurmctld` at most. Its nodes are free already.
    pub fn awaits_epilog_until_ms(&self) -> Option<u64> {
        let until_ms = self.newest_attempt()?.epilog_until_ms;
        (until_ms != 0 && self.state().is_finished()).then_some(until_ms)
    }

    /// Whether it is over for the jobs that depend on it.
    pub(crate) fn frees_dependents(&self) -> bool {
        self.is_over() && self.awaits_epilog_until_ms().is_none()
    }

    /// Why the job waits, or how it ended.
    pub fn reason(&self) -> Reason {
        u16::try_from(self.row.reason).ok().and_then(Reason::from_code).unwrap_or_default()
    }

    /// The newest attempt, over or not.
    pub fn newest_attempt(&self) -> Option<&Attempt> {
        self.row.attempts.last()
    }

    /// The newest attempt, if it still has resources on any node.
    pub fn live_attempt(&self) -> Option<&Attempt> {
        self.newest_attempt().filter(|attempt| !is_over(attempt))
    }

    /// The live attempt while its time counts: it has started, has not ended, and is not suspended.
    pub fn running_attempt(&self) -> Option<&Attempt> {
        self.live_attempt().filter(|attempt| attempt.start_ms != 0 && attempt.end_ms == 0 && !is_suspended(attempt))
    }

    /// The licenses that its processes may be using.
    pub(crate) fn held_licenses(&self) -> Licenses {
        match self.live_attempt() {
            Some(attempt) if attempt.end_ms == 0 => licenses::held(&self.request().licenses),
            Some(attempt) => licenses::held(&attempt.licenses_at_end),
            None => Licenses::new(),
        }
    }

    /// Since when the job is suspended until it may use its cores, ms; `None`: it is not.
    pub(crate) fn awaits_turn_since_ms(&self) -> Option<u64> {
        let attempt = self.newest_attempt().filter(|it| it.suspension() == Suspension::Turn && !is_ending(it))?;
        Some(attempt.suspended_since_ms)
    }

    /// The attempt that listings show: the live one, or that of a finished run. `None` for a requeued job that
    /// was cancelled while it waited.
    pub fn shown_attempt(&self) -> Option<&Attempt> {
        let waits = self.state() == JobState::Pending && !self.row.requeue_pending;
        let own = |attempt: &&Attempt| attempt.number > self.row.restarts;
        self.newest_attempt().filter(|attempt| !waits || !is_over(attempt)).filter(own)
    }

    /// The partition in which it has started. Before that, all that it asks for, separated by commas.
    pub fn shown_partitions(&self) -> &str {
        match self.shown_attempt().and_then(|attempt| attempt.allocation.as_ref()) {
            Some(allocation) if !allocation.partition.is_empty() => &allocation.partition,
            _ => &self.spec().policy.partitions,
        }
    }

    /// The id of the association that its run counts for; 0: none.
    pub fn association(&self, accounting: &Accounting) -> u32 {
        if let Some(end) = self.run_end() {
            return end.association;
        }
        let class = &self.interned().class;
        let placed = self.shown_attempt().and_then(|attempt| attempt.allocation.as_ref());
        let partition = placed.map(|it| &it.partition).or(class.partitions.first()).map_or("", String::as_str);
        accounting.association_of(&class.user_name, &class.account, partition).map_or(0, |it| it.row.association)
    }

    /// The id of the QOS that its run counts for; 0: none.
    pub fn qos_id(&self, accounting: &Accounting) -> u32 {
        match self.run_end() {
            Some(end) => end.qos,
            None => accounting.qos.get(&self.spec().policy.qos).map_or(0, |qos| qos.row.qos),
        }
    }

    /// The number of the current run. Each requeue begins a new one.
    pub fn run(&self) -> u32 {
        self.row.restarts + 1
    }

    /// The reservation in which the live attempt runs.
    pub fn own_reservation(&self) -> Option<&str> {
        let allocation = self.live_attempt()?.allocation.as_ref()?;
        Some(allocation.reservation.as_str()).filter(|name| !name.is_empty())
    }

    /// Whether it is held because its reservation has ended.
    fn is_held_by_reservation(&self) -> bool {
        self.state() == JobState::Pending
            && self.row.hold() != HoldKind::None
            && self.reason() == Reason::ReservationDeleted
    }

    /// Whether it waits for resources: it is pending, and no older attempt has any left (P3).
    pub fn is_startable(&self) -> bool {
        self.state() == JobState::Pending && self.live_attempt().is_none()
    }

    /// Held by its user or an administrator. In Slurm, priority 0 means the same.
    pub fn is_held(&self) -> bool {
        self.row.hold() != HoldKind::None || self.row.priority == 0
    }

    /// As users see it at `now_ms`; 0: held.
    pub fn priority(&self, priorities: &Priorities, now_ms: u64) -> u32 {
        self.priority_with(priorities.of_class(&self.interned.class).as_ref(), priorities, now_ms)
    }

    /// The same if the factors of its class are known.
    pub fn priority_with(&self, class: Option<&ClassPriority>, priorities: &Priorities, now_ms: u64) -> u32 {
        let own = self.own_priority(priorities);
        match (self.run_end(), class) {
            _ if self.row.priority == 0 => 0,
            _ if own.is_fixed => self.stored_priority(),
            (Some(end), _) => end.priority,
            (None, Some(class)) => priorities.total(class, own, now_ms),
            (None, None) => self.stored_priority(),
        }
    }

    /// Since when it gains age, as users see it at `now_ms`; 0: it does not yet.
    pub fn accrue_ms(&self, priorities: &Priorities, now_ms: u64) -> u64 {
        if let Some(end) = self.run_end() {
            return end.accrue_ms;
        }
        let accrue_ms = self.own_priority(priorities).accrue_ms;
        if accrue_ms <= now_ms { accrue_ms } else { 0 }
    }

    /// What belongs to the job itself.
    pub fn own_priority(&self, priorities: &Priorities) -> OwnPriority {
        let always = priorities.inventory.priority.as_ref().is_some_and(|rules| rules.accrues_always);
        OwnPriority {
            stored: if self.row.expediting { EXPEDITED_PRIORITY } else { self.row.priority },
            is_fixed: self.row.priority_fixed || self.row.expediting,
            nice: self.spec().policy.nice,
            has_claim: self.row.claim.is_some(),
            site: self.spec().policy.site_factor,
            kept_share: priorities.kept_share(&self.interned.class, self.row.submit_ms),
            accrue_ms: match self.row.accrue_ms {
                _ if always => self.row.submit_ms,
                _ if self.is_without_age() => 0,
                // The job became eligible when its begin time came, without an event.
                0 => self.row.eligible_ms,
                accrue_ms => accrue_ms,
            },
        }
    }

    /// Whether a limit keeps the job, or all tasks of the array, from gaining age.
    pub(crate) fn is_without_age(&self) -> bool {
        self.row.without_age != 0 && u64::from(self.row.without_age) >= self.pending_task_count()
    }

    fn stored_priority(&self) -> u32 {
        if self.row.expediting {
            return EXPEDITED_PRIORITY;
        }
        let nice = if self.row.priority_fixed { 0 } else { self.spec().policy.nice };
        u32::try_from((i64::from(self.row.priority) - i64::from(nice)).max(1)).unwrap_or(u32::MAX)
    }

    /// The resources of the run that listings show. If it has not started: what the job requests.
    pub fn tres(&self, inventory: &Inventory) -> Tres {
        self.allocated_tres().unwrap_or_else(|| self.requested_tres(inventory))
    }

    /// The resources of the run that listings show; `None`: it has not started.
    pub fn allocated_tres(&self) -> Option<Tres> {
        let attempt = self.shown_attempt()?;
        let allocation = attempt.allocation.as_ref();
        let tres = allocation.map(|allocation| allocated(allocation, self.request())).unwrap_or_default();
        Some(Tres { billing: attempt.billing, ..tres })
    }

    /// The least that the job can run with.
    pub fn requested_tres(&self, inventory: &Inventory) -> Tres {
        let first = self.interned.class.partitions.first();
        requested(self.request(), first.and_then(|name| inventory.partitions.get(name)), inventory)
    }

    /// The earliest start; 0: at once.
    pub fn begin_ms(&self) -> u64 {
        self.spec().timing.begin_ms.max(self.row.eligible_ms)
    }

    /// Whether it has ended, and every node is released or proven dead.
    pub fn is_over(&self) -> bool {
        self.state().is_finished() && self.live_attempt().is_none()
    }

    /// Whether it is an array with tasks that have no record yet.
    pub fn is_array(&self) -> bool {
        self.row.array_job_id != 0 && self.row.array_task.is_none()
    }

    /// A step by Slurm's number.
    pub fn step(&self, step_id: u32) -> Option<&Arc<Step>> {
        self.steps().get(step_id)
    }

    /// The steps that have not ended.
    pub fn live_steps(&self) -> impl Iterator<Item = &Arc<Step>> {
        self.steps().live()
    }

    /// Whether a step with tasks runs. The extern step has none.
    pub fn runs_tasks(&self) -> bool {
        self.live_steps().any(|step| step.id() != StepId::EXTERN.0)
    }

    pub(crate) fn steps(&self) -> &Steps {
        self.steps.as_deref().unwrap_or(&NO_STEPS)
    }

    pub(crate) fn steps_mut(&mut self) -> &mut Steps {
        Arc::make_mut(self.steps.get_or_insert_default())
    }

    /// Whether the steps of `attempt` belong to the current run.
    pub(crate) fn owns_steps_of(&self, attempt: u32) -> bool {
        attempt > self.row.restarts && self.newest_attempt().is_some_and(|newest| newest.number == attempt)
    }

    /// Current steps of this run: the job's own first, then those of srun by number.
    pub fn step_records(&self) -> Vec<StepRecord> {
        let mut records: Vec<StepRecord> = self.steps().all().map(|step| self.step_record(step)).collect();
        records.sort_by_key(|record| {
            let id = step_id_of(record);
            if StepId(id).is_normal() { (1, id) } else { (0, u32::MAX - id) }
        });
        records
    }

    /// The current record of one step.
    pub fn step_record(&self, step: &Step) -> StepRecord {
        let mut record = step.record();
        if let Some(attempt) = self.newest_attempt() {
            settle(&mut record, &self.row, attempt);
        }
        record
    }

    /// Requested time limit in seconds; `None`: unlimited.
    pub fn time_limit_s(&self) -> Option<u32> {
        self.spec().timing.time_limit_s.filter(|&limit| limit != UNLIMITED)
    }

    /// When the time limit ends the running attempt, without grace; `None`: never, or it is not running.
    pub fn limit_ends_ms(&self) -> Option<u64> {
        let attempt = self.running_attempt()?;
        let limit_ms = u64::from(self.time_limit_s()?) * 1_000;
        Some(attempt.start_ms.saturating_add(limit_ms).saturating_add(attempt.suspended_ms))
    }

    /// When the live attempt ends at the latest, started or not; `None`: it has no limit, or is suspended.
    pub(crate) fn expected_end_ms(&self) -> Option<u64> {
        let attempt = self.live_attempt().filter(|attempt| attempt.suspended_since_ms == 0)?;
        Some(
            began_ms(attempt)
                .saturating_add(u64::from(self.time_limit_s()?) * 1_000)
                .saturating_add(attempt.suspended_ms),
        )
    }

    /// When `--deadline` ends the job. If it waits and is not held: as soon as it cannot end in time.
    pub(crate) fn deadline_ends_ms(&self) -> Option<u64> {
        let timing = Some(&self.spec().timing).filter(|it| it.deadline_ms != 0 && !self.state().is_finished())?;
        Some(if self.is_startable() && !self.is_held() { too_late_ms(timing) } else { timing.deadline_ms })
    }

    /// When the allocation of a direct `srun` ends because it never created a step.
    pub fn stepless_ends_ms(&self) -> Option<u64> {
        let attempt = self.running_attempt()?;
        (self.kind() == JobKind::Run && self.steps().next_number() == 0)
            .then(|| attempt.start_ms.max(attempt.resumed_ms).saturating_add(STEPLESS_RUN_MS))
    }

    /// The number of array tasks without a record.
    pub fn pending_task_count(&self) -> u64 {
        crate::resources::array::count(&self.row.pending_tasks)
    }
}

/// The bytes before [`JobRow::spec`] in a row, the spec, and the bytes after it.
fn split_spec(bytes: &[u8]) -> Option<(&[u8], &[u8], &[u8])> {
    let mut rest = bytes;
    loop {
        let before = rest.len();
        let (tag, wire_type) = decode_key(&mut rest).ok()?;
        if tag == SPEC_FIELD && wire_type == WireType::LengthDelimited {
            let length = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
            let (spec, after) = rest.split_at_checked(length)?;
            return Some((&bytes[..bytes.len() - before], spec, after));
        }
        skip_field(wire_type, tag, &mut rest, DecodeContext::default()).ok()?;
    }
}

/// Slurm's number of a step.
pub fn step_id_of(step: &StepRecord) -> u32 {
    step.spec.as_ref().map_or(0, |spec| spec.step_id)
}

/// Whether an attempt is over on a node: its resources are free, and no process is left.
pub fn node_is_over(node: &AttemptNode) -> bool {
    matches!(node.phase(), NodePhase::Released | NodePhase::ProvenDead)
}

/// When the attempt started; if it has not started yet, when it was placed.
pub fn began_ms(attempt: &Attempt) -> u64 {
    if attempt.start_ms == 0 { attempt.placed_ms } else { attempt.start_ms }
}

/// Whether an attempt is over on all nodes. They get their orders in ascending order, so a search from the end is short.
pub fn is_over(attempt: &Attempt) -> bool {
    attempt.nodes.iter().rev().all(node_is_over)
}

/// Whether the work is being ended, or has ended by itself.
pub fn is_ending(attempt: &Attempt) -> bool {
    attempt.cause() != EndCause::None
}

/// Whether it is suspended, or was when its work ended.
pub fn is_suspended(attempt: &Attempt) -> bool {
    attempt.suspension() != Suspension::None
}

/// Whether it is suspended or could be: it is neither starting, nor ending, nor in its grace time.
pub fn can_wait(attempt: &Attempt) -> bool {
    is_suspended(attempt) || (attempt.start_ms != 0 && !is_ending(attempt) && attempt.preempted_ms == 0)
}

/// What the attempt keeps of its allocation on a node: no cores while an operator has suspended it.
pub(crate) fn kept(attempt: &Attempt, allocation: &NodeAllocation) -> NodeAllocation {
    match attempt.suspension() {
        Suspension::Operator => NodeAllocation { cores: bytes::Bytes::new(), cpus: 0, ..allocation.clone() },
        Suspension::None | Suspension::Turn => allocation.clone(),
    }
}

/// The nodes of an attempt with their resources, in allocation order. Those that it has given back come last.
pub fn allocations(attempt: &Attempt) -> impl Iterator<Item = (&AttemptNode, &NodeAllocation)> {
    let allocations = attempt.allocation.iter().flat_map(|allocation| allocation.nodes.iter());
    attempt.nodes.iter().zip(allocations.chain(&attempt.returned))
}

/// Whether the job has given this node back by shrinking.
pub(crate) fn has_returned(attempt: &Attempt, node: u32) -> bool {
    attempt.returned.iter().any(|share| share.node == node)
}
