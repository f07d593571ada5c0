//! Accounts, users, associations and QOS, as `sacctmgr` and the REST API select and show them.
//!
//! ```text
//! directory: everything that the caller may see ─► select, by conditions ─► lines ─► text or JSON
//! ```
//!
//! The cluster decides what is allowed. This folder must never have a rule about rights.

mod association_line;
mod conditions;
pub mod definitions;
mod deletion;
mod directory;
mod filters;
pub mod lines;
pub mod part;
pub mod select;
mod selection;
pub mod site;
pub mod texts;
mod values;

pub use conditions::{Conditions, Key};
pub use deletion::delete_associations;
pub use directory::{Directory, Member, ROOT};
pub use filters::user_filters;
pub use selection::{Selection, SelectionError};
pub use values::{NO_FACTOR, NO_LIMIT, NO_TIME, PREEMPT_MODES, parse_level};
