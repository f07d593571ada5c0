//! A follower's open connections to the leader.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use muster_channel::Client;

/// Connections that are kept. With more users, all are opened anew.
const CONNECTIONS_MAX: usize = 256;

/// One for each user, because the leader charges a connection to the user of its first request.
#[derive(Default)]
pub(super) struct Connections(Mutex<BTreeMap<u32, Client>>);

impl Connections {
    /// Gives `client` the user's connection, unless another controller leads by now. A client asks the leader first.
    pub(super) fn lend(&self, uid: u32, client: Client) -> Client {
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = kept.get(&uid).filter(|known| known.controllers().first() == client.controllers().first())
        {
            return client.with_connection_of(known);
        }
        if kept.len() >= CONNECTIONS_MAX {
            kept.clear();
        }
        kept.insert(uid, client.clone());
        client
    }
}
