//! The name in a certificate: `muster://CLUSTER/ROLE/NAME`.

use std::fmt;

use rustls::pki_types::CertificateDer;
use sha2::{Digest, Sha256};
use webpki::EndEntityCert;

const SCHEME: &str = "muster://";
/// Longest cluster, node or user name, bytes.
const NAME_BYTES_MAX: usize = 255;

/// SHA-256 of a public key (SubjectPublicKeyInfo). It stays the same when a certificate is renewed.
pub type KeyId = [u8; 32];

pub(crate) fn key_id(certificate: &CertificateDer<'_>) -> Option<KeyId> {
    Some(Sha256::digest(EndEntityCert::try_from(certificate).ok()?.subject_public_key_info()).into())
}

/// The role of a certificate's owner in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// A controller. Its name is that of its `SlurmctldHost` line.
    Replica,
    /// A node daemon. Its name is its `NodeName`.
    Node,
    /// Commands of a user, with the user's name.
    Client,
}

impl Role {
    /// "replica", "node", "client".
    pub fn word(self) -> &'static str {
        match self {
            Self::Replica => "replica",
            Self::Node => "node",
            Self::Client => "client",
        }
    }

    /// The role with this name.
    pub fn from_word(word: &str) -> Option<Self> {
        [Self::Replica, Self::Node, Self::Client].into_iter().find(|role| role.word() == word)
    }
}

/// `muster://CLUSTER/ROLE/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Identity {
    /// `ClusterName`.
    pub cluster: String,
    /// The owner's role.
    pub role: Role,
    /// Which one.
    pub name: String,
}

impl Identity {
    /// Parses a URI. `None` if it is not an identity.
    pub fn parse(uri: &str) -> Option<Self> {
        let mut words = uri.strip_prefix(SCHEME)?.split('/');
        let (cluster, role, name) = (words.next()?, words.next()?, words.next()?);
        let sane = words.next().is_none() && is_name(cluster) && is_name(name);
        let role = Role::from_word(role).filter(|_| sane)?;
        Some(Self { cluster: cluster.to_owned(), role, name: name.to_owned() })
    }

    /// An identity with these parts; `None`: they would have to be escaped in a URI.
    pub fn new(cluster: &str, role: Role, name: &str) -> Option<Self> {
        Self::parse(&format!("{SCHEME}{cluster}/{}/{name}", role.word()))
    }

    /// The identity in a certificate, which has to have exactly one.
    pub(crate) fn of(certificate: &CertificateDer<'_>) -> Result<Self, String> {
        let parsed = EndEntityCert::try_from(certificate).map_err(|why| why.to_string())?;
        let mut ours = parsed.valid_uri_names().filter(|uri| uri.starts_with(SCHEME));
        match (ours.next(), ours.next()) {
            (Some(uri), None) => {
                Self::parse(uri).ok_or_else(|| format!("{uri:?} is not an identity of a cluster member"))
            }
            (None, _) => Err(format!("the certificate has no {SCHEME} name")),
            (Some(_), Some(_)) => Err("the certificate names more than one".to_owned()),
        }
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}/{}/{}", self.cluster, self.role.word(), self.name)
    }
}

/// Whom a connection has to reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectedPeer {
    /// The required role.
    pub role: Role,
    /// Which one. `None`: any of the cluster.
    pub name: Option<String>,
}

impl ExpectedPeer {
    /// Any controller of the cluster.
    pub fn any_replica() -> Self {
        Self { role: Role::Replica, name: None }
    }

    /// This controller.
    pub fn replica(name: &str) -> Self {
        Self { role: Role::Replica, name: Some(name.to_owned()) }
    }

    /// This node.
    pub fn node(name: &str) -> Self {
        Self { role: Role::Node, name: Some(name.to_owned()) }
    }

    pub(crate) fn is(&self, identity: &Identity) -> bool {
        identity.role == self.role && self.name.as_ref().is_none_or(|name| *name == identity.name)
    }
}

impl fmt::Display for ExpectedPeer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(f, "{} {name}", self.role.word()),
            None => write!(f, "a {}", self.role.word()),
        }
    }
}

fn is_name(word: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    !word.is_empty() && word.len() <= NAME_BYTES_MAX && word.bytes().all(plain) && word.bytes().any(|b| b != b'.')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identities_are_parsed_and_printed_and_other_texts_are_refused() {
        let uri = "muster://lumen/node/gpu-01.a";
        let identity = Identity::parse(uri).unwrap();
        assert_eq!((identity.role, identity.to_string().as_str()), (Role::Node, uri));
        for bad in [
            "",
            "muster://",
            "muster://lumen/node",
            "muster://lumen/node/",
            "muster://lumen/king/a",
            "muster://lumen/node/a/b",
            "muster://lumen/node/..",
            "muster://lumen/node/a b",
            "muster:///node/a",
            "https://lumen/node/a",
            "MUSTER://lumen/node/a",
        ] {
            assert_eq!(Identity::parse(bad), None, "{bad}");
        }
    }

    #[test]
    fn an_identity_matches_only_its_own_role_and_name() {
        let c1 = Identity::parse("muster://c/replica/c1").unwrap();
        assert!(ExpectedPeer::any_replica().is(&c1) && ExpectedPeer::replica("c1").is(&c1));
        assert!(!ExpectedPeer::replica("c2").is(&c1) && !ExpectedPeer::node("c1").is(&c1));
    }
}
