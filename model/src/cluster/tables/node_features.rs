//! The features of a node: those of its line or of `scontrol`, and those that its helpers report.

use std::borrow::Cow;

use muster_dialect::conf::FeatureHelpers;
use muster_proto::durable::{FeatureState, feature_state::Stage};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

impl Cluster {
    /// helpers.conf, if it is in force.
    pub(crate) fn feature_helpers(&self) -> Option<&FeatureHelpers> {
        self.config()?.helpers.as_ref()
    }

    /// The features that a job can have activated on a node.
    pub(crate) fn inactive_features(&self, node: &Node) -> Vec<String> {
        let Some(state) = &node.row.feature_state else { return Vec::new() };
        let can_reboot = self.config().is_some_and(|config| config.conf.reboot_program.is_some());
        let inactive = state.available.iter().filter(|name| !state.active.contains(name));
        inactive.filter(|name| can_reboot || state.rebootless.contains(name)).cloned().collect()
    }
}

impl Node {
    /// Features that it has, comma separated.
    pub fn features(&self) -> Cow<'_, str> {
        let Some(state) = &self.row.feature_state else { return self.written_features().into() };
        joined(&state.available, self.written_features(), &state.available).into()
    }

    /// Features that are active, comma separated.
    pub fn active_features(&self) -> Cow<'_, str> {
        let written = self.row.active_features.as_deref().unwrap_or_else(|| self.written_features());
        let Some(state) = &self.row.feature_state else { return written.into() };
        joined(&state.active, written, &state.changeable).into()
    }

    /// The features of its line, or those that `scontrol` has set.
    pub(crate) fn written_features(&self) -> &str {
        self.row.features.as_deref().unwrap_or(&self.line.features)
    }

    /// Whether a change of its features is requested or under way. It gets no other job meanwhile.
    pub(crate) fn is_changing_features(&self) -> bool {
        self.row.feature_state.as_ref().is_some_and(|state| !state.wanted.is_empty())
    }

    pub(crate) fn feature_stage(&self) -> Stage {
        self.row.feature_state.as_ref().map_or(Stage::Settled, |state| state.stage())
    }

    /// The state of its features, if the cluster waits for the result of its helpers.
    pub fn helper_call(&self) -> Option<&FeatureState> {
        self.row.feature_state.as_deref().filter(|state| !matches!(state.stage(), Stage::Settled | Stage::Reboot))
    }
}

/// As in Slurm, the features of helpers come first.
fn joined(first: &[String], written: &str, without: &[String]) -> String {
    let rest = written.split_terminator(',').filter(|name| !without.iter().any(|it| it == name));
    first.iter().map(String::as_str).chain(rest).collect::<Vec<_>>().join(",")
}
