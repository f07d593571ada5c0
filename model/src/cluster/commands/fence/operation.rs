//! Fencing: switches off a node that does not answer, as proof that its processes are dead (P3).
//!
//! ```text
//! RequestFence        BeginFenceCall        EndFenceCall: off                 CloseFence
//! ────────────► REQUESTED ─────────► STARTED ───────────────► CONFIRMED ───────────────────► over
//!                  │                 │  ▲  │                                   ▲
//!    same boot     │    not off, or  │  │  │ new boot id,                      │ the deadline of the last
//!    answers again │    no answer    ▼  │  │ operator's word                   │ possible call has passed
//!                  ▼                FAILED ├──────────────► SUPERSEDED ────────┘
//!              CANCELLED (next level, or   │
//!                         later again)  ───┘
//! ```
//!
//! Fence devices do not know terms, so a call of an old leader may still switch the node off. Therefore each
//! call is committed before it is made, and has a hard deadline. No other call begins before that, and the
//! node gets no work while a call may be in progress. An acknowledgement never frees resources: only a device
//! that reports that it is off does.
//!
//! In a round, one controller after the other tries all levels, beginning with the leader
//! (docs/internals/failures.md#fencing).

use muster_dialect::errno;
use muster_proto::durable::{
    Answer, BeginFenceCall, CancelFence, Channel, CloseFence, EndFenceCall, FenceRow, FenceState, NodeBase, NodePhase,
    Origin, RequestFence,
};

use crate::cluster::command_result::{CommandResult, Refusal, ReportResult, done, require_admin, stale};
use crate::cluster::commands::fence::guard::Obstacle;
use crate::cluster::duties::fences::calls_over_ms;
use crate::cluster::feature::Feature;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// Operations that are over, and kept as history.
pub const FENCES_KEPT_MAX: usize = 1_000;
/// Longest text of an agent or operator, bytes.
const WORD_BYTES_MAX: usize = 1_024;

impl Cluster {
    /// Returns the id of the operation in `version`.
    pub(crate) fn request_fence(&mut self, origin: &Origin, command: &RequestFence) -> CommandResult {
        let by_operator = origin.channel() != Channel::Leader;
        if by_operator {
            require_admin(origin)?;
        }
        let node = self.nodes.by_name(&command.name).cloned().ok_or(errno::ESLURM_INVALID_NODE_NAME)?;
        self.require_own_node(&node)?;
        let refuse = |why: String| Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, why));
        if self.fence_levels(node.name()).is_empty() {
            return refuse(format!("fence.conf has no agent for {}", node.name()));
        }
        if node.row.epoch == 0 || node.row.boot_id.is_empty() {
            return refuse(format!("{} has no boot that could be ended", node.name()));
        }
        if by_operator && node.row.base() != NodeBase::Down {
            return refuse(format!("{} is not DOWN: set it DOWN first", node.name()));
        }
        if !by_operator && (command.epoch != node.row.epoch || !self.is_to_be_fenced(node.index())) {
            return refuse(format!("{} need not be fenced", node.name()));
        }
        let fence = match self.fences.open_on(node.index()).map(|row| (row.fence, row.state())) {
            Some((_, FenceState::Cancelled)) => {
                return refuse(format!(
                    "an agent of the cancelled fence of {} may still be at work; try again later",
                    node.name()
                ));
            }
            Some((fence, _)) => {
                if by_operator {
                    self.hurry_fence(fence, origin, command);
                }
                fence
            }
            None => self.insert_fence(node.index(), origin, command, by_operator),
        };
        Ok(Answer { version: fence, ..done() })
    }

    fn insert_fence(&mut self, index: u32, origin: &Origin, command: &RequestFence, by_operator: bool) -> u64 {
        let (fence, now) = (self.meta.next_fence.max(1), self.now_ms());
        self.meta.next_fence = fence + 1;
        let Some(node) = self.nodes.get(index) else { return fence };
        let row = FenceRow {
            fence,
            node: index,
            node_name: node.name().to_owned(),
            epoch: node.row.epoch,
            boot_id: node.row.boot_id.clone(),
            state: FenceState::Requested.into(),
            why: shortened(&command.why),
            by_operator,
            by_uid: origin.uid,
            by_name: origin.user_name.clone(),
            force: by_operator && command.force,
            requested_ms: now,
            ..FenceRow::default()
        };
        self.fences.add(row, &mut self.changed);
        self.events.push(Event::NodeChanged { node: index });
        self.forget_old_fences();
        fence
    }

    /// An operator requests a fence that is already waiting: it starts at once.
    fn hurry_fence(&mut self, fence: u64, origin: &Origin, command: &RequestFence) {
        self.edit_fence(fence, |row| {
            if !row.by_operator {
                row.by_operator = true;
                row.by_uid = origin.uid;
                row.by_name.clone_from(&origin.user_name);
                row.why = shortened(&command.why);
            }
            row.force |= command.force;
            row.next_ms = 0;
        });
    }

    /// `count` 1: the row's caller may call the agents of its level, until its deadline. 0: not
    /// now, for the reason in `message`.
    pub(crate) fn begin_fence_call(&mut self, command: &BeginFenceCall) -> ReportResult {
        let open = self.fences.get_open(command.fence).cloned();
        let Some(row) = open.filter(|row| row.call + 1 == command.call && may_call(row)) else {
            return Err(stale("no such call"));
        };
        if row.state() == FenceState::Requested && !row.by_operator && !self.is_to_be_fenced(row.node) {
            self.cancel(row.fence, "it need not be fenced any more");
            return not_now("it need not be fenced any more");
        }
        if self.fence_begins_ms(&row) > self.now_ms() {
            return not_now("too early");
        }
        let decision = self.decide_fence(&row, command);
        if let Err(obstacle) = self.check_fence_guards(&row, command) {
            if let Some(decision) = decision.filter(|decision| !decision.acts()) {
                self.record_decision(&decision);
            }
            self.hold_back(row.fence, &obstacle);
            return not_now(&obstacle.why);
        }
        let Some(level) = self.next_fence_level(&row) else {
            let obstacle = Obstacle::from("fence.conf has no agent for it any more".to_owned());
            self.hold_back(row.fence, &obstacle);
            return not_now(&obstacle.why);
        };
        if let Some(decision) = &decision {
            self.record_decision(decision);
        }
        if row.started_ms == 0 {
            self.start_fence(&row);
        }
        let (now, deadline_ms) = (self.now_ms(), self.fence_deadline_ms(&row.node_name, level));
        self.edit_fence(row.fence, |row| {
            row.set_state(FenceState::Started);
            row.call += 1;
            row.calling = true;
            row.called_ms = now;
            row.deadline_ms = deadline_ms;
            row.level = level;
        });
        self.name_caller(&row, command);
        Ok(Answer { count: 1, ..done() })
    }

    /// A controller that has begun with the levels goes on. One that runs on the node would switch itself off.
    fn name_caller(&mut self, before: &FenceRow, command: &BeginFenceCall) {
        let here = self.nodes.get(before.node).map(|node| self.replicas_on(node)).unwrap_or_default();
        let mut untried = command.answering.clone();
        untried.retain(|replica| !here.contains(replica) && !before.failed_callers.contains(replica));
        let goes_on = |replica| before.level != 0 && replica == before.caller;
        let first = untried.iter().copied().min_by_key(|replica| (!goes_on(*replica), *replica != command.leader));
        self.edit_fence(before.fence, |row| {
            row.caller = first.unwrap_or(command.leader);
            row.has_next_caller = untried.len() > 1;
        });
    }

    /// From now on the node may not return with this boot. Its jobs are lost, and wait for proof.
    fn start_fence(&mut self, row: &FenceRow) {
        let now = self.now_ms();
        self.edit_fence(row.fence, |row| row.started_ms = now);
        self.edit_node(row.node, |node| {
            node.fencing = true;
            node.not_responding = true;
            node.set_base(NodeBase::Down);
        });
        for sluid in self.nodes.jobs_on(row.node) {
            self.end_for_node_failure(sluid, row.node);
            self.set_phase(sluid, row.node, NodePhase::Lost, "the node is being fenced");
        }
    }

    /// Stores why the operation did not start, and when to try again.
    fn hold_back(&mut self, fence: u64, obstacle: &Obstacle) {
        let next_ms = self.now_ms() + self.fence_retry_ms(1);
        self.edit_fence(fence, |row| {
            row.next_ms = next_ms;
            row.storm = obstacle.storm;
            row.word = shortened(&obstacle.why);
        });
        self.counters().fences_held_back += 1;
    }

    pub(crate) fn end_fence_call(&mut self, command: &EndFenceCall) -> ReportResult {
        let Some(row) = self.fence_in_call(command.fence, command.call).cloned() else {
            return Err(stale("the call is superseded, or its operation is over"));
        };
        match (command.off, self.distrusted_agent(&row)) {
            (false, _) => self.fail_fence(&row, &command.word),
            (true, None) => self.confirm_fence(&row, &command.word),
            (true, Some(agent)) => {
                self.fail_fence(&row, &format!("{agent}: off, which is no proof: it has said so while the node ran"));
            }
        }
        self.probe_again(&row.node_name);
        Ok(done())
    }

    fn confirm_fence(&mut self, row: &FenceRow, word: &str) {
        let (now, power_on) = (self.now_ms(), self.fence_powers_on(&row.node_name, row.level));
        self.edit_fence(row.fence, |row| {
            row.set_state(FenceState::Confirmed);
            row.calling = false;
            row.off_ms = now;
            row.power_on = power_on;
            row.word = shortened(word);
        });
        self.counters().fences_confirmed += 1;
        self.mark_boot_dead(row.node, &format!("fenced at level {}: {word}", row.level));
        self.note_reported(row.node);
    }

    fn fail_fence(&mut self, row: &FenceRow, word: &str) {
        let last = self.fence_levels(&row.node_name).last().is_none_or(|last| *last <= row.level);
        let ends_round = last && !row.has_next_caller;
        let rounds = row.rounds + u32::from(ends_round);
        let next_ms = if ends_round { self.now_ms() + self.fence_retry_ms(rounds) } else { self.now_ms() };
        let failure = if self.has(Feature::FenceProbes) { shortened(word) } else { String::new() };
        self.edit_fence(row.fence, |row| {
            row.set_state(FenceState::Failed);
            row.failure = failure;
            row.calling = false;
            row.rounds = rounds;
            row.level = if last { 0 } else { row.level };
            if ends_round {
                row.failed_callers.clear();
            } else if last {
                row.failed_callers.push(row.caller);
            }
            row.next_ms = next_ms;
            row.word = shortened(word);
        });
        self.counters().fence_calls_failed += 1;
    }

    pub(crate) fn close_fence(&mut self, command: &CloseFence) -> ReportResult {
        let Some(row) = self.fences.get(command.fence).cloned() else { return Err(stale("no such operation")) };
        if command.powered_on && row.ended_ms != 0 && row.power_on {
            self.edit_fence(row.fence, |row| {
                row.power_on = false;
                row.word = shortened(&command.word);
            });
            return Ok(done());
        }
        if command.powered_on || row.ended_ms != 0 || may_call(&row) || calls_over_ms(&row) > self.now_ms() {
            return Err(stale("it is not to be settled now"));
        }
        self.mark_fence_closed(row.fence);
        Ok(done())
    }

    pub(crate) fn cancel_fence(&mut self, origin: &Origin, command: &CancelFence) -> CommandResult {
        require_admin(origin)?;
        let node = self.nodes.by_name(&command.name).ok_or(errno::ESLURM_INVALID_NODE_NAME)?.index();
        let refuse =
            |why: &str| Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, format!("{}: {why}", command.name)));
        let Some(row) = self.fences.open_on(node).cloned() else { return refuse("no fence operation is open") };
        match row.state() {
            FenceState::Requested => {}
            FenceState::Started | FenceState::Failed if calls_over_ms(&row) <= self.now_ms() => {}
            FenceState::Started | FenceState::Failed => {
                return refuse("an agent may still be at work; try again later");
            }
            FenceState::Confirmed | FenceState::Superseded | FenceState::Cancelled => {
                return refuse("it is over but for the agents' deadline");
            }
        }
        self.edit_fence(row.fence, |row| row.called_off = true);
        let name = if origin.user_name.is_empty() { origin.uid.to_string() } else { origin.user_name.clone() };
        self.cancel(row.fence, &format!("called off by {name}: {}", command.why));
        Ok(Answer { version: row.fence, ..done() })
    }

    fn cancel(&mut self, fence: u64, why: &str) {
        self.end_fence(fence, FenceState::Cancelled, why);
    }

    /// The node answers again from the same boot. `false`: it may not return, because its fence has started.
    pub(crate) fn node_may_return(&mut self, index: u32) -> bool {
        let Some(row) = self.fences.open_on(index).cloned() else { return true };
        match row.state() {
            FenceState::Requested if !row.by_operator => self.cancel(row.fence, "the node returned"),
            FenceState::Requested | FenceState::Confirmed | FenceState::Superseded | FenceState::Cancelled => {}
            FenceState::Started | FenceState::Failed => return false,
        }
        true
    }

    /// There is other proof, so no more agents are called.
    pub(crate) fn supersede_fence(&mut self, index: u32, why: &str) {
        let Some(row) = self.fences.open_on(index).cloned() else { return };
        if matches!(row.state(), FenceState::Confirmed | FenceState::Superseded) {
            return;
        }
        self.end_fence(row.fence, FenceState::Superseded, why);
    }

    /// Makes no more calls. A call that may be in progress is waited for: only the leader can tell when it is over,
    /// because the clocks of two leaders may differ (`FenceDuty::Close`).
    fn end_fence(&mut self, fence: u64, state: FenceState, why: &str) {
        self.edit_fence(fence, |row| {
            row.set_state(state);
            row.word = shortened(why);
        });
        if self.fences.get(fence).is_some_and(|row| row.call == 0) {
            self.mark_fence_closed(fence);
        }
    }

    fn mark_fence_closed(&mut self, fence: u64) {
        let now = self.now_ms();
        let Some(index) = self.fences.get(fence).map(|row| row.node) else { return };
        self.edit_fence(fence, |row| {
            row.ended_ms = now.max(1);
            row.calling = false;
        });
        if self.nodes.get(index).is_some_and(|node| node.row.fencing) {
            self.edit_node(index, |row| row.fencing = false);
            self.events.push(Event::ScheduleAgain);
        }
        self.forget_old_fences();
    }

    fn edit_fence(&mut self, fence: u64, change: impl FnOnce(&mut FenceRow)) {
        let node = self.fences.edit(fence, &mut self.changed, change).map(|row| row.node);
        self.events.extend(node.map(|node| Event::NodeChanged { node }));
    }

    /// Deletes the oldest operations that are over, unless the storm guard still counts them.
    fn forget_old_fences(&mut self) {
        let over = self.fences.iter().filter(|row| row.ended_ms != 0).count();
        let since_ms = self.now_ms().saturating_sub(self.fence_window_ms());
        let old = self.fences.iter().filter(|row| row.ended_ms != 0 && row.started_ms <= since_ms && !row.power_on);
        let old: Vec<u64> = old.take(over.saturating_sub(FENCES_KEPT_MAX)).map(|row| row.fence).collect();
        old.into_iter().for_each(|fence| self.fences.remove(fence, &mut self.changed));
    }
}

/// Whether the operation may call its agents, now or later.
pub(crate) fn may_call(row: &FenceRow) -> bool {
    matches!(row.state(), FenceState::Requested | FenceState::Started | FenceState::Failed)
}

fn not_now(why: &str) -> ReportResult {
    Ok(Answer { message: why.to_owned(), ..done() })
}

pub(super) fn shortened(text: &str) -> String {
    let mut end = text.len().min(WORD_BYTES_MAX);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text[..end].to_owned()
}
