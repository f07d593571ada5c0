//! Credentials prove who sent a request: munge's, or none where the configuration says `auth/none`.

mod bearer;
mod credential;
mod health;
mod key_sample;
mod munge;
mod no_auth;
mod resume_key;

pub use bearer::Bearer;
pub(crate) use credential::CREDENTIAL_BYTES_MAX;
pub use credential::{CredentialError, Credentials, Expect, Speaker, seal, seal_claim, verify};
pub use health::{CredentialCheck, HealthState};
pub use key_sample::{make_key_sample, test_key_sample};
pub use munge::Munge;
pub use no_auth::NoAuth;
pub use resume_key::ResumeKey;
