//! The client's session tokens: one for each controller that it asks, requested when it is needed first.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use muster_proto::wire::{GetSessionToken, SessionProof, Signed, reply, request};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::outcome::{CallError, Outcome};
use super::route::Route;
use super::transport::{Encoded, Transport};
use crate::credentials::seal_for;
use crate::session_tokens::{SESSION_ID_BYTES, SESSION_KEY_BYTES, SessionKey};

/// A token is not used so shortly before its end, so that requests still arrive in time.
const UNUSED_BEFORE_END: Duration = Duration::from_secs(30);

/// How this client proves who it is.
#[derive(Default)]
pub(super) struct SessionTokens {
    /// The controllers' user, who alone can read the keys. `None`: each request has a credential instead.
    reader: Option<u32>,
    by_address: Mutex<BTreeMap<String, Arc<IssuedToken>>>,
}

struct IssuedToken {
    id: Vec<u8>,
    key: SessionKey,
    until: Instant,
    /// Number of the last request.
    number: AtomicU64,
}

impl SessionTokens {
    pub(super) fn for_reader(reader: u32) -> Self {
        Self { reader: Some(reader), ..Self::default() }
    }

    /// The request with a proof. `None` if this client or that controller has no tokens: then it needs a credential.
    pub(super) async fn sign(
        &self,
        transport: &Transport,
        route: &Route,
        request: &Encoded,
    ) -> Result<Option<Signed>, CallError> {
        let Some(reader) = self.reader else { return Ok(None) };
        // Concurrent requests wait here, and then use the same token.
        let mut all = self.by_address.lock().await;
        let token = match all.get(&route.address).filter(|token| token.until > Instant::now()) {
            Some(token) => token.clone(),
            None => match get(transport, route, reader).await? {
                Some(token) => {
                    let token = Arc::new(token);
                    all.insert(route.address.clone(), token.clone());
                    token
                }
                None => return Ok(None),
            },
        };
        drop(all);
        let number = token.number.fetch_add(1, Ordering::Relaxed) + 1;
        let mac = token.key.prove(&token.id, number, &request.bytes);
        let proof = SessionProof { session: token.id.clone().into(), number, mac: mac.into() };
        Ok(Some(Signed {
            credential: Vec::new().into(),
            request: request.bytes.clone().into(),
            session: Some(proof),
            age_ms: None,
        }))
    }

    /// The controller does not know the token any more by which `signed` was signed.
    pub(super) async fn forget(&self, address: &str, signed: &Signed) {
        let mut all = self.by_address.lock().await;
        let unknown = signed.session.as_ref().map(|proof| &proof.session[..]);
        if all.get(address).is_some_and(|token| Some(&token.id[..]) == unknown) {
            all.remove(address);
        }
    }
}

async fn get(transport: &Transport, route: &Route, reader: u32) -> Result<Option<IssuedToken>, CallError> {
    let asked = Instant::now();
    let request = transport.encode(request::Body::GetSessionToken(GetSessionToken {}), |_| ());
    let secret: Vec<u8> = [transport.platform.random.id(), transport.platform.random.id()].concat();
    let key = SessionKey::new(&secret).expect("two ids are as long as a key");
    let mut claim = transport.claim(&route.address, &request);
    claim.session_key = secret.into();
    let signed = seal_for(&transport.credentials, request.bytes, claim, reader).await?;
    let mut grpc = transport.grpc(route.channel.clone());
    let Ok(Ok(reply)) = timeout(transport.options.one_try, grpc.call(signed)).await else { return Ok(None) };
    let Outcome::Answer(reply::Body::IssuedToken(given), _) = Outcome::of(reply.into_inner(), &transport.names) else {
        return Ok(None);
    };
    let valid = Duration::from_millis(given.valid_ms.into()).saturating_sub(UNUSED_BEFORE_END);
    let token = IssuedToken { id: given.session.to_vec(), key, until: asked + valid, number: AtomicU64::new(0) };
    Ok(Some(token).filter(|token| token.id.len() == SESSION_ID_BYTES))
}

const _: () = assert!(SESSION_KEY_BYTES == 2 * 16, "a key is two ids");
