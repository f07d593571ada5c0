//! Reports of nodes about attempts and steps.

pub(crate) mod attempt;
mod causes;
mod external;
pub(crate) mod step;
mod thaw;
