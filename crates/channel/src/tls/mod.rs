//! TLS between programs of a site. A certificate of the site's own authority identifies a replica, a node or a client; munge identifies
//! the user.
//!
//! ```text
//! slurm.conf ─► TlsWords ─► Tls (files, read again when they change) ─► TlsNet ─┬─ connect: TLS, and the right peer
//!                                                                             └─ listen: TLS or plain, by the first byte
//!                                            Peer.check / Peer.check_client ◄── the peer's certificate and the site's rules
//! ```
//!
//! A certificate names its owner once, as `muster://CLUSTER/ROLE/NAME`. Host names are not checked, because nodes and controllers move.
//! A listener accepts peers without TLS or certificate, so that the service can tell them what is missing. The simulation has no TLS.
//!
//! Never here: deciding who may do what.

mod authority;
mod certificate;
mod client_verifier;
mod error;
mod expiry;
mod files;
mod first_byte;
mod listen;
mod marker;
mod material;
mod net;
mod other_cluster;
mod parameters;
mod pinned;
mod protection;
mod provider;
mod revocable;
mod server_verifier;
mod site;
mod trust_file;
mod validity;
mod web_certificate;

pub use authority::{AUTHORITY_DAYS, Addresses, Authority, DAY_S, IssueError, Key, MEMBER_DAYS, PublicKey, Successor};
pub use certificate::Certificate;
pub use error::TlsError;
pub use files::{FileError, Secrecy, read_guarded};
pub use listen::listen_for_browsers;
pub use marker::TlsMarker;
pub use material::Tls;
pub use net::{HandshakeFailed, TlsNet};
pub use other_cluster::authorities_in;
pub use parameters::{Migration, TlsWords};
pub(crate) use pinned::PinnedNet;
pub use protection::{Protected, ProtectedDaemon, Protection};
pub use provider::crypto_provider;
pub use site::{NO_CERTIFICATES_ADVICE, TlsSite};
pub use trust_file::TrustFile;
pub use web_certificate::WebCertificate;

pub use crate::peers::identity::{ExpectedPeer, Identity, KeyId, Role};
pub use crate::peers::peer::{Clients, Peer, PeerRefused, Rules};

/// There is a warning for certificates that expire within so many days.
pub const WARN_DAYS: u64 = 30;
