//! Whose fault an interruption is. The controllers act on it, and the report of failures counts by it.

use crate::durable::{FaultKind, Interruption};

impl Interruption {
    /// Whether a node was the cause, and not the job itself.
    pub fn is_fault_of_node(&self) -> bool {
        !matches!(self.kind(), FaultKind::Hang | FaultKind::Exit)
    }
}
