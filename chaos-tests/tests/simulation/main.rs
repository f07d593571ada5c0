//! The whole cluster in the simulation. Each run is a process of the program `sim`.

mod fencing;
mod regressions;
mod seed;
mod seeds;
mod stories;
