//! Creates steps: the job's own (batch, extern), and those that srun starts inside of an allocation.
//!
//! A step of srun takes cores and devices of the job, and shares them only with `overlap`. Without `exact` it takes
//! all cores of the job on its nodes. If another step uses them, the answer is "busy", and srun tries again.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use muster_dialect::distribution::arbitrary::is_arbitrary;
use muster_dialect::state::JobState;
use muster_dialect::step::StepId;
use muster_dialect::{errno, hostlist};
use muster_proto::durable::{
    Answer, Attempt, CreateStep, NodeAllocation, NodePhase, Origin, StepNode, StepProgress, StepRecord, StepSpec,
    StepState,
};

use crate::cluster::bounds::{STEP, check};
use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::commands::step::layout::{Rules, lay_out};
use crate::cluster::commands::step::room::Room;
use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations, is_ending};
use crate::cluster::tables::step::{ENDED_STEPS_MAX, batch_step, has, one_task_on};
use crate::placement::gres::allocated_gpus;
use crate::resources::BitSet;

/// A client sends this for the next free number.
const NEXT_STEP: u32 = u32::MAX;
/// Live steps of one job, because a signal to the job changes all of them. srun waits until one has ended.
const LIVE_STEPS_MAX: usize = 5_000;

/// What the steps share that one command plans in one job.
#[derive(Default)]
pub(super) struct Planning<'a> {
    /// Steps that are planned, and not yet added.
    steps: u32,
    /// All running nodes, by `overlap`.
    rooms: BTreeMap<bool, Vec<Room<'a>>>,
}

impl Cluster {
    /// When a job is placed. So its script has a step, although a node may start it before the cluster has the report.
    pub(crate) fn place_batch_step(&mut self, sluid: u64) {
        let Some((job, attempt)) = self.placed(sluid) else {
            return;
        };
        let of_script = allocations(attempt).find(|(part, _)| Some(part.node) == attempt.script_node());
        let Some((_, allocation)) = of_script.filter(|_| job.runs_script()) else { return };
        let ((spec, place), user) = (batch_step(allocation), job.spec().identity.uid);
        let made = StepRecord { spec: Some(spec), nodes: vec![place], user, progress: None };
        self.add_step(sluid, made, StepProgress::default());
    }

    /// When an attempt starts to run, creates the extern step if configured. Also the batch step, if the stored job
    /// has none yet.
    pub(crate) fn make_first_steps(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| !job.is_external()) else { return };
        let Some(attempt) = job.live_attempt() else { return };
        let running: Vec<StepNode> = allocations(attempt)
            .filter(|(part, _)| part.phase() == NodePhase::Running)
            .map(|(_, allocation)| one_task_on(allocation))
            .collect();
        let first = allocations(attempt).find(|(part, _)| part.phase() == NodePhase::Running);
        let batch = first.filter(|_| job.runs_script()).map(|(_, allocation)| batch_step(allocation));
        let (start_ms, user, waited_ms) = (self.now_ms(), job.spec().identity.uid, attempt.suspended_ms);
        let is_placed = job.step(StepId::BATCH.0).is_some();
        if self.settings().is_some_and(|settings| settings.contain) {
            let started = BitSet::first(u32::try_from(running.len()).unwrap_or(u32::MAX)).to_bytes().into();
            let spec = StepSpec { step_id: StepId::EXTERN.0, name: "extern".to_owned(), ..StepSpec::default() };
            let made = StepRecord { spec: Some(spec), nodes: running, user, progress: None };
            let state = StepState::Running.into();
            self.add_step(sluid, made, StepProgress { state, start_ms, started, ..StepProgress::default() });
        }
        if is_placed {
            if waited_ms != 0 {
                self.edit_step(sluid, StepId::BATCH.0, |step, _| step.suspended_at_start_ms = waited_ms);
            }
        } else if let Some((spec, place)) = batch {
            let made = StepRecord { spec: Some(spec), nodes: vec![place], user, progress: None };
            self.add_step(sluid, made, StepProgress::default());
            self.release_held_signals(sluid);
        }
    }

    pub(crate) fn create_step(&mut self, origin: &Origin, command: &CreateStep) -> CommandResult {
        let made = self.plan_step(origin, command, &mut Planning::default())?;
        let spec = made.spec.clone().unwrap_or_default();
        self.keep_step_blobs(made.user, command, &spec)?;
        self.add_step(command.sluid, made, StepProgress::default());
        self.move_old_step(command.sluid, ENDED_STEPS_MAX);
        self.take_recovery_of_step(command.sluid, &spec);
        let job_id = self.jobs.get(command.sluid).map_or(0, |job| job.row.job_id);
        Ok(Answer { sluid: command.sluid, job_id, step_id: spec.step_id, ..done() })
    }

    /// Plans the step: its number, nodes, cores and tasks.
    pub(super) fn plan_step<'a>(
        &'a self,
        origin: &Origin,
        command: &CreateStep,
        planning: &mut Planning<'a>,
    ) -> Result<StepRecord, Refusal> {
        let job = self.jobs.get(command.sluid).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        if job.spec().identity.uid != origin.uid && !is_admin(origin) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        if job.is_external() {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        if self.is_from_earlier_run(command) {
            return Err(errno::ESLURM_ALREADY_DONE.into());
        }
        let attempt = running_attempt(job)?;
        let mut spec = command.spec.clone().unwrap_or_default();
        spec.het = None;
        check(STEP, &spec)?;
        self.check_recovery_of_step(job, &spec)?;
        let (wanted, excluded) = (std::mem::take(&mut spec.nodes), std::mem::take(&mut spec.excluded_nodes));
        if job.steps().live_count() + planning.steps as usize >= LIVE_STEPS_MAX {
            return Err(Refusal::new(errno::ESLURM_NODES_BUSY, "the job has as many live steps as it may have"));
        }
        let is_interactive = spec.step_id == StepId::INTERACTIVE.0;
        let overlaps = spec.overlap || is_interactive;
        if is_interactive && job.step(spec.step_id).is_some() {
            // Nodes and the history know a step by its number, so only the first one has the reserved number.
            spec.step_id = NEXT_STEP;
            spec.overlap = true;
        }
        spec.step_id = self.number_step(job, spec.step_id, planning.steps)?;
        planning.steps += 1;
        let (mut wanted, excluded) = (self.indexes_of(&wanted)?, self.indexes_of(&excluded)?);
        if !is_arbitrary(&spec.distribution) {
            wanted.sort_unstable();
        }
        let all = planning.rooms.entry(overlaps).or_insert_with(|| self.rooms(job, attempt, overlaps));
        let rooms = Self::usable_rooms(all, &spec, &wanted, &excluded)?;
        let rules = Rules {
            inventory: self.borrow_inventory(),
            rotates: command.takes_any_nodes && wanted.is_empty() && !is_interactive,
        };
        let mut nodes = lay_out(job, &mut spec, &rooms, !wanted.is_empty(), rules)?;
        if !wanted.is_empty() && !is_arbitrary(&spec.distribution) {
            // `--nodelist` chooses nodes, and does not order them.
            let chosen: BTreeSet<u32> = nodes.iter().map(|it| it.node).collect();
            let rooms: Vec<Room> = all.iter().filter(|it| chosen.contains(&it.allocation.node)).cloned().collect();
            nodes = lay_out(job, &mut spec, &rooms, true, rules).unwrap_or(nodes);
        }
        if nodes.len() < wanted.len() {
            // The list of a job is a pool. That of a step is not.
            return Err(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE.into());
        }
        self.check_tasks_per_node(&nodes)?;
        if command.knows_first_task || self.has(Feature::RanksOfEveryStep) {
            self.rank_by_topology(job, &spec, &mut nodes);
        }
        spec.ports = self.choose_ports(job, &spec, &nodes)?;
        Ok(StepRecord { spec: Some(spec), nodes, user: job.spec().identity.uid, progress: None })
    }

    /// `MaxTasksPerNode`, if the site has set it.
    fn check_tasks_per_node(&self, nodes: &[StepNode]) -> Result<(), Refusal> {
        let conf = self.config().map(|config| &config.conf);
        match conf.filter(|conf| conf.setting("MaxTasksPerNode").is_some()).map(|conf| conf.max_tasks_per_node) {
            Some(most) if nodes.iter().any(|node| node.tasks > most) => {
                Err(Refusal::new(errno::ESLURM_BAD_TASK_COUNT, format!("MaxTasksPerNode is {most}")))
            }
            _ => Ok(()),
        }
    }

    fn number_step(&self, job: &Job, asked: u32, planned: u32) -> Result<u32, Refusal> {
        let max = self.settings().map_or(40_000, |settings| settings.max_step_count);
        if asked != NEXT_STEP && asked != 0 {
            let reserved = asked == StepId::INTERACTIVE.0;
            let taken = job.step(asked).is_some();
            return if reserved && !taken { Ok(asked) } else { Err(errno::ESLURM_DUPLICATE_STEP_ID.into()) };
        }
        // The components of a heterogeneous job count their steps together.
        let number = self.jobs.components(job).map(|it| it.steps().next_number()).max().unwrap_or(0);
        let number = number.saturating_add(planned);
        if number >= max {
            return Err(errno::ESLURM_STEP_LIMIT.into());
        }
        Ok(number)
    }

    /// The running nodes, with the job's resources that other steps leave free.
    fn rooms<'a>(&'a self, job: &Job, attempt: &'a Attempt, overlap: bool) -> Vec<Room<'a>> {
        let claims = if overlap { BTreeMap::new() } else { claims(job) };
        let running = allocations(attempt).filter(|(part, _)| part.phase() == NodePhase::Running);
        let rooms = running.filter_map(|(_, allocation)| {
            let total = self.nodes.get(allocation.node)?.total();
            Some(Room::of(allocation, claims.get(&allocation.node).map_or(&[], Vec::as_slice), total))
        });
        rooms.collect()
    }

    /// Those that the step may use.
    fn usable_rooms<'a>(
        all: &[Room<'a>],
        spec: &StepSpec,
        wanted: &[u32],
        excluded: &[u32],
    ) -> Result<Vec<Room<'a>>, Refusal> {
        let excluded: BTreeSet<_> = excluded.iter().collect();
        let usable = all.iter().filter(|room| !excluded.contains(&room.allocation.node));
        let rooms = usable.skip(spec.relative as usize).cloned();
        if wanted.is_empty() {
            return Ok(rooms.collect());
        }
        let mut rooms: Vec<Option<Room>> = rooms.map(Some).collect();
        let places: BTreeMap<u32, usize> =
            rooms.iter().flatten().enumerate().map(|(at, room)| (room.allocation.node, at)).collect();
        let mut chosen = Vec::new();
        for index in wanted {
            let room = places.get(index).and_then(|at| rooms[*at].take());
            chosen.push(room.ok_or(errno::ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE)?);
        }
        if chosen.len() < spec.min_nodes as usize {
            chosen.extend(rooms.into_iter().flatten());
        }
        Ok(chosen)
    }

    /// Node indices in the order of the list, each once.
    fn indexes_of(&self, list: &str) -> Result<Vec<u32>, Refusal> {
        let (mut indexes, mut seen) = (Vec::new(), BTreeSet::new());
        let unknown = hostlist::each(list, |name| {
            let Some(node) = self.nodes.by_name(name) else { return ControlFlow::Break(()) };
            if seen.insert(node.index()) {
                indexes.push(node.index());
            }
            ControlFlow::Continue(())
        });
        if unknown.is_ok_and(|it| it.is_continue()) { Ok(indexes) } else { Err(errno::ESLURM_INVALID_NODE_NAME.into()) }
    }
}

fn running_attempt(job: &Job) -> Result<&Attempt, Refusal> {
    match job.state() {
        JobState::Pending => return Err(errno::ESLURM_JOB_PENDING.into()),
        JobState::Suspended => return Err(errno::ESLURM_JOB_SUSPENDED.into()),
        JobState::Running => {}
        _ => return Err(errno::ESLURM_ALREADY_DONE.into()),
    }
    let attempt = job.live_attempt().ok_or(errno::ESLURM_ALREADY_DONE)?;
    if is_ending(attempt) {
        return Err(errno::ESLURM_ALREADY_DONE.into());
    }
    if attempt.start_ms == 0 {
        return Err(errno::ESLURM_PROLOG_RUNNING.into());
    }
    Ok(attempt)
}

/// What live steps use exclusively, by node. Memory counts only for steps that requested some. The
/// others share the job's memory.
fn claims(job: &Job) -> BTreeMap<u32, Vec<NodeAllocation>> {
    let mut claims: BTreeMap<u32, Vec<NodeAllocation>> = BTreeMap::new();
    for step in job.steps().live() {
        let own = |spec: &&StepSpec| !spec.overlap && StepId(spec.step_id).is_normal();
        let Some(spec) = step.spec().filter(own) else { continue };
        let open = (0..).zip(step.nodes()).filter(|(at, _)| !has(&step.progress.ended, *at));
        for (_, part) in open {
            let mem_mib = if asks_for_memory(spec, part) { part.mem_mib } else { 0 };
            let (cores, gres) = (part.cores.clone(), part.gres.clone());
            claims.entry(part.node).or_default().push(NodeAllocation {
                cores,
                mem_mib,
                gres,
                ..NodeAllocation::default()
            });
        }
    }
    claims
}

fn asks_for_memory(spec: &StepSpec, part: &StepNode) -> bool {
    let by_gpus = spec.sizing().mem_per_gpu_mib != 0 && allocated_gpus(&part.gres) != 0;
    by_gpus || spec.mem_per_node_mib() != 0 || spec.mem_per_cpu_mib() != 0
}
