//! The files of scrontab(1), and the times of their entries.

mod schedule;
mod table;

pub use schedule::Schedule;
pub use table::{ENTRIES_MAX, Entry, LineError, TEXT_BYTES_MAX, disable, entries, is_in_comment};
