//! Refuses a Hello that a later one of the same daemon has overtaken.
//!
//! A node leaves a route that stalls, and registers on another. The first Hello can still arrive, from a link that heals or a relay
//! that continues. It would end the working session, and put an outdated lease and outdated witnesses on record.

use std::collections::BTreeMap;
use std::sync::Mutex;

/// For each node, by its index: when its daemon started, and the number of that daemon's newest Hello.
#[derive(Debug, Default)]
pub(crate) struct HelloOrder(Mutex<BTreeMap<u32, (u64, u64)>>);

impl HelloOrder {
    /// Records an authenticated Hello. Returns false if it was overtaken.
    pub(crate) fn admit(&self, node: u32, start_ms: u64, number: u64) -> bool {
        let mut newest = self.0.lock().expect("no holder of this lock panics");
        if newest.get(&node).is_some_and(|known| known.0 == start_ms && known.1 > number) {
            return false;
        }
        newest.insert(node, (start_ms, number));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_earlier_hello_of_the_same_daemon_is_refused() {
        let order = HelloOrder::default();
        assert!(order.admit(1, 500, 3));
        assert!(!order.admit(1, 500, 2));
        assert!(order.admit(2, 500, 2), "another node");
        assert!(order.admit(1, 400, 1), "a new daemon, whose clock was set back");
        assert!(order.admit(3, 500, 0) && order.admit(3, 500, 0), "a daemon that does not count");
    }
}
