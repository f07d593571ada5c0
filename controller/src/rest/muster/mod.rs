//! `/muster/v1`: the subjects that Slurm has no operation for.

pub(super) static OPERATIONS: &[super::operation::Operation] = &[];
