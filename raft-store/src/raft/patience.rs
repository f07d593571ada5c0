//! How long a replica waits for another one. It follows the delays that were measured.

use std::time::Duration;

use crate::peak::Peak;

/// See the module.
#[derive(Debug)]
pub(crate) struct Patience {
    least: Duration,
    delays: Peak,
}

impl Patience {
    pub(crate) fn new(least: Duration) -> Patience {
        Patience { least, delays: Peak::default() }
    }

    /// A round trip took so long, or a heartbeat came so late.
    pub(crate) fn note_delay(&self, delay: Duration) {
        self.delays.note(delay);
    }

    /// The election time-out. After so much silence a follower gives its leader up, and a leader its quorum.
    pub(crate) fn time_out(&self) -> Duration {
        self.least + self.delays.get() * 2
    }
}
