//! Records as users see them, each with its table of fields. A new column is a row in a table.

mod accounting;
mod accounting_fields;
mod filter;
mod history;
mod history_fields;
mod job;
pub(crate) mod job_fields;
mod measured;
pub(crate) mod node;
pub(crate) mod node_fields;
mod priority;
pub(crate) mod reservation;
mod reserved_time;
mod running_step;
mod share;
pub(crate) mod step;

pub use accounting::{AccountingField, AccountingLine, AssociationLine, tres_text};
pub use accounting_fields::{accounting_columns, admin_level, shares};
pub use filter::JobFilter;
pub use history::{Run, RunStep};
pub use history_fields::{HISTORY, history_columns};
pub use job::{Job, has_begun};
pub use job_fields::JOBS;
pub use node::{Line, Node, Take, is_hidden, node_state};
pub use node_fields::NODES;
pub use priority::{PRIORITIES, Priority};
pub use reservation::{Reservation, flag_word};
pub use reserved_time::ReservationRecord;
pub use running_step::{RUNNING_STEPS, RunningStep, running_step_columns};
pub use share::{SHARES, Share, share_columns};
pub use step::{STEPS, Step};
