//! The signatures of web tokens (RFC 7515): HS256 and RS256, with ring.
//!
//! Libraries for tokens read the system's clock and bring a second library of cryptography, so none is used.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ring::hmac;
use ring::signature::RSA_PKCS1_2048_8192_SHA256;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Map, Value as Json};

use super::token_keys::TokenKeys;

/// After a provider has changed its keys, all tokens get this answer until the file `jwks` is renewed.
pub(super) const NO_KEY: &str = "this controller has no key for the token";
const NO_TOKEN: &str = "this is no signed token";
const WRONG_SIGNATURE: &str = "the token's signature is wrong";
const OWN_HEADER: &str = r#"{"typ":"JWT","alg":"HS256"}"#;

/// Who has signed a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Algorithm {
    /// A holder of the cluster's secret.
    Hs256,
    /// An identity provider.
    Rs256,
}

/// RFC 7515, 4.1. Only `alg` and `kid` are used. The other members must have their type, and stand once.
#[derive(Deserialize)]
#[expect(dead_code, reason = "for most members only the reading counts")]
struct Header {
    alg: String,
    kid: Option<String>,
    typ: Option<String>,
    cty: Option<String>,
    jku: Option<String>,
    jwk: Option<Map<String, Json>>,
    x5u: Option<String>,
    x5c: Option<Vec<String>>,
    x5t: Option<String>,
    #[serde(rename = "x5t#S256")]
    x5t_s256: Option<String>,
    url: Option<String>,
    nonce: Option<String>,
    #[serde(flatten)]
    others: Map<String, Json>,
}

/// Reading this fails if one of these claims stands twice, so that no two readers disagree on it.
#[derive(Deserialize)]
#[expect(dead_code, reason = "only the reading counts")]
struct SingleClaims {
    exp: Option<IgnoredAny>,
    nbf: Option<IgnoredAny>,
    sub: Option<IgnoredAny>,
    iss: Option<IgnoredAny>,
    aud: Option<IgnoredAny>,
}

/// A token with HS256.
pub(super) fn sign(claims: &Json, secret: &[u8]) -> String {
    let message = [OWN_HEADER, &claims.to_string()].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part)).join(".");
    let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), message.as_bytes());
    format!("{message}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature))
}

/// The claims of a token whose signature is right.
///
/// Each algorithm has its own keys, so a public key is never used as a secret.
pub(super) fn verify(token: &str, keys: &TokenKeys) -> Result<(Algorithm, Json), &'static str> {
    let (message, signature) = token.rsplit_once('.').ok_or(NO_TOKEN)?;
    let (header, claims) = message.rsplit_once('.').ok_or(NO_TOKEN)?;
    let header: Header = read(header).ok_or(NO_TOKEN)?;
    // An empty signature is never right.
    let signature = BASE64_URL_SAFE_NO_PAD.decode(signature).unwrap_or_default();
    let (algorithm, verified) = match header.alg.as_str() {
        "HS256" => {
            let key = hmac::Key::new(hmac::HMAC_SHA256, keys.secret.as_ref().ok_or(NO_KEY)?);
            (Algorithm::Hs256, hmac::verify(&key, message.as_bytes(), &signature))
        }
        "RS256" => {
            let key = header.kid.and_then(|id| keys.public.get(&id)).ok_or(NO_KEY)?.as_ref().map_err(|why| *why)?;
            (Algorithm::Rs256, key.verify(&RSA_PKCS1_2048_8192_SHA256, message.as_bytes(), &signature))
        }
        "none" => return Err(NO_TOKEN),
        _ => return Err("the token's algorithm is neither HS256 nor RS256"),
    };
    // RFC 7515, 4.1.11: such a token is invalid for a receiver that knows no extension.
    if header.others.contains_key("crit") {
        return Err("the token needs an extension that is not supported");
    }
    // RFC 7797: with `"b64": false` the signature is that of other bytes.
    let is_encoded = header.others.get("b64").is_none_or(|value| *value == true);
    if verified.is_err() || !is_encoded || read::<SingleClaims>(claims).is_none() {
        return Err(WRONG_SIGNATURE);
    }
    Ok((algorithm, read(claims).ok_or(WRONG_SIGNATURE)?))
}

fn read<T: DeserializeOwned>(part: &str) -> Option<T> {
    serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &[u8] = &[7; 32];

    /// The signature is that of HS256, whatever the header says.
    fn signed(header: &str, claims: &str) -> String {
        let message = [header, claims].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part)).join(".");
        let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, SECRET), message.as_bytes());
        format!("{message}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature))
    }

    fn verdict(token: &str) -> Result<Algorithm, &'static str> {
        verify(token, &TokenKeys { secret: Some(SECRET.to_vec()), ..TokenKeys::default() }).map(|(by, _)| by)
    }

    #[test]
    fn the_header_decides_how_a_token_is_checked() {
        for (header, expected) in [
            (r#"{"alg":"HS256","typ":null,"b64":true,"own":[1]}"#, Ok(Algorithm::Hs256)),
            (r#"{"alg":"HS512"}"#, Err("the token's algorithm is neither HS256 nor RS256")),
            (r#"{"alg":"RS256","kid":"a"}"#, Err(NO_KEY)),
            (r#"{"alg":"none"}"#, Err(NO_TOKEN)),
            (r#"{"alg":"none","alg":"HS256"}"#, Err(NO_TOKEN)),
            (r#"{"alg":"HS256","typ":1}"#, Err(NO_TOKEN)),
            (r#"["HS256"]"#, Err(NO_TOKEN)),
            (r#"{"alg":"HS256","crit":["a"]}"#, Err("the token needs an extension that is not supported")),
            (r#"{"alg":"HS256","b64":false}"#, Err(WRONG_SIGNATURE)),
        ] {
            assert_eq!(verdict(&signed(header, "{}")), expected, "{header}");
        }
    }

    #[test]
    fn a_token_has_exactly_three_sound_parts() {
        let token = sign(&serde_json::json!({}), SECRET);
        assert_eq!(token, signed(OWN_HEADER, "{}"));
        let (message, _) = token.rsplit_once('.').unwrap();
        for other in [message, &format!("{token}.")] {
            assert_eq!(verdict(other), Err(NO_TOKEN), "{other}");
        }
        for other in [format!("{message}."), format!("{token}="), signed(OWN_HEADER, r#"{"exp":1,"exp":2}"#)] {
            assert_eq!(verdict(&other), Err(WRONG_SIGNATURE), "{other}");
        }
    }
}
