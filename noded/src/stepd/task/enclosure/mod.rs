//! What surrounds the tasks of a step: cgroups, the binding to processors and memory, and containers.
//!
//! ```text
//! supervisor: plan ─► create cgroups ─► fork ─► enter cgroups ─► become the user ─► bind ─► container or program
//! ```

mod affinity;
mod bundle;
mod container;
mod cpu_binding;
mod dealing;
mod exclusion;
mod step;

pub(crate) use step::Enclosure;
