//! PMIx, as Open MPI speaks it. libpmix talks to the tasks, and calls us for everything that needs another node.
//!
//! Source: the PMIx Standard 4.1, chapter "Server-Specific Interfaces".

mod abi;
mod host;
mod job;
mod library;
mod probe;

pub(super) use host::serve;
pub(super) use job::start;
pub use probe::{load_pmix, pmix_probe};
