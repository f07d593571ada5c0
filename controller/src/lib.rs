//! The controller daemon: a replica of the cluster's state, the API, the sessions of nodes, and the leader's duties.
//!
//! ```text
//! clients, nodes ────► api, nodes ─► propose ─► raft-store ─► model::cluster (apply)
//! other controllers ─► raft_server ───────────► raft-store             │
//!                                                                      ▼
//!                          orders to nodes ◄── leader (duties) ◄── events, state
//! ```
//!
//! Nothing is decided here: apply decides about commands, and `model::sched` plans. A leader acts on nodes only from committed state,
//! and keeps nothing that the next one would need. Everything external (network, clocks, randomness, credentials, the name service,
//! mail) comes in through [`muster_channel::Platform`], [`Settings`] and traits, so the simulation runs the same code.
//!
//! Folders use each other in one direction only: see the layers in ARCHITECTURE.md.
//!
//! [`Controller::start`] is the entry point.

// The future of a request contains those of all handlers. Optimised builds need more than 128 levels for its layout.
#![recursion_limit = "512"]

mod api;
mod auth;
mod config;
mod context;
mod controller;
mod copy;
mod filters;
mod http;
mod join;
mod leader;
mod listing;
mod logging;
mod node_sessions;
mod nodes;
mod propose;
mod purge;
mod raft_peers;
mod raft_server;
mod relay;
mod request;
mod rest;
mod routes;
mod services;
mod settings;
mod snapshots;
mod start_error;
mod state;
mod views;
mod web;

pub use config::{parse as parse_config, read as read_config, stored as stored_config, with_sisters};
pub use controller::Controller;
pub use copy::SnapshotCopy;
pub use join::OwnFiles;
pub use services::fence_agents::{FenceAction, FenceAgents, FenceCall, FenceSaid, NoAgents, ProcessAgents};
pub use services::interpreter::{Interpreter, LUA_WORKER, run_lua_worker};
pub use services::mail::{Mail, MailProg, Mailer, NoMail};
pub use services::priority;
pub use services::program::{Processes, ProgramCall, ProgramError, ProgramKind, Programs};
pub use services::users::{Group, GroupNames, NameService, User, UserTable, Users, UsersError};
pub use settings::{Fallback, ReadFiles, Settings, Timers, TryStart, advertised_address};
pub use snapshots::daily_snapshot_dir;
pub use start_error::StartError;
