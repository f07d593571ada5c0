//! `/slurmdb`: accounts, and the history of jobs.

pub(super) static OPERATIONS: &[super::operation::Operation] = &[];
