//! Host list expressions: `n[1-3,5],rack[0-1]node[08-11]` ↔ names.
//!
//! [`parse`] expands in the order written and keeps duplicates, [`fold`] merges neighbours that differ in a trailing
//! number, as `scontrol show hostlist` and squeue print them. `parse(fold(x)) == x` for names without separators and
//! brackets. Expansion is bounded, in hosts and in bytes, before anything is allocated.

mod expand;
mod fold;
mod functions;

pub use expand::{HOSTS_MAX, HostlistError, NAME_BYTES_MAX, each, parse};
pub use fold::{fold, fold_sorted, sort};
pub use functions::{function, replace_functions};

/// Numbers of nodes in the list of `--nodes`. Each job keeps them.
pub const NODE_COUNTS_MAX: usize = 4_096;

#[cfg(test)]
mod tests;
