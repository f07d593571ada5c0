//! The record of a run that is over, in the form of each `JobCompType`.

mod document;
mod line;
mod record;
mod variables;

pub use line::CompletionLine;
pub use record::Completion;
