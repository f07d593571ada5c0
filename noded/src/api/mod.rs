//! The node's own gRPC service, for srun, sattach, sbcast and scontrol. Each request has a credential for this node.
//!
//! ```text
//! srun, sattach ─► attach ─► the step's supervisor        sbcast ─► broadcast ─► a writer        scontrol ─► pids
//!              └─► relay ─► attach, on other nodes
//! ```

mod attach;
mod broadcast;
mod client_certificate;
mod context;
mod job_view;
mod pids;
mod relay;
mod request_limit;
mod service;
mod status;
mod summon;
mod upgrade;
mod vouch;

pub(crate) use context::NodeApi;
