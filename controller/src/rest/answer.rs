//! The result of an operation, and its status.

use std::io::{self, Write};

use axum::body::Body;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use muster_dialect::errno::{self, SlurmError};
use muster_fields::Problem;
use muster_fields::json::{Document, Selection, Writer};
use serde::Serialize;
use serde_json::Value as Json;

use crate::request::EAGAIN;

/// An answer with more records is written by a thread with a low priority.
pub(super) const SHORT_RECORDS_MAX: usize = 16;

type Members = Box<dyn FnOnce(&mut Writer<'_>) + Send>;

/// The result of an operation.
pub(super) struct Answer {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) content: Content,
}

pub(super) enum Content {
    Text(Text),
    /// A body that is no document.
    Other(Body),
}

/// A document that is not written yet.
pub(super) struct Text {
    pub(super) is_long: bool,
    has_meta: bool,
    problem: Option<Problem>,
    members: Members,
}

impl Answer {
    pub(super) fn new(members: impl FnOnce(&mut Writer<'_>) + Send + 'static) -> Self {
        Self::list(0, members)
    }

    pub(super) fn list(records: usize, members: impl FnOnce(&mut Writer<'_>) + Send + 'static) -> Self {
        let text =
            Text { is_long: records > SHORT_RECORDS_MAX, has_meta: true, problem: None, members: Box::new(members) };
        Self::with(StatusCode::OK, Content::Text(text))
    }

    /// A long document without `meta`, `errors` and `warnings`.
    pub(super) fn bare(members: impl FnOnce(&mut Writer<'_>) + Send + 'static) -> Self {
        Self::with(
            StatusCode::OK,
            Content::Text(Text { is_long: true, has_meta: false, problem: None, members: Box::new(members) }),
        )
    }

    pub(super) fn stream(content_type: &str, body: Body) -> Self {
        Self::with(StatusCode::OK, Content::Other(body)).header(header::CONTENT_TYPE, content_type)
    }

    /// The members of a struct, for the operations below `/muster`.
    pub(super) fn own(members: &impl Serialize) -> Self {
        let Ok(Json::Object(members)) = serde_json::to_value(members) else { unreachable!("an answer is a struct") };
        let records = members.values().filter_map(Json::as_array).map(Vec::len).sum();
        Self::list(records, move |out| members.iter().for_each(|(key, value)| out.key(key).tree(value)))
    }

    pub(super) fn not_modified() -> Self {
        Self::with(StatusCode::NOT_MODIFIED, Content::Other(Body::empty()))
    }

    pub(super) fn failed(problem: Problem, members: fn(&mut Writer<'_>)) -> Self {
        let status = status_of(problem.error);
        Self::with(
            status,
            Content::Text(Text { is_long: false, has_meta: true, problem: Some(problem), members: Box::new(members) }),
        )
    }

    pub(super) fn header(mut self, name: HeaderName, value: &str) -> Self {
        self.headers.extend(HeaderValue::from_str(value).map(|value| (name, value)));
        self
    }

    fn with(status: StatusCode, content: Content) -> Self {
        Self { status, headers: HeaderMap::new(), content }
    }
}

impl Text {
    pub(super) fn write(
        self,
        out: &mut dyn Write,
        mut document: Document,
        selection: Option<&Selection>,
    ) -> io::Result<()> {
        let selection = selection.filter(|_| self.problem.is_none());
        document.errors.extend(self.problem);
        if self.has_meta {
            document.write_selected(out, selection, self.members)
        } else {
            document.write_bare(out, self.members)
        }
    }
}

/// An answer without a document.
pub(super) fn plain(status: StatusCode, text: impl Into<String>) -> Response {
    (status, [(header::CONTENT_TYPE, "text/plain")], text.into()).into_response()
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
