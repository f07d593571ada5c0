//! Controllers in one process, over loopback and with stores in memory.

// A panic in a helper function should fail the test.
#![allow(clippy::unwrap_used)]

mod absent_nodes;
mod accounting;
mod billing;
mod closed_port;
mod damaged_rows;
mod doors;
mod each_job;
mod fence;
mod fence_callers;
mod full_disk;
mod health;
mod history;
mod history_pages;
mod http;
mod known_attacks;
mod leases;
mod life;
mod mail;
mod membership;
mod new_leader;
mod orders;
mod overload;
mod past;
mod policy;
mod relays;
mod replicas;
mod resume;
mod shared_rows;
mod shares;
mod stage;
mod stale;
mod steps;
mod tls;
mod upgrade;
mod watch;
mod withheld;
