//! Whether this controller can serve.
//!
//! ```text
//! checks, once a second ─► results ─► log, Pong, /readyz
//!                             └─► HealthReport ─► the other replicas ─► who takes over (leader::give_way)
//! ```
//!
//! Nothing of it is in the log. A controller that cannot serve still votes and replicates. It may be elected, because its log may
//! be the newest one, and then hands leadership over.

mod checks;
mod site;
mod state_check;
mod status;
mod trial;
mod troubles;
mod unknown_user;

pub(crate) use checks::HealthChecks;
pub(crate) use site::{SiteChecks, Situation};
pub(crate) use state_check::{READ_ONLY_COPY, StateStatus};
pub(crate) use status::{Health, NEED_NAMES, describe, reasons, severity, worst};
pub(crate) use troubles::Witness;
