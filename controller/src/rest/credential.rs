//! Where a request has its token: in a header, or in the cookie of the web page.

use axum::http::{HeaderMap, header};
use muster_proto::wire::WebToken;

use super::origins::is_from_script;

/// `None`: there is no token, or more than one.
pub(super) fn token_of(headers: &HeaderMap, cluster: &str) -> Option<WebToken> {
    let texts = |name: &str| headers.get_all(name).into_iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
    let bearer = texts(header::AUTHORIZATION.as_str()).filter_map(|value| {
        let (scheme, token) = value.split_once(' ')?;
        scheme.eq_ignore_ascii_case("bearer").then(|| token.trim().to_owned())
    });
    let mut tokens: Vec<String> = texts("x-slurm-user-token").map(String::from).chain(bearer).collect();
    // A browser sends the cookie also when a page on another port or host of the site has made the request.
    if tokens.is_empty() && is_from_script(headers) {
        let start = cookie_start(cluster);
        for cookies in texts(header::COOKIE.as_str()) {
            tokens.extend(cookies.split(';').filter_map(|it| it.trim().strip_prefix(&start)).map(str::to_owned));
        }
    }
    let [token] = tokens.try_into().ok()?;
    // A proxy may have added its name to one that the client has sent.
    let mut users = texts("x-slurm-user-name");
    let user = users.next().unwrap_or_default().into_owned();
    users.next().is_none().then_some(WebToken { token, user })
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
