//! The site's submit filters: `job_submit.lua` and the built-in plug-ins of `JobSubmitPlugins`
//! (docs/internals/extensions.md#submit-filters).
//!
//! The leader runs them before it proposes a command, and the log holds their result. They never run in apply.

mod built_in;
mod chain;
mod job_files;
mod objects;
mod records;
mod reserved_associations;
mod verdict;

pub(crate) use chain::{Chain, Subject};
pub(crate) use records::job_records;
pub(crate) use verdict::with_message;
