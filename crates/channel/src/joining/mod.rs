//! How a host without files gets its configuration and certificates. `muster join` and the node daemon use it.
//!
//! ```text
//! token ─► Describe, unencrypted ─► is it the authority of the token? ─► Describe over TLS ─► Enroll ─► Home
//!          (only to learn the authority)                                 (how to use munge)   (secret, public keys)
//! ```
//!
//! The secret is sent only to a controller whose certificate the token's authority has signed. Private keys of hosts
//! never travel. See docs/operating/install.md.
//!
//! May wait: it runs in a command, before a daemon serves, or in a lane.

mod applicant;
mod authority_files;
mod discovery;
mod error;
mod keys;
mod srv;
mod token;

pub use applicant::{Applicant, Enrollment, KEY_IS_REVOKED, TOKEN_IS_VOID, conf_servers};
pub use authority_files::{Installed, find_authority_key, install_trust, store_next_key};
pub use error::JoinError;
pub use keys::{HostKeys, Owners, RENEW_DAYS, is_due, rename_controller, renew_controller};
pub use srv::conf_servers_in_dns;
pub use token::JoinToken;
