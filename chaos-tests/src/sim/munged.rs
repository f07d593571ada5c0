//! The munged of a controller's host, which can die.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use muster_channel::{CredentialError, Credentials, NoAuth};

use super::site::SLURM_UID;

/// Survives the controller. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Munged {
    alive: NoAuth,
    is_dead: Arc<AtomicBool>,
}

impl Munged {
    /// A running munged.
    pub(crate) fn new() -> Self {
        Self { alive: NoAuth::new(SLURM_UID, SLURM_UID), is_dead: Arc::default() }
    }

    /// Kills or restarts it.
    pub(crate) fn set_dead(&self, is_dead: bool) {
        self.is_dead.store(is_dead, Ordering::Relaxed);
    }

    fn ask(&self) -> Result<NoAuth, CredentialError> {
        match self.is_dead.load(Ordering::Relaxed) {
            true => Err(CredentialError::Unavailable("munged does not run".to_owned())),
            false => Ok(self.alive),
        }
    }
}

impl Credentials for Munged {
    fn wrap(&self, payload: &[u8]) -> Result<Bytes, CredentialError> {
        self.ask()?.wrap(payload)
    }

    fn unwrap(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError> {
        self.ask()?.unwrap(credential)
    }

    fn blocks(&self) -> bool {
        false
    }

    fn name(&self) -> &'static str {
        self.alive.name()
    }
}
