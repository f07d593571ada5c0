//! Makes credentials with the keys of this host, and follows changes of their files.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use muster_proto::wire::{KeyCredential, SignRequest};
use nix::unistd::{getegid, geteuid};

use super::client_user::ClientUsers;
use super::envelope::{self, Key};
use super::key_files::KeyFiles;
use crate::credentials::CredentialError;

/// Keys are used for so long before their file is read again.
pub(super) const KEYS_FRESH: Duration = Duration::from_secs(1);

/// Its methods may block.
pub(super) struct Signer {
    files: KeyFiles,
    keys: Mutex<Arc<[Key]>>,
    /// Time and error of the last read. Locked during a read, so that a file system that hangs holds only one thread.
    last_read: Mutex<(Instant, Option<String>)>,
    users: ClientUsers,
}

impl Signer {
    pub(super) fn new(files: KeyFiles) -> Result<Self, String> {
        let keys = Mutex::new(files.read()?.into());
        Ok(Self { files, keys, last_read: Mutex::new((Instant::now(), None)), users: ClientUsers::default() })
    }

    /// A credential of this process.
    pub(super) fn sign_own(&self, request: SignRequest) -> Result<Bytes, CredentialError> {
        self.sign(request, geteuid().as_raw(), getegid().as_raw()).map_err(unavailable)
    }

    pub(super) fn sign(&self, request: SignRequest, uid: u32, gid: u32) -> Result<Bytes, String> {
        let SignRequest { payload, wants_user } = request;
        let user = if wants_user { self.users.get(uid)? } else { None };
        let content = KeyCredential { uid, gid, made_s: now_s(), payload, user };
        Ok(envelope::seal(&self.keys(KEYS_FRESH), &content)?.into())
    }

    /// Reads the files if that was last done `age` ago. While they cannot be used, the earlier keys stay.
    pub(super) fn keys(&self, age: Duration) -> Arc<[Key]> {
        let keys = || self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        if let Ok(mut last) = self.last_read.try_lock()
            && last.0.elapsed() >= age
        {
            let error = self.files.read().map(|new| *keys() = new.into()).err();
            if let Some(why) = error.as_ref().filter(|_| error != last.1) {
                tracing::warn!("the earlier keys stay in use: {why}");
            }
            *last = (Instant::now(), error);
        }
        keys().clone()
    }
}

pub(super) fn request_of(payload: &[u8]) -> SignRequest {
    SignRequest { payload: Bytes::copy_from_slice(payload), wants_user: false }
}

pub(super) fn unavailable(why: String) -> CredentialError {
    CredentialError::Unavailable(format!("{}: {why}", super::NAME))
}

pub(super) fn now_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}
