//! Runs whose only faults are cut links, in one direction each, between any two hosts (P13).
//!
//! turmoil's partitions refuse connections at once, and never repeat a lost message. These cuts behave as TCP does: a connection
//! hangs, and continues when the link is whole again.

mod plan;
mod stream;
mod table;

pub(crate) use plan::Host;
pub use plan::LinkFaults;
pub(super) use plan::plan;
pub(super) use stream::CuttableStream;
pub(crate) use table::Links;
