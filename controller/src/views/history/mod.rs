//! Current and past jobs, as `sacct` lists them: the records of the queue, and then the history on disk
//! (docs/internals/accounting.md#reading-the-history).
//!
//! The answer comes in pages, and nothing is kept between them. No module here may keep what grows with the period of a
//! question, except `whole`, which counts it.

mod amendments;
mod encoding;
mod page;
mod past_runs;
mod past_steps;
mod preview;
mod rows;
mod search;
mod wanted;
mod whole;

pub(crate) use page::history_page;
pub(crate) use whole::whole_history;
