//! Posts a record to the index API of Elasticsearch. No error has the URL, which may hold a password.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use base64::prelude::{BASE64_STANDARD, Engine};
use futures::FutureExt;
use hyper::{Request, StatusCode, Uri, header};
use hyper_util::rt::TokioIo;
use muster_channel::BoxFuture;
use muster_channel::outside::Lane;
use muster_dialect::conf::HIDDEN_PASSWORD;
use muster_fields::completion::Completion;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::services::{Counters, add_one};

/// A longer answer of Elasticsearch is left out of the log.
const ANSWER_BYTES_MAX: usize = 8 * 1024;
/// After the answer 429. Without it, a server that is too busy would get each new record at once.
const BUSY_PAUSE: Duration = Duration::from_secs(1);
/// With this name in the URL, the password is the encoded API key.
const API_KEY_LOGIN: &str = "ApiKey:";
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');

static AUTHORITIES: Lane = Lane::new("JobCompLoc", 1);

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

pub(super) struct Elasticsearch {
    url: Uri,
    /// Kept while it works. After a failure the system's authorities are read again.
    tls: Option<TlsConnector>,
}

impl Elasticsearch {
    /// `url` has passed [`muster_dialect::conf::Feed::check`].
    pub(super) fn parse(url: &str) -> Result<Self, String> {
        if url.contains(&format!(":{HIDDEN_PASSWORD}@")) {
            return Err(format!(
                "JobCompLoc has {HIDDEN_PASSWORD} in place of its password: \"muster config show\" has it"
            ));
        }
        let url = if url.contains("://") { url.parse() } else { format!("http://{url}").parse::<Uri>() };
        let url = url.map_err(|why| format!("JobCompLoc is no valid URL: {why}"))?;
        Ok(Self { url, tls: None })
    }

    pub(super) fn post<'a>(&'a mut self, record: &'a Completion, counters: &'a Counters) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let (status, answer) = exchange(self.connect().await?, self.request(record)?).await?;
            let has_it_already = status == StatusCode::CONFLICT && self.takes_id();
            if status == StatusCode::TOO_MANY_REQUESTS {
                tokio::time::sleep(BUSY_PAUSE).await;
            }
            if !status.is_success() && !has_it_already {
                bail!("the server answers {status}: {answer}");
            }
            if has_it_already {
                add_one(&counters.feed_conflicts);
                tracing::warn!(id = record.id(), "the index has a document with this id already");
            }
            Ok(())
        })
    }

    /// Names the server without its password.
    pub(super) fn name(&self) -> String {
        format!("the server {}", self.login_and_address().1)
    }

    fn login_and_address(&self) -> (&str, &str) {
        let authority = self.url.authority().map_or("", |it| it.as_str());
        authority.rsplit_once('@').unwrap_or(("", authority))
    }

    /// With `INDEX/_create/ID`, Elasticsearch stores a repeated record only once.
    fn takes_id(&self) -> bool {
        self.url.path().ends_with("/_create")
    }

    fn request(&self, record: &Completion) -> Result<Request<String>> {
        let (id, (login, address)) = (utf8_percent_encode(&record.id(), ESCAPED).to_string(), self.login_and_address());
        let mut target = self.url.path().to_owned();
        target.extend(self.takes_id().then(|| format!("/{id}")));
        target.extend(self.url.query().map(|query| format!("?{query}")));
        let mut request = Request::post(target)
            .header(header::HOST, address)
            .header(header::CONNECTION, "close")
            .header(header::CONTENT_TYPE, "application/json")
            .header("idempotency-key", id);
        if let Some(key) = login.strip_prefix(API_KEY_LOGIN) {
            let key = percent_decode_str(key).decode_utf8_lossy();
            request = request.header(header::AUTHORIZATION, format!("ApiKey {key}"));
        } else if !login.is_empty() {
            let login: Vec<u8> = percent_decode_str(login).chain((!login.contains(':')).then_some(b':')).collect();
            request = request.header(header::AUTHORIZATION, format!("Basic {}", BASE64_STANDARD.encode(login)));
        }
        Ok(request.body(record.document())?)
    }

    async fn connect(&mut self) -> Result<Box<dyn Stream>> {
        let (host, is_plain) =
            (self.url.host().unwrap_or_default().trim_matches(['[', ']']), self.url.scheme_str() == Some("http"));
        let stream = TcpStream::connect((host, self.url.port_u16().unwrap_or(if is_plain { 80 } else { 443 }))).await?;
        stream.set_nodelay(true)?;
        if is_plain {
            return Ok(Box::new(stream));
        }
        let tls = match self.tls.take() {
            Some(tls) => tls,
            None => AUTHORITIES.call("the system's authorities", Duration::MAX, connector).await??,
        };
        let stream = tls.connect(host.to_owned().try_into()?, stream).await?;
        self.tls = Some(tls);
        Ok(Box::new(stream))
    }
}

/// Blocks: it reads the system's authorities.
fn connector() -> Result<TlsConnector> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let builder = ClientConfig::builder_with_provider(muster_channel::tls::crypto_provider());
    Ok(Arc::new(builder.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth())
        .into())
}

async fn exchange(stream: Box<dyn Stream>, request: Request<String>) -> Result<(StatusCode, String)> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    // Dropping the set closes the connection.
    let mut driver = tokio::task::JoinSet::new();
    driver.spawn(connection.map(drop));
    let (head, body) = sender.send_request(request).await?.into_parts();
    let body = axum::body::to_bytes(axum::body::Body::new(body), ANSWER_BYTES_MAX).await.unwrap_or_default();
    Ok((head.status, String::from_utf8_lossy(&body).into_owned()))
}
