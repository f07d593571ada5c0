//! Random numbers. All of them follow from the seed of the run.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

/// A seed for `what`, independent of the run's other ones: FNV-1a, which never changes, and a final mix.
pub(crate) fn mixed(seed: u64, what: &str) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325 ^ seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    for byte in what.bytes() {
        hash = (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
    }
    hash ^= hash >> 31;
    hash = hash.wrapping_mul(0xbf58_476d_1ce4_e5b9);
    hash ^ (hash >> 29)
}

/// A random generator for one purpose.
pub(crate) struct Dice(StdRng);

impl Dice {
    /// The generator for `what` in the run with `seed`.
    pub(crate) fn new(seed: u64, what: &str) -> Self {
        Self(StdRng::seed_from_u64(mixed(seed, what)))
    }

    /// `from` or more, and less than `to`.
    pub(crate) fn between(&mut self, from: u64, to: u64) -> u64 {
        self.0.random_range(from..to)
    }

    /// A random index below `count`.
    pub(crate) fn index(&mut self, count: usize) -> usize {
        self.0.random_range(0..count)
    }

    /// True once in `times` on average.
    pub(crate) fn once_in(&mut self, times: u64) -> bool {
        self.between(0, times) == 0
    }
}
