//! The one decision that every action on suspicion has to pass (P12, docs/internals/failures.md#acting-on-suspicion).
//!
//! ```text
//! a rule finds evidence ──► Suspicion ──► decide ──┬─► the action is taken ─┬─► muster status, the doctor, the audit
//!                                                  └─► it is held back ─────┘
//! ```
//!
//! The leader asks before it proposes, with what only it has measured. Apply asks again, with the newest state.
//! No rule has a bound of its own.

mod decision;
mod record;

mod drains;
mod moves;
pub(crate) mod stall;

/// Why apply has not carried out an action that the leader had proposed.
pub(crate) const HELD_BACK: &str = "the action is held back";
