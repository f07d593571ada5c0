//! `RecordFeatures`: the result of a node's helpers. Also keeps the changeable features of nodes as configured.

use muster_proto::durable::{FeatureState, NodeBase, RecordFeatures, UpdateNode, feature_state::Stage, reboot::Next};

use super::health::PROBLEM_CHARS_MAX;
use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::lifecycle::feature_change::{has_active, has_begun};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

/// Beginning of a drain reason. The next query that succeeds lifts this drain.
const QUERY_FAILED: &str = "Failed to get node features: ";

impl Cluster {
    pub(crate) fn record_features(&mut self, report: &RecordFeatures) -> ReportResult {
        let index = report.node;
        self.check_epoch(index, report.epoch)?;
        let call = self.nodes.get(index).and_then(|node| node.helper_call()).filter(|it| it.call == report.call);
        let mut state = call.cloned().ok_or_else(|| stale("the call of the helpers is over"))?;
        let needs_reboot = |name: &String| !state.active.contains(name) && !report.rebootless.contains(name);
        if state.stage() == Stage::Activate && report.failure.is_empty() && state.wanted.iter().any(needs_reboot) {
            self.request_feature_reboot(index);
            return Ok(done());
        }
        let known = |names: &Vec<String>| state.changeable.iter().filter(|it| names.contains(it)).cloned().collect();
        [state.available, state.rebootless, state.active] =
            [&report.available, &report.rebootless, &report.active].map(known);
        let failure = failure(&state, report);
        self.edit_features(index, |stored| stored.clone_from(&state));
        self.enter_feature_stage(index, Stage::Settled);
        match &failure {
            None => self.lift_drain(index, |cause| cause.starts_with(QUERY_FAILED)),
            Some(_) if self.nodes.get(index).is_some_and(|node| node.row.drain) => {}
            Some(why) => self.drain_by_itself(index, &why.chars().take(PROBLEM_CHARS_MAX).collect::<String>()),
        }
        self.continue_with_features(index, &state, failure.is_some());
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    fn request_feature_reboot(&mut self, index: u32) {
        self.enter_feature_stage(index, Stage::Reboot);
        self.edit_node(index, |row| {
            let is_down = row.base() == NodeBase::Down;
            let reboot = row.reboot.get_or_insert_default();
            if is_down {
                reboot.set_next(Next::Down);
            }
        });
        self.issue_reboot(index);
    }

    /// A job that lacks a feature has it activated if it may, and has the node alone. Otherwise it leaves the node.
    fn continue_with_features(&mut self, index: u32, state: &FeatureState, has_failed: bool) {
        let Some(node) = self.nodes.get(index).cloned() else { return };
        let inactive = self.inactive_features(&node);
        for (sluid, features) in self.jobs_needing_features(&node) {
            let user = self.jobs.get(sluid).map(|job| &job.spec().identity);
            let may_change = node.allocations.len() == 1
                && features.iter().all(|name| state.active.contains(name) || inactive.contains(name))
                && user.zip(self.feature_helpers()).is_some_and(|(it, helpers)| helpers.allows(it.uid, &it.user_name));
            if !has_failed && (may_change || has_active(state, &features)) {
                self.activate_features(index, &features);
            } else {
                self.end_for_node_failure(sluid, index);
            }
        }
    }

    /// Gives all nodes their changeable features. `queries_all`: also nodes whose features stay are asked again.
    pub(crate) fn follow_feature_helpers(&mut self, queries_all: bool) {
        let nodes =
            self.nodes.iter().filter(|node| self.feature_helpers().is_some() || node.row.feature_state.is_some());
        for index in nodes.map(|node| node.index()).collect::<Vec<_>>() {
            if self.configure_features(index) || queries_all {
                self.query_features(index, false);
            }
        }
    }

    /// `scontrol update` has set the node's features. Changeable ones count as active until the node's next report.
    pub(super) fn update_changeable_features(&mut self, index: u32, command: &UpdateNode) {
        if command.features.is_some() && self.configure_features(index) {
            self.query_features(index, false);
        }
        let Some(active) = &command.active_features else { return };
        self.edit_features(index, |state| {
            state.active =
                state.changeable.iter().filter(|it| active.split(',').any(|name| name == *it)).cloned().collect();
        });
    }

    /// Returns whether the node's changeable features have changed.
    fn configure_features(&mut self, index: u32) -> bool {
        let Some(node) = self.nodes.get(index) else { return false };
        let FeatureState { changeable, available, rebootless, .. } = self.configured_features(node);
        // A change that is under way needs the state until it ends.
        let is_kept = !changeable.is_empty() || node.is_changing_features();
        if node.row.feature_state.as_ref().map(|it| &it.changeable) == is_kept.then_some(&changeable) {
            return false;
        }
        let mut old = node.row.feature_state.clone().unwrap_or_default();
        old.active.retain(|name| changeable.contains(name));
        let state = FeatureState { changeable, available, rebootless, ..*old };
        self.edit_node(index, |row| row.feature_state = is_kept.then(|| Box::new(state)));
        true
    }

    /// A feature of the node's line is changeable too if helpers.conf has it for any node.
    fn configured_features(&self, node: &Node) -> FeatureState {
        let Some(helpers) = self.feature_helpers().filter(|_| !node.row.removed) else {
            return FeatureState::default();
        };
        let own = helpers.of_node(node.name());
        let available: Vec<String> = own.iter().map(|(name, _)| (*name).clone()).collect();
        let rebootless = own.iter().filter(|(_, line)| line.is_rebootless).map(|(name, _)| (*name).clone()).collect();
        let written = node.written_features().split(',').filter_map(|name| helpers.changeable.get(name));
        let changeable = available.iter().chain(written.filter(|name| !available.contains(name))).cloned().collect();
        FeatureState { changeable, available, rebootless, ..FeatureState::default() }
    }
}

/// The drain reason. That of a change has Slurm's words, and the node's log has its cause.
fn failure(state: &FeatureState, report: &RecordFeatures) -> Option<String> {
    if !has_begun(state.stage()) {
        return (!report.failure.is_empty()).then(|| format!("{QUERY_FAILED}{}", report.failure));
    }
    let has_failed = !report.failure.is_empty() || !has_active(state, &state.wanted);
    has_failed.then(|| format!("Failed to set node feature(s): '{}'", state.wanted.join(",")))
}
