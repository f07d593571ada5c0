//! `extra_constraints`: which nodes fail the `--extra` of a job.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use muster_dialect::extra::{ExtraConstraint, NodeExtra};

/// Constraints whose results are kept. Every scheduling cycle needs those of all waiting jobs.
const KNOWN_MAX: usize = 1_000;

/// The `Extra` of all nodes, by position. It is empty if the site does not choose nodes by it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    nodes: Vec<NodeExtra>,
    known: Arc<Mutex<BTreeMap<String, Arc<[u32]>>>>,
}

impl Extras {
    /// A text that is no JSON has no keys.
    pub(crate) fn of<'a>(texts: impl Iterator<Item = &'a str>) -> Self {
        let nodes = texts.map(|text| NodeExtra::parse(text).unwrap_or_default()).collect();
        Self { nodes, known: Arc::default() }
    }

    /// The positions of the nodes that do not meet the constraint, ascending.
    pub(crate) fn failing(&self, constraint: &str) -> Arc<[u32]> {
        if constraint.is_empty() {
            return Arc::default();
        }
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(found) = known.get(constraint) {
            return found.clone();
        }
        let parsed = ExtraConstraint::parse(constraint);
        let fails = |node: &NodeExtra| parsed.as_ref().is_some_and(|it| !it.matches(node));
        let found: Arc<[u32]> = (0..).zip(&self.nodes).filter(|(_, node)| fails(node)).map(|(at, _)| at).collect();
        if known.len() == KNOWN_MAX {
            known.clear();
        }
        known.insert(constraint.to_owned(), found.clone());
        found
    }
}
