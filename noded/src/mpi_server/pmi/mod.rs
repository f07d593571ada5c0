//! PMI-1 and PMI-2, as MPICH and its relatives speak them on the descriptor `PMI_FD`.
//!
//! Sources: Flux RFC 13 ("Simple Process Manager Interface v1") and MPICH's "PMI v2 Wire Protocol".

mod protocol;
mod ring;
mod sockets;
mod wire;

pub(super) use protocol::variables;
pub(super) use sockets::serve;
