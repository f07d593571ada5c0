//! How a command gets its credentials: from the key if it can read that, else from a daemon of its host.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use muster_proto::wire::{Claim, SignRequest};
use prost::Message;

use super::key_files::KeyFiles;
use super::signer::{Signer, request_of, unavailable};
use super::{run_folder, socket};
use crate::credentials::{CredentialError, Credentials};
use crate::names::is_for_controller;

/// How long a command waits for a daemon of its host that restarts or is busy. A step waits as long for its srun.
const SIGNER_WAIT_MAX: Duration = Duration::from_secs(30);
/// The first wait for an answer is short, because another daemon of the host may be faster.
const ANSWER_FIRST: Duration = Duration::from_secs(1);
const PAUSE: Duration = Duration::from_millis(50);

/// The credentials of a command.
pub struct KeyClient {
    /// `Err`: why this process has no key.
    signer: Result<Signer, String>,
    pub(super) folder: PathBuf,
    uses_client_ids: bool,
    /// The last wait was in vain, so the next request does not wait.
    has_given_up: AtomicBool,
}

impl KeyClient {
    pub fn new(cluster: &str, keys: KeyFiles, uses_client_ids: bool) -> Self {
        let folder = run_folder::of_cluster(cluster);
        Self { signer: Signer::new(keys), folder, uses_client_ids, has_given_up: AtomicBool::new(false) }
    }

    fn sign(&self, payload: &[u8]) -> Result<Bytes, CredentialError> {
        let wants_user = self.uses_client_ids && Claim::decode(payload).is_ok_and(|it| is_for_controller(&it.audience));
        let request = SignRequest { wants_user, ..request_of(payload) };
        let no_key = match &self.signer {
            Ok(signer) => return signer.sign_own(request),
            Err(why) => why,
        };
        let signed = self.ask_daemons(&request);
        self.has_given_up.store(signed.is_err(), Ordering::Relaxed);
        signed.map_err(|why| unavailable(format!("{why} (is sackd or the node daemon running?); {no_key}")))
    }

    fn ask_daemons(&self, request: &SignRequest) -> Result<Bytes, String> {
        let (began, sockets) = (Instant::now(), run_folder::sockets_in(&self.folder));
        let mut error = format!("no socket in {}", self.folder.display());
        loop {
            let wait = began.elapsed().max(ANSWER_FIRST);
            for path in &sockets {
                match socket::ask(path, request, wait) {
                    Ok(credential) => return Ok(credential),
                    Err(why) => error = format!("{}: {why}", path.display()),
                }
            }
            if sockets.is_empty() || began.elapsed() >= SIGNER_WAIT_MAX || self.has_given_up.load(Ordering::Relaxed) {
                return Err(error);
            }
            std::thread::sleep(PAUSE);
        }
    }
}

impl Credentials for KeyClient {
    fn wrap(&self, payload: &[u8]) -> Result<Bytes, CredentialError> {
        self.sign(payload)
    }

    fn unwrap(&self, _credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError> {
        Err(CredentialError::Invalid("only daemons check credentials of auth/slurm".into()))
    }

    /// A command may block, because it has no other work.
    fn blocks(&self) -> bool {
        false
    }

    fn name(&self) -> &'static str {
        super::NAME
    }
}
