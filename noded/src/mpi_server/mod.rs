//! The MPI server of one step on one node: the process through which the tasks of an MPI program find each other.
//!
//! ```text
//! tasks ── PMI-1, PMI-2 (crates/pmi/) ──┐
//!                                ├── server ── pipes ── supervisor ── … ── srun, which joins the parts of all nodes
//! tasks ── libpmix (pmix/) ──────┘
//! ```
//!
//! The supervisor forks it, and it has the user's rights. It never uses the supervisor's runtime: its calls block.
//!
//! May wait: it runs in a process of its own.

mod pmi;
mod pmix;
mod report;
mod server;
mod srun;
mod world;

pub use pmix::{load_pmix, pmix_probe};
pub(crate) use report::read_report;
pub(crate) use server::{Interface, Server};
