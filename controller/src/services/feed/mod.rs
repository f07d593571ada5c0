//! The receivers of the completion feed. They keep no record: the leader repeats what has failed.

mod elasticsearch;
mod receiver;

pub(crate) use receiver::{Receiver, check};
