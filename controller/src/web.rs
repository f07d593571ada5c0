//! The files of the web page, which `build.rs` has put into the program. They need no login, and hold nothing about the cluster.

use std::io::Read;
use std::sync::LazyLock;

use axum::http::request::Parts;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use flate2::Compression;
use flate2::read::GzEncoder;

use crate::context::{ControllerContext, WebAddress, web_addresses};

/// Paths and contents. Empty in a program that was built without the page.
static FILES: &[(&str, &[u8])] = &include!(concat!(env!("OUT_DIR"), "/web_files.rs"));
static COMPRESSED: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| FILES.iter().map(|(_, bytes)| gzip(bytes)).collect());

const INDEX: &str = "/index.html";
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'; connect-src 'self'";
const NOT_BUILT: &str = "This controller was built without the web page. Its REST API works.\n\
    To get the page, install Node.js 26 with npm and repeat `cargo install`, or run deploy/web before a build.\n";

/// `None`: the request is not for a file of the page.
pub(crate) fn file(controller: &ControllerContext, request: &Parts, compresses: bool) -> Option<Response> {
    let path = match request.uri.path() {
        _ if ![Method::GET, Method::HEAD].contains(&request.method) => return None,
        "/" if FILES.is_empty() => return Some((StatusCode::NOT_FOUND, NOT_BUILT).into_response()),
        "/" => INDEX,
        path => path,
    };
    let at = FILES.iter().position(|(known, _)| *known == path)?;
    let origins: Vec<String> = web_addresses(controller).iter().map(WebAddress::origin).collect();
    let headers = [
        (header::CONTENT_TYPE, content_type(path)),
        // The name of an asset changes with its content.
        (header::CACHE_CONTROL, if path.starts_with("/assets/") { "max-age=31536000, immutable" } else { "no-cache" }),
        (header::CONTENT_SECURITY_POLICY, &format!("{POLICY} {}", origins.join(" "))),
        (header::VARY, "accept-encoding"),
    ];
    let bytes: &'static [u8] = if compresses { &COMPRESSED[at] } else { FILES[at].1 };
    Some((headers, compresses.then_some([(header::CONTENT_ENCODING, "gzip")]), bytes).into_response())
}

fn content_type(path: &str) -> &'static str {
    match path.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/plain; charset=utf-8",
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut compressed = Vec::new();
    GzEncoder::new(bytes, Compression::default()).read_to_end(&mut compressed).expect("memory can be read");
    compressed
}
