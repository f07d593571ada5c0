//! How a server divides connections, requests and bytes among those who use them.

pub(crate) mod connection;
pub(crate) mod refusal;
pub(crate) mod shares;
pub(crate) mod unproven;
