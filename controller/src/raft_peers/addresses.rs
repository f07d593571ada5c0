//! Where the other replicas may be. The log learns a new address only through a leader, and controllers that have
//! moved cannot elect one with the old addresses. So there are two more sources.

use std::collections::BTreeMap;

/// Longest address, bytes: a DNS name and a port.
pub(crate) const ADDRESS_BYTES_MAX: usize = 300;

/// Where a replica is, and the name in its certificate.
#[derive(Clone)]
pub(crate) struct PeerAddress {
    pub(crate) address: String,
    pub(crate) name: String,
}

/// See the module. Each address is `host:port` of a Raft port.
#[derive(Default)]
pub(super) struct PeerAddresses {
    /// What each replica said when it last opened a connection to this one, by id.
    pub(super) announced: BTreeMap<u64, String>,
    /// From the state, by id. They may be newer than those that Raft started with.
    pub(super) stored: BTreeMap<u64, PeerAddress>,
    /// From the configuration with which this controller started, by name.
    pub(super) configured: BTreeMap<String, String>,
}

impl PeerAddresses {
    /// `None` until the state knows the replica.
    pub(super) fn name(&self, replica: u64) -> Option<String> {
        self.stored.get(&replica).map(|known| known.name.clone())
    }

    /// The address to use. `tried`: the present one, and whether it has failed. `of_raft`: that of the membership.
    pub(super) fn choose(&self, replica: u64, of_raft: &str, tried: Option<(&str, bool)>) -> String {
        let stored = self.stored.get(&replica);
        let sources = [
            self.announced.get(&replica).map(String::as_str),
            Some(stored.map_or(of_raft, |known| &known.address)),
            stored.and_then(|known| self.configured.get(&known.name)).map(String::as_str),
        ];
        let mut all: Vec<&str> = Vec::new();
        for address in sources.into_iter().flatten() {
            if !all.contains(&address) {
                all.push(address);
            }
        }
        let next = |(tried, has_failed)| Some(all.iter().position(|it| *it == tried)? + usize::from(has_failed));
        all[tried.and_then(next).unwrap_or(0) % all.len()].to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_stays_until_it_fails_and_then_the_others_take_turns() {
        let mut addresses = PeerAddresses::default();
        assert_eq!(addresses.choose(2, "raft", Some(("raft", true))), "raft");
        addresses.stored.insert(2, PeerAddress { address: "old".into(), name: "c2".into() });
        addresses.configured.insert("c2".into(), "new".into());
        let tries = [None, Some(("raft", false)), Some(("old", false)), Some(("old", true)), Some(("new", true))];
        assert_eq!(tries.map(|tried| addresses.choose(2, "raft", tried)), ["old", "old", "old", "new", "old"]);
        addresses.announced.insert(2, "new".into());
        assert_eq!(addresses.choose(2, "raft", None), "new");
    }
}
