//! Power budgets and heat. Unlike licenses, the watts of a job depend on its nodes. So these modules wrap the usual
//! searches for nodes, and repeat them with fewer nodes or in another order. Without rules and readings they do nothing.
//!
//! | file | what it has |
//! |---|---|
//! | `watt_pool` | the watts of each budget that are in use, now and later |
//! | `narrow` | leaves out nodes until a job fits the budgets |
//! | `start`, `later`, `victims` | a start now, a planned start, and a start by preemption |
//! | `heat` | the order of nodes that fit equally |

mod heat;
mod later;
mod narrow;
mod start;
mod victims;
mod watt_pool;

pub(super) use heat::Heat;
pub use watt_pool::Shortfall;
pub(super) use watt_pool::WattPool;
