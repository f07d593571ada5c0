//! The Raft port: frames from the other controllers.
//!
//! A peer first opens a channel with a credential that is bound to the cluster and to both replica ids. It receives a token, which
//! every later frame carries together with cluster, generation and both ids. Tokens end with this process and belong to the
//! certificate that was shown. Raft's own thread serves this port, so that no other thread lies between its socket and Raft.
//! raft-store decodes what is inside a frame.

mod fence;
mod generation;
mod server;
mod tokens;

pub(crate) use server::RaftServer;
