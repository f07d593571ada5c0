//! `extra_constraints`: which nodes fail the `--extra` of a job.

use std::sync::Arc;

use muster_dialect::extra::{ExtraConstraint, NodeExtra};

use crate::inventory::memo::Memo;

/// The `Extra` of all nodes, by position. It is empty if the site does not choose nodes by it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    pub(super) nodes: Vec<NodeExtra>,
    known: Memo<String, Arc<[u32]>>,
}

impl Extras {
    /// A text that is no JSON has no keys.
    pub(crate) fn of<'a>(texts: impl Iterator<Item = &'a str>) -> Self {
        let nodes = texts.map(|text| NodeExtra::parse(text).unwrap_or_default()).collect();
        Self { nodes, known: Memo::default() }
    }

    /// The positions of the nodes that do not meet the constraint, ascending.
    pub(crate) fn failing(&self, constraint: &str) -> Arc<[u32]> {
        if constraint.is_empty() {
            return Arc::default();
        }
        self.known.get(constraint, || {
            let parsed = ExtraConstraint::parse(constraint);
            let fails = |node: &NodeExtra| parsed.as_ref().is_some_and(|it| !it.matches(node));
            (0..).zip(&self.nodes).filter(|(_, node)| fails(node)).map(|(at, _)| at).collect()
        })
    }
}
