//! Finds the web token in the headers of an HTTP request.

use axum::http::{HeaderMap, header};
use muster_proto::wire::WebToken;

/// `cookie_tokens` count only if no header has a token. `None`: there is no token, or more than one.
pub(crate) fn token_in(headers: &HeaderMap, cookie_tokens: Vec<String>) -> Option<WebToken> {
    let texts = |name: &str| headers.get_all(name).into_iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
    let bearer = texts(header::AUTHORIZATION.as_str()).filter_map(|value| {
        let (scheme, token) = value.split_once(' ')?;
        scheme.eq_ignore_ascii_case("bearer").then(|| token.trim().to_owned())
    });
    let mut tokens: Vec<String> = texts("x-slurm-user-token").map(String::from).chain(bearer).collect();
    if tokens.is_empty() {
        tokens = cookie_tokens;
    }
    let [token] = tokens.try_into().ok()?;
    // A proxy may have added its name to one that the client has sent.
    let mut users = texts("x-slurm-user-name");
    let user = users.next().unwrap_or_default().into_owned();
    users.next().is_none().then_some(WebToken { token, user })
}
