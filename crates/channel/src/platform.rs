//! Everything that a program takes from its environment and the simulation replaces: network, clock, randomness, free memory.

use std::sync::{Arc, Mutex};

use rand::rand_core::UnwrapErr;
use rand::rngs::{StdRng, SysRng};
use rand::{Rng, SeedableRng};

use crate::network::{Net, Tcp};
use crate::peers::identity::ExpectedPeer;

/// The wall clock: milliseconds since the epoch.
pub type WallClock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Free memory of this host, MiB. `None` if it is unknown.
pub type FreeMemory = Arc<dyn Fn() -> Option<u64> + Send + Sync>;

/// A source of random bytes: the kernel, or a generator with a seed.
#[derive(Clone)]
pub struct Random(Arc<Mutex<dyn Rng + Send>>);

impl Random {
    /// The kernel's, which is asked each time: a command needs only 16 bytes, less than a generator costs.
    pub fn from_os() -> Self {
        Self(Arc::new(Mutex::new(UnwrapErr(SysRng))))
    }

    /// The same bytes for the same seed.
    pub fn from_seed(seed: u64) -> Self {
        Self(Arc::new(Mutex::new(StdRng::seed_from_u64(seed))))
    }

    /// A number of 64 random bits.
    pub fn next_u64(&self) -> u64 {
        self.0.lock().expect("no holder of this lock panics").next_u64()
    }

    /// An id of 16 random bytes.
    pub fn id(&self) -> [u8; 16] {
        let mut id = [0; 16];
        self.0.lock().expect("no holder of this lock panics").fill_bytes(&mut id);
        id
    }

    /// A number below `bound`, which must not be 0.
    pub fn below(&self, bound: u64) -> u64 {
        self.next_u64() % bound
    }
}

/// Given to each part of a program when it starts.
#[derive(Clone)]
pub struct Platform {
    /// Connections.
    pub net: Arc<dyn Net>,
    /// The wall clock.
    pub wall_ms: WallClock,
    /// Ids and jitter.
    pub random: Random,
    /// Memory that is left before the kernel kills processes.
    pub free_memory_mib: FreeMemory,
}

impl Platform {
    /// The same, but connections to others than `who` fail, as far as this network can tell.
    pub fn wanting(&self, who: &ExpectedPeer) -> Self {
        Self { net: self.net.wanting(who).unwrap_or_else(|| self.net.clone()), ..self.clone() }
    }

    /// The real ones of this host.
    pub fn real() -> Self {
        let wall_ms = || {
            let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
            since.map_or(0, |since| since.as_millis() as u64)
        };
        Self {
            net: Arc::new(Tcp),
            wall_ms: Arc::new(wall_ms),
            random: Random::from_os(),
            free_memory_mib: Arc::new(free_memory_mib),
        }
    }
}

/// Memory that Linux could give to a process without swapping.
fn free_memory_mib() -> Option<u64> {
    // May wait: this file of the kernel always answers.
    let text = std::fs::read_to_string("/proc/meminfo").ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    Some(line.split_whitespace().next()?.parse::<u64>().ok()? / 1024)
}
