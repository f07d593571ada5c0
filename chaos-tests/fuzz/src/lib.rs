//! The fuzz targets: one function each. It accepts any bytes, and panics if it finds an error.
//!
//! The fuzzer in `libfuzzer/` runs them for hours. `tests/` runs the inputs that it kept,
//! and some random ones, in seconds.

mod choices;
mod commands;
mod doors;
mod planner;
mod requests;
mod texts;
mod world;

/// A target by the name of its folder in `corpus/`.
pub type Target = (&'static str, fn(&[u8]));

/// All targets.
pub const TARGETS: &[Target] = &[
    ("client_door", doors::client),
    ("node_door", doors::node),
    ("replica_door", doors::replica),
    ("planner", planner::agrees_with_apply),
    ("slurm_conf", texts::slurm_conf),
    ("host_lists", texts::host_lists),
    ("times", texts::times),
    ("formats", texts::formats),
    ("script_lines", texts::script_lines),
    ("job_ids", texts::job_ids),
    ("tres", texts::tres),
    ("dependencies", texts::dependencies),
];

/// Runs the target of that name.
pub fn run(name: &str, data: &[u8]) {
    let (_, target) = TARGETS.iter().find(|(known, _)| *known == name).expect("a target of that name");
    target(data);
}
