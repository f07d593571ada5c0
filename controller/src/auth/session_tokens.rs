//! Session tokens of clients that send many requests. A token proves for some minutes who the client is, so that not every request
//! needs a munge credential. `channel::session` describes the protection, ADR 10 the reasons.
//!
//! Tokens are neither replicated nor stored. Another controller, or this one after a restart, refuses them, and the client asks for
//! a new one.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use muster_channel::{Random, SESSION_ID_BYTES, SessionKey, Speaker, Window};
use muster_proto::wire::{Claim, Failure, IssuedToken, Signed};
use tokio::time::Instant;

use crate::request::Refusal;

/// How long a token is valid: as long as a munge credential.
const VALID: Duration = Duration::from_secs(300);
/// Tokens of all users. Another one replaces the oldest.
const TOKENS_MAX: usize = 4_096;
/// Tokens of one user. Another one replaces the user's oldest.
const TOKENS_OF_USER_MAX: usize = 32;

type Id = [u8; SESSION_ID_BYTES];

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct SessionTokens(Mutex<BTreeMap<Id, SessionToken>>);

struct SessionToken {
    uid: u32,
    gid: u32,
    key: SessionKey,
    until: Instant,
    numbers: Window,
}

impl std::fmt::Debug for SessionToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SessionToken").field("uid", &self.uid).finish_non_exhaustive()
    }
}

impl SessionTokens {
    /// A token for the user whose credential carried `key`. `None`: `key` is invalid.
    pub(crate) fn issue(
        &self,
        random: &Random,
        (uid, gid): (u32, u32),
        key: &[u8],
        now: Instant,
    ) -> Option<IssuedToken> {
        let key = SessionKey::new(key)?;
        let id = random.id();
        let mut tokens = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        tokens.retain(|_, token| token.until > now);
        make_room(&mut tokens, uid);
        tokens.insert(id, SessionToken { uid, gid, key, until: now + VALID, numbers: Window::default() });
        let valid_ms = u32::try_from(VALID.as_millis()).unwrap_or(u32::MAX);
        Some(IssuedToken { session: id.to_vec().into(), valid_ms })
    }

    /// The sender of `signed`, which carries a proof instead of a credential.
    pub(crate) fn check(&self, signed: &Signed, now: Instant) -> Result<Speaker, Refusal> {
        let Some(proof) = signed.session.as_ref().filter(|_| signed.credential.is_empty()) else {
            return Err(invalid());
        };
        let id = Id::try_from(&proof.session[..]).map_err(|_| invalid())?;
        let mut tokens = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let token = tokens.get_mut(&id).filter(|token| token.until > now).ok_or_else(invalid)?;
        // The proof first: a request without the key must not use up a number.
        if !token.key.believes(&proof.mac, &proof.session, proof.number, &signed.request)
            || !token.numbers.takes(proof.number)
        {
            return Err(invalid());
        }
        let claim = Claim { sender: "client".into(), ..Claim::default() };
        Ok(Speaker { uid: token.uid, gid: token.gid, claim, user: None })
    }
}

/// The same answer whatever is wrong with the token. The client then asks for a new one.
fn invalid() -> Refusal {
    let message = "this session token is unknown here, or its proof was used before".to_owned();
    Refusal::Failed(Failure { message, retry: true, session_is_void: true, ..Failure::default() })
}

fn make_room(tokens: &mut BTreeMap<Id, SessionToken>, uid: u32) {
    let of_user = tokens.values().filter(|token| token.uid == uid).count();
    let crowded = |token: &SessionToken| of_user < TOKENS_OF_USER_MAX || token.uid == uid;
    if of_user < TOKENS_OF_USER_MAX && tokens.len() < TOKENS_MAX {
        return;
    }
    let oldest =
        tokens.iter().filter(|(_, token)| crowded(token)).min_by_key(|(_, token)| token.until).map(|(id, _)| *id);
    oldest.and_then(|id| tokens.remove(&id));
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::SessionProof;

    use super::*;

    const KEY: [u8; 32] = [5; 32];

    fn proof(given: &IssuedToken, number: u64, request: &'static [u8]) -> Signed {
        let mac = SessionKey::new(&KEY).unwrap().prove(&given.session, number, request);
        let session = SessionProof { session: given.session.clone(), number, mac: mac.into() };
        Signed { credential: Default::default(), request: request.into(), session: Some(session), age_ms: None }
    }

    #[test]
    fn a_proof_counts_once_and_for_the_bytes_that_it_was_made_for() {
        let (tokens, random, now) = (SessionTokens::default(), Random::from_seed(1), Instant::now());
        let given = tokens.issue(&random, (1001, 100), &KEY, now).unwrap();
        let signed = proof(&given, 1, b"list");
        let speaker = tokens.check(&signed, now).unwrap();
        assert_eq!((speaker.uid, speaker.gid, speaker.claim.sender.as_str()), (1001, 100, "client"));
        assert!(tokens.check(&signed, now).is_err(), "twice");
        let altered = Signed { request: b"lost".to_vec().into(), ..proof(&given, 2, b"list") };
        assert!(tokens.check(&altered, now).is_err(), "altered");
        assert!(tokens.check(&proof(&given, 2, b"list"), now).is_ok(), "what was altered used no number up");
        let both = Signed { credential: b"c".to_vec().into(), ..proof(&given, 3, b"list") };
        assert!(tokens.check(&both, now).is_err(), "a credential and a token");
        assert!(tokens.check(&proof(&given, 3, b"list"), now + VALID).is_err(), "too late");
        assert!(tokens.issue(&random, (1, 1), &KEY[1..], now).is_none());
    }

    #[test]
    fn a_user_with_many_passes_loses_the_oldest_and_others_keep_theirs() {
        let (tokens, random, start) = (SessionTokens::default(), Random::from_seed(1), Instant::now());
        let of_other = tokens.issue(&random, (7, 7), &KEY, start).unwrap();
        let at = |number: usize| start + Duration::from_millis(number as u64);
        let mut given: Vec<IssuedToken> = Vec::new();
        for number in 0..=TOKENS_OF_USER_MAX {
            given.push(tokens.issue(&random, (1001, 100), &KEY, at(number)).unwrap());
        }
        let now = at(TOKENS_OF_USER_MAX);
        assert!(tokens.check(&proof(&given[0], 1, b"x"), now).is_err());
        assert!(tokens.check(&proof(&given[1], 1, b"x"), now).is_ok());
        assert!(tokens.check(&proof(&of_other, 1, b"x"), now).is_ok());
    }
}
