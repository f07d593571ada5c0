//! All decisions of Muster: pure and deterministic.
//!
//! - [`cluster`]: the replicated state machine. Takes commands of the log, returns outcomes and changed rows.
//! - [`sched`]: the scheduler. Takes a view of the cluster, returns a `CommitPlan`, which is a proposal for the log.
//! - [`agent`]: the state machine of a node. Takes orders, events and time, returns actions for the node daemon.
//! - [`energy`]: the ledger of a node. Takes samples of its meters, returns the energy of the node and its jobs.
//!
//! Nothing here reads a clock, a file, the environment or a random number. Nothing is asynchronous, logs, has a float
//! in its state, or iterates over a hash map. Time and ids are arguments. A test and `clippy.toml` check this.

pub mod accounting;
pub mod agent;
pub mod cluster;
pub mod config;
pub mod energy;
pub mod inventory;
pub mod placement;
pub mod policy;
pub mod profile;
pub mod resources;
pub mod sched;
