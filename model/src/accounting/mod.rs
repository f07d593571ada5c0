//! Accounts, users, associations and QOS.
//!
//! ```text
//! root ─┬─► physics ─┬─► lattice ─► alice      an association: an account, or a user of an account,
//!       │            └─► bob                   perhaps in one partition only
//!       └─► root (the user)
//! ```
//!
//! An association inherits what it does not set itself from the account above. `Grp` limits are not inherited: each
//! account has its own, which hold for everything below it.

mod age_queue;
mod association_index;
mod fair_share;
mod fraction;
mod group;
mod in_use;
mod limits;
mod list;
mod load;
mod peaks;
mod period;
mod priorities;
mod reset;
mod resources;
mod row_map;
mod rows;
mod usage;

pub(crate) use age_queue::AgeQueue;
pub use fair_share::{FairShare, FairShares, Formula, INFINITE, PARENT, fair_shares};
pub use fraction::ONE;
pub(crate) use fraction::halved;
pub use group::{Group, Owner};
pub use in_use::InUse;
pub(crate) use limits::merge;
pub use limits::{Limits, NO_LIMIT, is_of_group};
pub use load::{JobLoad, Load, Loads};
pub use peaks::Peaks;
pub use period::{Period, Periods, Span};
pub(crate) use period::{hour_start, hours, local_day, month_of};
pub use priorities::AccountPriorities;
pub use reset::UsageReset;
pub use row_map::{Paged, RowMap};
pub(crate) use rows::apply_names;
pub use rows::{Accounting, Association, NORMAL_QOS, Qos, ROOT};
pub(crate) use usage::scaled;
pub use usage::{Usage, Usages};
