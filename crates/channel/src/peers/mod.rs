//! The identity of a connection's peer, and the identity in a certificate.

pub(crate) mod identity;
pub(crate) mod peer;
