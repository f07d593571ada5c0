//! The scheduler: plans which waiting jobs start now, and where.
//!
//! ```text
//!                     ┌──────────── Standing ────────────┐
//! Cluster ─► Update ─►│ queue: jobs that could start     │─► cycle ─► CommitPlan ─► the log
//!   (what changed)    │ pool:  what is free, and when    │
//!                     └──────────────────────────────────┘
//! ```
//!
//! | file | what it has |
//! |---|---|
//! | `standing`, `look`, `follow` | the scheduler's form of the state, and how it follows each commit |
//! | `admission`, `difference` | where the jobs of a class may start, and which classes a change concerns |
//! | `queue`, `demand`, `requests` | waiting jobs, arranged so that those are skipped that request more than is free |
//! | `pool`, `availability`, `reserved`, `timeline`, `license_pool`, `partition_cap`, `amounts` | free resources, now and later |
//! | `account_limits` | limits of associations and QOS |
//! | `pool/power` | power budgets, and the order of nodes by heat |
//! | `cycle`, `known` | one scheduling cycle, and what it leaves for the next one |
//! | `limits`, `plan_shares` | how many jobs a cycle looks at and plans, in all and for each owner |
//! | `prepared`, `start_now`, `class_plan`, `block_plan`, `shape` | where a job can start now, and where and when later |
//! | `het` | heterogeneous jobs |
//! | `restart` | jobs that start again on their own nodes after a fault |
//! | `absent` | nodes that have no session with the leader |
//! | `scopes` | the nodes that jobs of a partition or a reservation may get |
//! | `contender`, `contest`, `candidates`, `preempt`, `share` | jobs that preempt others or share their cores |
//! | `pending_reason`, `never`, `reserved_reason`, `refusals` | why a job waits |
//! | `will_run`, `why`, `shortage`, `remedies`, `smaller` | for `--test-only` and `muster why` |
//!
//! A plan is only a proposal: apply checks every placement again, against the newest state. Nothing here is needed by the
//! next leader. The same state always gives the same plan: the scheduler uses only integers and ordered maps, and no
//! clock.

mod absent;
mod account_limits;
mod admission;
mod amounts;
mod availability;
mod block_plan;
mod candidates;
mod class_plan;
mod contender;
mod contest;
mod cycle;
mod delay_boot;
mod demand;
mod difference;
mod feature_change;
mod follow;
mod het;
mod known;
mod license_pool;
mod limits;
mod look;
mod never;
mod partition_cap;
mod paused_nodes;
mod pending_reason;
mod plan_shares;
mod pool;
mod preempt;
mod prepared;
mod queue;
mod refusals;
mod remedies;
mod requests;
mod reserved;
mod reserved_reason;
mod restart;
mod scopes;
mod shape;
mod share;
mod shortage;
mod smaller;
mod standing;
mod start_now;
mod timeline;
mod why;
mod will_run;

#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;

pub use absent::withhold_starts;
pub use limits::Limits;
pub use look::Update;
pub use never::NODES_DOWN;
pub use plan_shares::ShareLimits;
pub use pool::Shortfall;
pub use remedies::{ClassAfter, update_of};
pub use shortage::{Resource, Shortage};
pub use standing::Standing;
pub use why::{Cause, Why};
pub use will_run::{Estimate, will_run};
