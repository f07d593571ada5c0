//! How a node changes its features for a job (docs/internals/nodes.md#features-that-change).
//!
//! ```text
//! QUERY ──report──► SETTLED ──a job lacks one──► ACTIVATE ──report──► REBOOT ──new boot──► VERIFY
//!   ▲                │  ▲                           │ rebootless                             │ report
//!   └── new daemon, ─┘  └───────────────────────────┴────────────────────────────────────────┘
//!       reconfigure
//! ```

use muster_dialect::conf::FeatureHelpers;
use muster_proto::durable::{AdvanceReboots, Attempt, FeatureState, NodePhase, feature_state::Stage};

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::is_ending;
use crate::cluster::tables::node::Node;

/// Whether the attempt has to wait until this node has reported its features.
pub(crate) fn awaits_features(node: &Node, attempt: &Attempt) -> bool {
    !needed_features(attempt).is_empty() && (node.feature_stage() != Stage::Settled || node.is_changing_features())
}

pub(crate) fn has_active(state: &FeatureState, features: &[String]) -> bool {
    features.iter().all(|name| state.active.contains(name))
}

/// Whether helpers may have changed the machine. Then the change goes on without its job.
pub(crate) fn has_begun(stage: Stage) -> bool {
    !matches!(stage, Stage::Settled | Stage::Query)
}

fn needed_features(attempt: &Attempt) -> &[String] {
    attempt.allocation.as_ref().map_or(&[], |allocation| &allocation.features)
}

impl Cluster {
    /// Does nothing if the node has no changeable features.
    pub(crate) fn edit_features(&mut self, index: u32, change: impl FnOnce(&mut FeatureState)) {
        if let Some(mut state) = self.nodes.get(index).and_then(|node| node.row.feature_state.clone()) {
            change(&mut state);
            self.edit_node(index, |row| row.feature_state = Some(state));
        }
    }

    /// Reports of earlier calls no longer count.
    pub(crate) fn enter_feature_stage(&mut self, index: u32, stage: Stage) {
        let now = self.now_ms();
        self.edit_features(index, |state| {
            state.set_stage(stage);
            // The time keeps the numbers apart if the node loses its features and gets them again.
            (state.call, state.since_ms) = (now.max(state.call + 1), now);
            if stage == Stage::Settled {
                state.wanted.clear();
            }
        });
    }

    /// The jobs that need features of the node and have not started there, with these features.
    pub(crate) fn jobs_needing_features(&self, node: &Node) -> Vec<(u64, Vec<String>)> {
        let needs = |sluid: &u64| {
            let (_, attempt) =
                self.placed(*sluid).filter(|(_, it)| !is_ending(it) && !needed_features(it).is_empty())?;
            let is_placed = attempt.nodes.iter().any(|it| it.node == node.index() && it.phase() == NodePhase::Placed);
            is_placed.then(|| (*sluid, needed_features(attempt).to_vec()))
        };
        node.allocations.keys().filter_map(needs).collect()
    }

    /// A job was placed: its nodes activate the features that they lack.
    pub(crate) fn request_features(&mut self, sluid: u64) {
        let Some((_, attempt)) = self.placed(sluid).filter(|(_, it)| !needed_features(it).is_empty()) else { return };
        let (features, nodes) = (needed_features(attempt).to_vec(), attempt.nodes.clone());
        nodes.iter().for_each(|part| self.activate_features(part.node, &features));
    }

    /// A node that sleeps, or has not answered a query yet, reports its features first.
    pub(crate) fn activate_features(&mut self, index: u32, features: &[String]) {
        let Some(node) = self.nodes.get(index) else { return };
        if node.row.feature_state.as_ref().is_none_or(|state| has_active(state, features)) {
            return;
        }
        let is_known = node.is_awake() && node.feature_stage() == Stage::Settled;
        self.edit_features(index, |state| state.wanted = features.to_vec());
        self.enter_feature_stage(index, if is_known { Stage::Activate } else { Stage::Query });
    }

    /// The last job has left the node.
    pub(super) fn drop_feature_request(&mut self, index: u32) {
        if self.nodes.get(index).is_some_and(|node| node.is_changing_features() && !has_begun(node.feature_stage())) {
            self.edit_features(index, |state| state.wanted.clear());
        }
    }

    /// Asks the node for its features, unless a change will report them.
    pub(crate) fn query_features(&mut self, index: u32, has_booted: bool) {
        match self.nodes.get(index).map(|node| node.feature_stage()) {
            Some(Stage::Settled | Stage::Query) => self.enter_feature_stage(index, Stage::Query),
            Some(Stage::Reboot) if has_booted => self.enter_feature_stage(index, Stage::Verify),
            Some(Stage::Activate | Stage::Reboot | Stage::Verify) | None => {}
        }
    }

    /// `BootTime`
    pub(super) fn boot_time_ms(&self) -> u64 {
        u64::from(self.feature_helpers().unwrap_or(&FeatureHelpers::default()).boot_time_s) * 1_000
    }

    /// Whether no report will come, or a job or a change has waited too long for it.
    pub(super) fn are_features_overdue(&self, node: &Node, command: &AdvanceReboots, now_ms: u64) -> bool {
        let is_late = |state: &FeatureState| {
            // Each feature may need one call that activates it and one that reports it.
            let calls = (state.wanted.len() + state.changeable.len()) as u64;
            let calls_ms = calls * u64::from(self.feature_helpers().map_or(0, |it| it.exec_time_s)) * 1_000;
            state.since_ms.max(command.led_since_ms) + self.boot_time_ms() + calls_ms <= now_ms
        };
        let is_late = node.helper_call().is_some_and(is_late);
        match node.feature_stage() {
            Stage::Settled => false,
            Stage::Query => is_late && node.is_awake() && !self.jobs_needing_features(node).is_empty(),
            Stage::Activate | Stage::Verify => is_late || !node.is_awake(),
            Stage::Reboot => node.row.reboot.is_none(),
        }
    }

    /// The features of overdue nodes are unknown, so none counts as active.
    pub(super) fn give_up_features(&mut self, command: &AdvanceReboots) {
        let overdue = self.nodes.iter().filter(|node| self.are_features_overdue(node, command, self.now_ms()));
        for node in overdue.cloned().collect::<Vec<_>>() {
            self.edit_features(node.index(), |state| state.active.clear());
            self.enter_feature_stage(node.index(), Stage::Settled);
            if node.is_awake() && node.helper_call().is_some() {
                self.drain_by_itself(node.index(), "No report of node features within BootTime");
            }
            for (sluid, _) in self.jobs_needing_features(&node) {
                self.end_for_node_failure(sluid, node.index());
            }
            self.events.push(Event::ScheduleAgain);
        }
    }
}
