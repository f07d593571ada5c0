//! Runs a seed in a process of its own. It must keep all guarantees, and a second run must give the same trace.
//!
//! h2 forgets streams one second after their reset, by the machine's clock instead of the simulation's. On a loaded
//! machine, two runs may differ for that reason. Then more runs follow, until two agree.

use std::process::Command;

/// `sim`'s option for a story.
pub(crate) const STORY: &str = "--story";

/// Runs of one seed until two agree.
const RUNS_MAX: usize = 6;

/// The first of the new seeds that `MUSTER_FIRST_SEED` asks for.
pub(crate) fn new_first_seed() -> Option<u64> {
    let seed = std::env::var("MUSTER_FIRST_SEED").ok()?;
    Some(seed.parse().expect("MUSTER_FIRST_SEED is a number"))
}

/// Runs a seed, and returns its output.
pub(crate) fn once(seed: u64, flags: &[&str]) -> String {
    once_with(&[flags, &[seed.to_string().as_str()]].concat())
}

/// The same in two processes.
pub(crate) fn twice(seed: u64, flags: &[&str]) -> String {
    let mut runs: Vec<String> = Vec::new();
    while runs.len() < RUNS_MAX {
        let said = once(seed, flags);
        if runs.iter().any(|before| trace_of(before) == trace_of(&said)) {
            return said;
        }
        runs.push(said);
    }
    panic!("no two of {RUNS_MAX} runs agree; replay:\n  {} {seed}", replay(flags));
}

/// Runs `sim` with the arguments `words`, and returns its output. Panics if a guarantee is broken.
pub(crate) fn once_with(words: &[&str]) -> String {
    let output =
        Command::new(env!("CARGO_BIN_EXE_sim")).arg("--brief").args(words).output().expect("it was just built");
    let said = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
    println!("{}", said.lines().next().unwrap_or_default());
    assert!(said.contains("all guarantees kept"), "guarantees broken:\n{said}\nreplay:\n  {}", replay(words));
    said
}

fn replay(words: &[&str]) -> String {
    format!("cargo run --profile checked -p muster-chaos-tests --bin sim -- {}", words.join(" "))
}

/// "trace 29ace592f106e28f, 25440 virtual ms"
fn trace_of(said: &str) -> Option<&str> {
    let from = said.find("trace ")?;
    said[from..].split_once(" virtual ms").map(|(trace, _)| trace)
}

/// How often the run reached `what`.
pub(crate) fn count(said: &str, what: &str) -> usize {
    let line = said.lines().find_map(|line| line.trim().strip_suffix(what));
    line.map_or(0, |count| count.trim().parse().unwrap_or(0))
}
