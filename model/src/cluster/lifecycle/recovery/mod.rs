//! Jobs that recover from faults by themselves (docs/internals/failures.md#restarting-jobs).
//!
//! ```text
//! fault of a node ──► the attempt gets an Interruption ──► its work ends ──► over on all nodes ──► the next attempt
//! bad exit ─────────► provisional ──► a node turns out to be at fault ──┘
//! ```
//!
//! Nothing here frees a node or proves a death: the next attempt still begins only when the last one is over everywhere.

pub(crate) mod faults;
mod verdict;

pub(crate) mod bad_nodes;
mod expedite;
mod priority;
mod restarts;
mod shortened;
