//! The node daemon, and the supervisor of one step that outlives it.
//!
//! ```text
//!   leader ◄── session ──┐                                ┌── stepd 12.0 ── tasks
//!                        ├── node_agent ── model::agent   ├── stepd 12.batch ── script
//!   srun, sbcast ── api ─┘    │                           │   (each below its guard)
//!                             ├── journal                 │
//!                             └── supervisors ────────────┘  (step_protocol: sockets and files in the spool)
//! ```
//!
//! `model::agent` decides; this crate carries out what it says, in order, and writes the journal before effects. The simulation replaces
//! [`Steps`], [`Meters`], [`JournalStore`] and `channel::Platform`, and nothing else.
//!
//! Folders use each other in one direction only: see the layers in ARCHITECTURE.md.
//!
//! Never decided here: who may run. Never trusted: a leader older than the newest seen.

mod api;
mod broadcast;
mod file_reading;
mod hooks;
mod job_user;
mod job_variables;
mod mpi_server;
mod namespace;
mod node_agent;
mod session;
mod settings;
mod stepd;

pub mod containment;
pub mod devices;
pub mod host;
pub mod journal;
pub mod meters;
pub mod spool;
pub mod step_protocol;
pub mod supervisors;

pub use broadcast::copy_as_user;
pub use file_reading::read_as_user;
pub use hooks::{Hooks, NodePlugins, host_plugins};
pub use host::Load;
pub use job_user::JobUser;
pub use journal::JournalStore;
pub use mpi_server::{load_pmix, pmix_probe};
pub use node_agent::{Noded, StartError};
pub use session::{change_config, stored_config};
pub use settings::{ConfigFollower, ConfigVersion, Meters, NodeLabels, Samples, Settings};
pub use step_protocol::{FRAME_BYTES_MAX, read_frame, write_frame};
pub use stepd::main as supervise;
pub use supervisors::{Ending, News, SpoolWork, Steps};
