//! Runs each story of the simulation. A story fails if it violates a guarantee, or does not test its subject.
//!
//! With `MUSTER_FIRST_SEED`, each story also runs with ten further seeds. These may take another course, and must keep the guarantees.

use crate::seed::{STORY, new_first_seed, once, once_with};
use muster_chaos_tests::sim::STORIES;

/// The tests that share the stories, so that they use all cores.
const PARTS: usize = 4;
const FURTHER_SEEDS: u64 = 10;

#[test]
fn stories_are_told_part_1() {
    tell_part(0);
}

#[test]
fn stories_are_told_part_2() {
    tell_part(1);
}

#[test]
fn stories_are_told_part_3() {
    tell_part(2);
}

#[test]
fn stories_are_told_part_4() {
    tell_part(3);
}

fn tell_part(part: usize) {
    for story in STORIES.iter().skip(part).step_by(PARTS) {
        println!("{}", story.name);
        once_with(&[STORY, story.name]);
        for seed in new_first_seed().into_iter().flat_map(|first| first..first + FURTHER_SEEDS) {
            once(seed, &[STORY, story.name]);
        }
    }
}
