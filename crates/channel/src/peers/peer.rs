//! The other end of a connection: its address, its certificate, and what the site requires of it.

use std::net::SocketAddr;
use std::sync::Arc;

use thiserror::Error;
use tokio::sync::watch;

use super::identity::{Identity, KeyId, Role};
use crate::connections::connection::Connection;
use crate::connections::shares::Holder;
use crate::connections::unproven::source;

/// The site's requirements for clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum Clients {
    /// Nothing: munge identifies them, and their requests are not encrypted.
    #[default]
    Plain,
    /// TLS. munge identifies them.
    Tls,
    /// TLS and a certificate of their own, in addition to munge.
    Mutual,
}

/// The site's requirements for all peers. Without TLS, which is the default, there are none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Rules {
    /// Replicas and nodes need certificates.
    pub daemons: bool,
    /// For clients.
    pub clients: Clients,
}

/// Why a peer is refused.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum PeerRefused {
    /// It has to use TLS.
    #[error(
        "TLS is required, and this connection does not use it: does TLSType differ between slurm.conf files? \
         A host gets certificates with \"muster join\""
    )]
    Clear,
    /// It needs a certificate.
    #[error("a certificate is required, and this connection has none")]
    Nameless,
    /// Its certificate is of another peer.
    #[error("the certificate is of {shown}, not of {claimed}")]
    Another {
        /// Whom the certificate names.
        shown: Identity,
        /// Whom the peer claims to be.
        claimed: String,
    },
    /// A fault of the server. It refuses the request.
    #[error("the connection is not known")]
    Unknown,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Proof {
    Clear,
    Nameless,
    Named(Identity),
}

/// The other end of a connection. Every request has it as an extension.
#[derive(Clone, Debug)]
pub struct Peer {
    /// `ip:port`.
    pub address: String,
    /// Whether the connection stays on this host.
    is_local: bool,
    proof: Proof,
    /// Of its certificate.
    key: Option<KeyId>,
    rules: Rules,
    /// If it was accepted by [`crate::serve`].
    connection: Option<Arc<Connection>>,
    /// If another controller passes the connection on.
    relay: Option<Arc<Relay>>,
}

/// The controller that passes a connection on.
#[derive(Debug)]
struct Relay {
    name: String,
    /// The relay cannot read the credentials, so it is told whose connection it carries.
    holder: watch::Sender<Option<Holder>>,
}

impl Peer {
    /// A peer of a site without TLS.
    pub fn plain(address: String) -> Self {
        let rules = Rules::default();
        Self { address, is_local: false, proof: Proof::Clear, key: None, rules, connection: None, relay: None }
    }

    /// The origin of a connection that the controller `relay` passes on. It is never local. The receiver learns whose connection it
    /// is, as soon as a request has proven that.
    pub fn relayed(address: String, relay: String) -> (Self, watch::Receiver<Option<Holder>>) {
        let (holder, proven) = watch::channel(None);
        (Self { relay: Some(Arc::new(Relay { name: relay, holder })), ..Self::plain(address) }, proven)
    }

    /// The name of the controller that passes this connection on. `None`: the connection is direct.
    pub fn relay(&self) -> Option<&str> {
        self.relay.as_ref().map(|relay| relay.name.as_str())
    }

    /// The peer of a TCP connection without TLS. It is local if it uses loopback, or if both addresses are the same.
    pub(crate) fn of_tcp(from: SocketAddr, to: Option<SocketAddr>) -> Self {
        let is_local = from.ip().to_canonical().is_loopback() || to.is_some_and(|to| to.ip() == from.ip());
        Self { is_local, ..Self::plain(from.to_string()) }
    }

    pub(crate) fn in_the_clear(self, rules: Rules) -> Self {
        Self { rules, ..self }
    }

    pub(crate) fn over_tls(self, identity: Option<Identity>, rules: Rules) -> Self {
        Self { proof: identity.map_or(Proof::Nameless, Proof::Named), rules, ..self }
    }

    pub(crate) fn with_key(self, key: Option<KeyId>) -> Self {
        Self { key, ..self }
    }

    /// The identity and the key in its certificate.
    pub fn certificate(&self) -> Option<(Identity, KeyId)> {
        match &self.proof {
            Proof::Named(shown) => Some((shown.clone(), self.key?)),
            _ => None,
        }
    }

    /// Whether the connection is safe from eavesdropping: it uses TLS, or stays on this host.
    pub fn is_private(&self) -> bool {
        self.is_local || self.proof != Proof::Clear
    }

    pub(crate) fn on(self, connection: Arc<Connection>) -> Self {
        Self { connection: Some(connection), ..self }
    }

    pub(crate) fn connection(&self) -> Option<&Arc<Connection>> {
        self.connection.as_ref()
    }

    /// A request on this connection had a valid credential, so the connection may stay open. Returns false if `holder` has too many
    /// connections: then the request has to be refused, and the connection is closed soon.
    #[must_use]
    pub fn proved(&self, holder: Holder) -> bool {
        let has_place = self.connection.as_ref().is_none_or(|connection| connection.proved(holder));
        if has_place && let Some(relay) = &self.relay {
            relay.holder.send_replace(Some(holder));
        }
        has_place
    }

    /// The holder whose share a request on this connection uses, until its own credential is checked.
    pub fn holder(&self) -> Holder {
        self.connection
            .as_ref()
            .map_or_else(|| Holder::Address(source(&self.address)), |connection| connection.holder())
    }

    /// Closes the connection, for example because answers are not read.
    pub fn close(&self) {
        if let Some(connection) = &self.connection {
            connection.close();
        }
    }

    /// The peer of a request that came through [`crate::serve`].
    ///
    /// # Errors
    /// It came another way.
    pub fn of<T>(request: &tonic::Request<T>) -> Result<Self, PeerRefused> {
        request.extensions().get::<Self>().cloned().ok_or(PeerRefused::Unknown)
    }

    /// Checks that the peer may act as this replica or node, or without a name as any of them.
    ///
    /// # Errors
    /// Its certificate is missing, or names another peer.
    pub fn check(&self, role: Role, name: Option<&str>) -> Result<(), PeerRefused> {
        match &self.proof {
            Proof::Clear if self.rules.daemons => Err(PeerRefused::Clear),
            Proof::Nameless if self.rules.daemons => Err(PeerRefused::Nameless),
            Proof::Clear | Proof::Nameless => Ok(()),
            Proof::Named(shown) if shown.role == role && name.is_none_or(|name| name == shown.name) => Ok(()),
            Proof::Named(shown) => {
                let claimed = format!("{} {}", role.word(), name.unwrap_or_default()).trim_end().to_owned();
                Err(PeerRefused::Another { shown: shown.clone(), claimed })
            }
        }
    }

    /// Checks that the peer may act as a client. Returns the user whom its certificate names, if it has one.
    ///
    /// # Errors
    /// It does not meet the site's requirements.
    pub fn check_client(&self) -> Result<Option<&str>, PeerRefused> {
        match &self.proof {
            Proof::Clear if self.rules.clients >= Clients::Tls => Err(PeerRefused::Clear),
            Proof::Nameless if self.rules.clients >= Clients::Mutual => Err(PeerRefused::Nameless),
            Proof::Named(shown) if shown.role == Role::Client => Ok(Some(&shown.name)),
            _ => Ok(None),
        }
    }

    /// The name in its certificate.
    pub fn name(&self) -> Option<&str> {
        match &self.proof {
            Proof::Named(shown) => Some(&shown.name),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: Rules = Rules { daemons: true, clients: Clients::Mutual };

    fn named(uri: &str) -> Peer {
        Peer::plain("h:1".into()).over_tls(Identity::parse(uri), ALL)
    }

    #[test]
    fn a_certificate_is_valid_only_for_the_peer_that_it_names() {
        let node = named("muster://c/node/n1");
        assert_eq!(node.check(Role::Node, Some("n1")), Ok(()));
        let why = node.check(Role::Node, Some("n2")).unwrap_err().to_string();
        assert_eq!(why, "the certificate is of muster://c/node/n1, not of node n2");
        assert!(node.check(Role::Replica, Some("n1")).is_err());
        assert!(node.check(Role::Replica, None).is_err());
        assert_eq!(named("muster://c/client/ann").check_client(), Ok(Some("ann")));
    }

    #[test]
    fn a_refusal_says_what_is_missing() {
        let nameless = Peer::plain("h:1".into()).over_tls(None, ALL);
        let clear = Peer::plain("h:1".into()).in_the_clear(ALL);
        assert_eq!(nameless.check(Role::Node, Some("n1")), Err(PeerRefused::Nameless));
        assert_eq!(clear.check(Role::Node, Some("n1")), Err(PeerRefused::Clear));
        assert_eq!(nameless.check_client(), Err(PeerRefused::Nameless));
        assert_eq!(clear.check_client(), Err(PeerRefused::Clear));
        let lenient = Rules { daemons: true, clients: Clients::Plain };
        let clear = clear.in_the_clear(lenient);
        assert_eq!(clear.check_client(), Ok(None));
        assert!(clear.check(Role::Node, Some("n1")).is_err());
    }

    #[test]
    fn an_unencrypted_connection_to_another_host_is_not_private() {
        let peer = |from: &str, to: &str| Peer::of_tcp(from.parse().unwrap(), to.parse().ok());
        let private = |from: &str, to: &str| peer(from, to).is_private();
        assert!(private("127.0.0.1:5", "127.0.0.2:6817") && private("[::ffff:127.0.0.1]:5", "[::]:1"));
        assert!(private("10.0.0.7:5", "10.0.0.7:6817"), "a host to itself");
        assert!(!private("10.0.0.8:5", "10.0.0.7:6817") && !private("10.0.0.8:5", ""));
        assert!(peer("10.0.0.8:5", "10.0.0.7:6817").over_tls(None, ALL).is_private());
        assert!(!peer("10.0.0.8:5", "10.0.0.7:6817").in_the_clear(ALL).is_private());
    }

    #[test]
    fn a_relayed_connection_is_never_local_and_its_relay_learns_its_holder() {
        let (peer, holder) = Peer::relayed("127.0.0.1:5".into(), "c2".into());
        assert_eq!((peer.is_private(), peer.relay(), *holder.borrow()), (false, Some("c2"), None));
        assert!(peer.over_tls(None, ALL).proved(Holder::User(7)));
        assert_eq!(*holder.borrow(), Some(Holder::User(7)));
    }

    #[test]
    fn a_site_without_tls_requires_nothing_and_an_unknown_connection_is_refused() {
        assert_eq!(Peer::plain("h:1".into()).check(Role::Replica, Some("c1")), Ok(()));
        assert_eq!(Peer::of(&tonic::Request::new(())).err(), Some(PeerRefused::Unknown));
    }
}
