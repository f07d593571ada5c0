//! Answers: their status, their type, and their text. A long one is written in pieces, as fast as its client reads.

use std::io::{self, Write};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use muster_channel::Share;
use muster_dialect::errno::{self, SlurmError};
use muster_fields::Problem;
use muster_fields::json::{Document, Notation, Writer};
use serde::Serialize;
use serde_json::Value as Json;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use crate::request::EAGAIN;

/// An answer with more records is written by a thread with a low priority.
const SHORT_RECORDS_MAX: usize = 16;
/// Pieces that wait for the client.
const PIECES_WAITING_MAX: usize = 4;
/// An answer whose client reads no piece for so long is given up.
const READ_MAX: Duration = Duration::from_secs(60);

type Members = Box<dyn FnOnce(&mut Writer<'_>) + Send>;

/// The result of an operation.
pub(super) struct Answer {
    status: StatusCode,
    problem: Option<Problem>,
    records: usize,
    members: Members,
}

/// A type of bodies, by the name that the client has used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MediaType(&'static str);

impl Answer {
    pub(super) fn new(members: impl FnOnce(&mut Writer<'_>) + Send + 'static) -> Self {
        Self::list(0, members)
    }

    pub(super) fn list(records: usize, members: impl FnOnce(&mut Writer<'_>) + Send + 'static) -> Self {
        Self { status: StatusCode::OK, problem: None, records, members: Box::new(members) }
    }

    /// The members of a struct, for the operations below `/muster`.
    pub(super) fn own(members: &impl Serialize) -> Self {
        let Ok(Json::Object(members)) = serde_json::to_value(members) else { unreachable!("an answer is a struct") };
        let records = members.values().filter_map(Json::as_array).map(Vec::len).sum();
        Self::list(records, move |out| members.iter().for_each(|(key, value)| out.key(key).tree(value)))
    }

    pub(super) fn not_modified() -> Self {
        Self { status: StatusCode::NOT_MODIFIED, ..Self::new(|_| {}) }
    }

    pub(super) fn failed(problem: Problem, members: fn(&mut Writer<'_>)) -> Self {
        Self { status: status_of(problem.error), problem: Some(problem), ..Self::new(members) }
    }

    pub(super) fn is_long(&self) -> bool {
        self.records > SHORT_RECORDS_MAX
    }

    /// `place` is kept until the text is written.
    pub(super) fn into_response(
        self,
        mut document: Document,
        kind: MediaType,
        runtime: &Handle,
        place: Option<Share>,
    ) -> Response {
        if self.status == StatusCode::NOT_MODIFIED {
            return self.status.into_response();
        }
        let is_long = self.is_long();
        document.errors.extend(self.problem);
        let body = if !is_long {
            let mut text = Vec::new();
            document.write(&mut text, self.members).expect("memory takes all bytes");
            Body::from(text)
        } else {
            streamed(document, self.members, runtime, place)
        };
        let mut response = (self.status, [(header::CONTENT_TYPE, kind.0)], body).into_response();
        if self.status == StatusCode::TOO_MANY_REQUESTS {
            response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
        }
        response
    }
}

/// An answer without a document.
pub(super) fn plain(status: StatusCode, text: impl Into<String>) -> Response {
    let headers = [(header::CONTENT_TYPE, "text/plain"), (header::X_CONTENT_TYPE_OPTIONS, "nosniff")];
    (status, headers, text.into()).into_response()
}

/// Whether the status of this error says that nothing was done.
pub(super) fn invites_repeat(error: SlurmError) -> bool {
    matches!(status_of(error), StatusCode::TOO_MANY_REQUESTS | StatusCode::BAD_GATEWAY)
}

fn status_of(error: SlurmError) -> StatusCode {
    match error {
        errno::ESLURM_INVALID_JOB_ID => StatusCode::NOT_FOUND,
        errno::SLURM_PROTOCOL_AUTHENTICATION_ERROR => StatusCode::NETWORK_AUTHENTICATION_REQUIRED,
        errno::SLURMCTLD_COMMUNICATIONS_CONNECTION_ERROR => StatusCode::BAD_GATEWAY,
        errno::SLURMCTLD_COMMUNICATIONS_RECEIVE_ERROR => StatusCode::GATEWAY_TIMEOUT,
        errno::SLURMCTLD_COMMUNICATIONS_BACKOFF | SlurmError { code: EAGAIN } => StatusCode::TOO_MANY_REQUESTS,
        _ => StatusCode::UNPROCESSABLE_ENTITY,
    }
}

/// The thread is started from `runtime`, whose priority it inherits.
fn streamed(document: Document, members: Members, runtime: &Handle, place: Option<Share>) -> Body {
    let (sender, receiver) = mpsc::channel(PIECES_WAITING_MAX);
    let mut pieces = Pieces { sender, runtime: Handle::current() };
    let write = move || {
        // The client has left, or gets a document without an end.
        let _ = document.write(&mut pieces, members);
        drop(place);
    };
    runtime.spawn(async { tokio::task::spawn_blocking(write).await });
    Body::from_stream(ReceiverStream::new(receiver))
}

/// Hands the pieces of a text to a response.
struct Pieces {
    sender: mpsc::Sender<io::Result<Bytes>>,
    runtime: Handle,
}

impl Write for Pieces {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        let sent = self.runtime.block_on(self.sender.send_timeout(Ok(Bytes::copy_from_slice(piece)), READ_MAX));
        sent.map(|()| piece.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl MediaType {
    pub(super) const JSON: Self = Self("application/json");

    /// Parameters such as `charset` are ignored.
    pub(super) fn named(text: &str) -> Option<Self> {
        let name = text.split(';').next().unwrap_or_default().trim();
        let known = ["application/json", "application/yaml", "application/x-yaml", "text/yaml"];
        known.into_iter().find(|known| known.eq_ignore_ascii_case(name)).map(Self)
    }

    /// The one that `Accept` prefers. `None`: it names only others.
    pub(super) fn accepted(headers: &HeaderMap) -> Option<Self> {
        let accept = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or("*/*");
        let weighted = |item: &str| {
            let mut parts = item.split(';').map(str::trim);
            let name = parts.next()?;
            let kind = if matches!(name, "" | "*/*" | "application/*") { Self::JSON } else { Self::named(name)? };
            let weight: f32 = parts.find_map(|part| part.strip_prefix("q=")?.parse().ok()).unwrap_or(1.0);
            (weight > 0.0).then_some((kind, weight))
        };
        accept.rsplit(',').filter_map(weighted).max_by(|a, b| a.1.total_cmp(&b.1)).map(|(kind, _)| kind)
    }

    pub(super) fn is_yaml(self) -> bool {
        self != Self::JSON
    }

    pub(super) fn notation(self) -> Notation {
        if self.is_yaml() { Notation::Yaml } else { Notation::Compact }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_type_with_the_highest_weight_is_chosen() {
        let chosen = |accept| {
            MediaType::accepted(&HeaderMap::from_iter([(header::ACCEPT, HeaderValue::from_static(accept))]))
                .map(|it| it.0)
        };
        assert_eq!(chosen("text/html,application/json;q=0.5"), Some("application/json"));
        assert_eq!(chosen("application/x-yaml, */*"), Some("application/x-yaml"));
        assert_eq!(chosen("application/yaml;q=0.1, */*;q=0.2"), Some("application/json"));
        assert_eq!([chosen("text/html"), chosen("application/json;q=0")], [None, None]);
    }
}
