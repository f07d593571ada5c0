//! The simulation's disk. When its replica crashes, it loses everything that was not synced.
//!
//! It implements the same traits as RocksDB, and passes the same test suite. A handle from before a crash can neither
//! read nor write, like a process that died.

mod disk;
mod log;
mod repair;
mod rows;
mod store;

pub use disk::MemoryDisk;
