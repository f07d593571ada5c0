//! Where a request has its token: in a header, or in the cookie of the web page.

use axum::http::{HeaderMap, header};
use muster_proto::wire::WebToken;

use super::origins::is_from_script;
use crate::auth::token_in;

/// `None`: there is no token, or more than one.
pub(super) fn token_of(headers: &HeaderMap, cluster: &str) -> Option<WebToken> {
    let mut tokens = Vec::new();
    // A browser sends the cookie also when a page on another port or host of the site has made the request.
    if is_from_script(headers) {
        let start = cookie_start(cluster);
        for value in headers.get_all(header::COOKIE) {
            let cookies = String::from_utf8_lossy(value.as_bytes());
            tokens.extend(cookies.split(';').filter_map(|it| it.trim().strip_prefix(&start)).map(str::to_owned));
        }
    }
    token_in(headers, tokens)
}

/// The value of `Set-Cookie`. A lifespan of 0 removes the cookie.
pub(super) fn cookie(cluster: &str, token: &str, lifespan_s: u64, is_https: bool) -> String {
    let secure = if is_https { "; Secure" } else { "" };
    format!("{}{token}; Max-Age={lifespan_s}; Path=/; HttpOnly; SameSite=Strict{secure}", cookie_start(cluster))
}

/// All ports of a host share their cookies, so each cluster has its own name.
fn cookie_start(cluster: &str) -> String {
    format!("muster_{}=", cluster.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_"))
}
