//! `--json` and `--yaml`, with the names and shapes of Slurm's data parser v0.0.44.
//!
//! A table of keys says where each field of the listings stands in the object of its record. So text and JSON show the
//! same values.

mod history;
mod jobs;
mod key;
mod nodes;

pub use history::runs;
pub use jobs::{jobs, steps};
pub use key::optional;
pub use nodes::{SINFO_FORMAT, lines, nodes, partitions, reservations};
