//! The form of the web page: a script with the options of sbatch, for a new job or for one that is submitted again.
//!
//! The draft of an old job has only the options that its `#SBATCH` lines do not explain. So an edit of a line counts.

mod environment;
mod job;
mod old_job;
mod options;
mod stored_options;
mod submit_line;
#[cfg(test)]
mod tests;
mod wrapped;

pub use job::{Draft, SubmitContext};
pub use old_job::OldDraft;
pub use options::Merged;
pub use wrapped::wrapped_script;
