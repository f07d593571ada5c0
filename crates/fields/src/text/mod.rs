//! From records to text: columns and their order, and the forms of `scontrol show`.

mod lines;
mod printer;
mod show_job;
mod show_limits;
mod show_node;
mod show_reservation;
mod sorted;
mod template;

pub use lines::{Listing, Titles, order};
pub use printer::{Durations, FieldPrinter, Sizes};
pub use show_job::{show_job, show_step};
pub use show_limits::{LimitsPage, Section};
pub use show_node::{show_node, show_partition};
pub use show_reservation::{reservation_lines, show_reservation};
pub use sorted::{RecordPlace, Sorted};
pub use template::Form;
