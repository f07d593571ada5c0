//! How one program of Muster reaches another, and how it knows who sends a request.
//!
//! ```text
//! cli ─┐                      ┌─ controller (services for clients, nodes and replicas)
//!      ├─ dial ── gRPC ── serve┤
//! noded┘   │                  └─ noded
//!          └─ seal(Claim) ───────► verify ► sender (uid, gid), bound to request, cluster and audience
//! ```
//!
//! [`Platform`] has everything that a program takes from its environment and the simulation replaces: network, clock, randomness.
//! Credentials are munge's ([`Munge`]), those of slurm.key ([`DaemonAuth`], [`KeyClient`]),
//! or the claimed uid if the configuration says `auth/none` ([`NoAuth`]). This crate never decides
//! what a sender may do; that is the service's task. It also has what both daemons need to handle files and descriptors safely:
//! [`tls::read_guarded`], [`link_flags`], [`close_on_exec`]; their [`log`], and their [`EarlySignals`].
//!
//! Folders use each other in one direction only: see the layers in ARCHITECTURE.md.

mod client;
mod connections;
mod credentials;
mod descriptors;
mod early_signals;
mod files;
mod groups;
mod home;
mod names;
mod network;
mod peers;
mod platform;
mod replace;
mod server;
mod slurm_key;
mod symlinks;
mod systemd;
mod tasks;
mod time_zone;

pub mod joining;
pub mod last_start;
pub mod log;
pub mod outside;
pub mod tls;
pub mod x11;

pub use client::{
    CallError, Client, ClientOptions, CurrentControllers, NoRoute, NodeCaller, Question, Route, RouteFinder, STALL,
    Saving, VALIDITY_MS, Watching, dial, dial_for_copy, dial_for_relays,
};
pub use connections::shares::{Holder, Share, Shares};
pub use credentials::{
    Bearer, CredentialCheck, CredentialError, Credentials, Expect, HealthState, Munge, NoAuth, ResumeKey, Speaker,
    make_key_sample, seal, seal_claim, test_key_sample, verify,
};
pub use descriptors::close_on_exec;
pub use early_signals::EarlySignals;
pub use files::{
    open_with_directories, read_at_most, read_configuration, read_optional_configuration, read_text, read_text_file,
};
pub use groups::{group_id, group_name};
pub use home::{Home, INSIDE_VARIABLE, SITE_CONF, inside_folder};
pub use names::{Names, controller_audience};
pub use network::{
    AllAddresses, BoxFuture, BoxStream, Handover, Listener, Net, RELAY_MESSAGE_BYTES_MAX, RelayFrames, Tcp, Tunnel,
    handed_listener, listen_host, listen_unix, look_up,
};
pub use peers::peer::Peer;
pub use platform::{FreeMemory, Platform, Random, WallClock};
pub use replace::{draft_of, put_in_place, replace_file};
pub use server::{PortKind, divert_relays, serve, serve_for};
pub use slurm_key::{DaemonAuth, KeyClient, KeyFiles, RunFolder};
pub use symlinks::link_flags;
pub use systemd::sd_notify;
pub use tasks::spawn;

/// Largest message that any service accepts, bytes: a log entry of 1 MiB, and framing.
pub const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Largest message from the leader to a node, bytes: a script of 64 MiB, 2 MiB of environment, 2 MiB of arguments, and the specification
/// of job and step.
pub const NODE_MESSAGE_BYTES_MAX: usize = 72 * 1024 * 1024;
/// Largest listing that a client accepts in one reply, bytes.
pub const REPLY_BYTES_MAX: usize = 1024 * 1024 * 1024;
/// In the headers of a node's session: how long its Hello may have to wait for other nodes, ms.
pub const WAIT_MS_HEADER: &str = "muster-wait-ms";
pub use time_zone::time_zone;
