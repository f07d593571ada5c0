//! Reads the body of a request, within limits.

use std::time::Duration;

use axum::body::{Body, HttpBody, to_bytes};
use axum::http::{HeaderMap, StatusCode, header};
use muster_channel::{Holder, Share, Shares};
use serde_json::Value as Json;

use super::negotiation::MediaType;

/// Largest body: a script of 4 MiB, which is the default of `max_script_size`, an environment, and their escapes.
const BODY_BYTES_MAX: usize = 8 << 20;
/// Values in a body. Each takes up to a hundred bytes of memory.
const VALUES_MAX: usize = 200_000;
/// A larger one is parsed on a thread of its own.
const SMALL_BYTES: usize = 16 << 10;
/// Time for a body to arrive.
const RECEIVE_MAX: Duration = Duration::from_secs(60);

/// The status, and a text for the user.
type Rejection = (StatusCode, String);

/// `null` for a request without a body. The share of `room` is to be kept as long as the value.
pub(super) async fn read(
    headers: &HeaderMap,
    body: Body,
    room: &Shares,
    holder: Holder,
) -> Result<(Json, Option<Share>), Rejection> {
    let rejected = |status, why: &str| (status, why.to_owned());
    let too_large = || rejected(StatusCode::PAYLOAD_TOO_LARGE, "The body is larger than 8 MiB, or incomplete.");
    if body.is_end_stream() {
        return Ok((Json::Null, None));
    }
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let media_type = text(header::CONTENT_TYPE).map_or(Some(MediaType::JSON), MediaType::named);
    let stated = text(header::CONTENT_LENGTH).and_then(|bytes| bytes.parse().ok()).unwrap_or(BODY_BYTES_MAX);
    if stated > BODY_BYTES_MAX {
        return Err(too_large());
    }
    let share = room.take(holder, stated);
    let share =
        share.ok_or_else(|| rejected(StatusCode::TOO_MANY_REQUESTS, "Too many large requests are in progress."))?;
    let received = tokio::time::timeout(RECEIVE_MAX, to_bytes(body, stated)).await;
    let bytes = received.map_err(|_| rejected(StatusCode::REQUEST_TIMEOUT, "The body took more than a minute."))?;
    let bytes = bytes.map_err(|_| too_large())?;
    let parsed = match media_type {
        _ if bytes.is_empty() => Ok(Json::Null),
        None => {
            return Err(rejected(
                StatusCode::UNSUPPORTED_MEDIA_TYPE,
                "A body is application/json or application/yaml.",
            ));
        }
        Some(kind) if bytes.len() <= SMALL_BYTES && !kind.is_yaml() => parse(&bytes, kind),
        Some(kind) => {
            // May wait: it only computes, on a thread of the blocking pool.
            tokio::task::spawn_blocking(move || parse(&bytes, kind)).await.unwrap_or_else(|why| Err(why.to_string()))
        }
    };
    parsed
        .map(|body| (body, Some(share)))
        .map_err(|why| (StatusCode::BAD_REQUEST, format!("Failure during parsing: {why}")))
}

/// Both readers limit the depth. That of YAML has its own limit of values.
fn parse(bytes: &[u8], kind: MediaType) -> Result<Json, String> {
    let body = muster_dialect::text::decode(bytes, muster_dialect::text::nowhere).map_err(|why| why.to_string())?;
    match kind.is_yaml() {
        true => serde_saphyr::from_str(&body).map_err(|why| why.to_string()),
        false if count_values(body.as_bytes()) > VALUES_MAX => Err(format!("it has more than {VALUES_MAX} values")),
        false => serde_json::from_str(&body).map_err(|why| why.to_string()),
    }
}

/// The commas and opening brackets outside of texts.
fn count_values(json: &[u8]) -> usize {
    let (mut is_in_text, mut is_escaped, mut count) = (false, false, 0);
    for byte in json {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_in_text = !is_in_text,
            b',' | b'[' | b'{' if !is_in_text => count += 1,
            _ => {}
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn depth_values_and_aliases_have_limits() {
        let yaml = MediaType::named("application/yaml").unwrap();
        for kind in [MediaType::JSON, yaml] {
            assert_eq!(parse("\u{feff}{\"a\": [1]}\r\n".as_bytes(), kind), Ok(serde_json::json!({ "a": [1] })));
            assert!(
                parse(b"{\n\"a\": \"\xe4\"}", kind).unwrap_err().starts_with("line 2 has a byte that is not UTF-8")
            );
            assert!(parse(("[".repeat(100_000) + &"]".repeat(100_000)).as_bytes(), kind).is_err());
        }
        let many = "1,".repeat(VALUES_MAX);
        assert!(parse(format!("[{many}1]").as_bytes(), MediaType::JSON).is_err());
        assert!(parse(format!("[\"\\\"{many}\"]").as_bytes(), MediaType::JSON).is_ok());
        let level = |n: usize| format!("a{}: &a{} [{}]\n", n + 1, n + 1, vec![format!("*a{n}"); 10].join(","));
        assert!(parse(("a0: &a0 x\n".to_owned() + &(0..12).map(level).collect::<String>()).as_bytes(), yaml).is_err());
    }
}
