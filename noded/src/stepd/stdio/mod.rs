//! Standard input, output and error of tasks, in files, pipes and terminals.

pub(crate) mod exchange;
pub(crate) mod files;
pub(crate) mod frames;
pub(crate) mod input;
pub(crate) mod outbox;
pub(crate) mod output;
pub(crate) mod pipe;
pub(crate) mod terminal;
