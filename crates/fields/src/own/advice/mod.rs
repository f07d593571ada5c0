//! What to request for the next run of a job. `seff`, `muster why` and the web page all show this.
//!
//! The advice is one request: the old one with some options changed. The controller tries it as a whole, and sends it
//! with the job's records. Wrong advice is worse than none, so a doubt gives at most a note.

mod gpus;
mod less;
mod memory;
mod more;
mod next_run;
mod steps;
#[cfg(test)]
mod tests;
mod trial;

pub use next_run::{NextRun, advise};
