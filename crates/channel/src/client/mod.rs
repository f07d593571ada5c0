//! The client side: any controller is enough, the leader is followed, and a repeat is the same request.
//!
//! ```text
//! Client (retries) ─► Transport: one try at one controller ─► outcome
//!    ├── last_controller: where the next command of this user begins
//!    ├── refusals: whom to ask after a refused credential
//!    ├── route: a relay through a follower, if the leader cannot be reached
//!    └── watch, snapshot: streams that continue at another controller
//! ```

mod dial;
mod last_controller;
mod node;
mod outcome;
mod race;
mod refusals;
mod retries;
mod route;
mod snapshot;
mod transport;
mod unary;
mod watch;

pub use dial::{dial, dial_for_copy, dial_for_relays};
pub use node::NodeCaller;
pub use outcome::CallError;
pub use retries::{Client, Question};
pub use route::{NoRoute, Route, RouteFinder, STALL};
pub use snapshot::Saving;
pub use transport::{ClientOptions, CurrentControllers, VALIDITY_MS};
pub use watch::Watching;
