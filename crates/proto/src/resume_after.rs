//! When a node resumes by itself. Apply and the listings both need that.

use crate::durable::ResumeAfter;

impl ResumeAfter {
    /// Cluster time, ms.
    pub fn at_ms(self) -> u64 {
        self.since_ms + u64::from(self.after_s) * 1_000
    }
}
