//! The credentials of a daemon: those of the key, of munge, or of both while a site changes over.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use muster_proto::wire::{ClientUser, KeyCredential};
use tokio::sync::Semaphore;

use super::key_files::KeyFiles;
use super::replays::Replays;
use super::run_folder::RunFolder;
use super::signer::{KEYS_FRESH, Signer, now_s, request_of, unavailable};
use super::{envelope, socket};
use crate::credentials::{CredentialError, Credentials, Munge};
use crate::network::bind_unix;

/// Threads of a daemon that make or check its credentials of `auth/slurm`.
const KEY_THREADS_MAX: usize = 8;
/// An invalid credential may be of a new key. The files are then read again, if the last read is so old.
const NEW_KEY_FRESH: Duration = Duration::from_millis(5);

/// `AuthType`, `AuthAltTypes` and `AuthInfo` of a daemon.
pub struct DaemonAuth<'a> {
    /// Otherwise it signs with munge.
    pub signs_with_key: bool,
    pub accepts_both: bool,
    pub munge_socket: Option<&'a Path>,
    pub keys: KeyFiles,
    pub folder: RunFolder,
}

impl DaemonAuth<'_> {
    /// Checks that this host has what the method of `AuthType` needs: the key, or munge's library.
    ///
    /// Blocks: it reads the key, or loads the library.
    pub(crate) fn check_method(self) -> Result<(), CredentialError> {
        if self.signs_with_key {
            Signer::new(self.keys).map(drop).map_err(unavailable)
        } else {
            Munge::load(self.munge_socket).map(drop)
        }
    }

    /// If the key is used, a task of the current runtime signs for the commands of this host from now on.
    ///
    /// # Errors
    /// The method of `AuthType` cannot be used. That of `AuthAltTypes` gives only a warning.
    pub async fn start(self) -> Result<Arc<dyn Credentials>, CredentialError> {
        let warn = |why: &CredentialError| tracing::warn!("AuthAltTypes has no effect: {why}");
        if self.signs_with_key {
            let munge = self.accepts_both.then(|| Munge::load(self.munge_socket).inspect_err(warn).ok()).flatten();
            return Ok(Arc::new(KeyDaemon { munge, ..self.start_signing().await? }));
        }
        let munge = Munge::load(self.munge_socket)?;
        if self.accepts_both
            && let Ok(daemon) = self.start_signing().await.inspect_err(warn)
        {
            return Ok(Arc::new(KeyDaemon { munge: Some(munge), ..daemon }));
        }
        Ok(Arc::new(munge))
    }

    async fn start_signing(self) -> Result<KeyDaemon, CredentialError> {
        let signer = Arc::new(Signer::new(self.keys).map_err(unavailable)?);
        self.folder.make(None).map_err(unavailable)?;
        let path = self.folder.socket();
        let listener = bind_unix(&path).await.map_err(|why| unavailable(format!("{}: {why}", path.display())))?;
        crate::tasks::spawn(socket::sign_loop(listener, signer.clone()));
        let (replays, threads) = (Mutex::new(Replays::load(&self.folder.0)), Semaphore::new(KEY_THREADS_MAX));
        Ok(KeyDaemon { signer, replays, threads, munge: None, signs_with_key: self.signs_with_key })
    }
}

struct KeyDaemon {
    signer: Arc<Signer>,
    replays: Mutex<Replays>,
    threads: Semaphore,
    munge: Option<Munge>,
    signs_with_key: bool,
}

impl KeyDaemon {
    fn signing_munge(&self) -> Option<&Munge> {
        self.munge.as_ref().filter(|_| !self.signs_with_key)
    }

    fn accept(&self, credential: &[u8]) -> Result<KeyCredential, CredentialError> {
        let open = |age| envelope::open(&self.signer.keys(age), credential, now_s());
        let (content, id) = open(KEYS_FRESH).or_else(|_| open(NEW_KEY_FRESH))?;
        let mut replays = self.replays.lock().unwrap_or_else(PoisonError::into_inner);
        replays.accept(id, content.uid, content.made_s, now_s()).map(|()| content)
    }
}

impl Credentials for KeyDaemon {
    fn wrap(&self, payload: &[u8]) -> Result<Bytes, CredentialError> {
        match self.signing_munge() {
            Some(munge) => munge.wrap(payload),
            None => self.signer.sign_own(request_of(payload)),
        }
    }

    fn unwrap(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError> {
        self.unwrap_with_user(credential).map(|(payload, uid, gid, _)| (payload, uid, gid))
    }

    fn unwrap_with_user(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32, Option<ClientUser>), CredentialError> {
        match &self.munge {
            Some(munge) if !credential.starts_with(envelope::PREFIX) => munge.unwrap_with_user(credential),
            _ => self.accept(credential).map(|it| (it.payload.into(), it.uid, it.gid, it.user)),
        }
    }

    fn blocks(&self) -> bool {
        true
    }

    fn concurrency(&self) -> Option<&Semaphore> {
        self.munge.as_ref().map_or(Some(&self.threads), Munge::concurrency)
    }

    fn name(&self) -> &'static str {
        self.signing_munge().map_or(super::NAME, Munge::name)
    }
}
