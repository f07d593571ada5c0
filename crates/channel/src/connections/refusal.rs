//! Answers to requests that a server refused before it had read all of them. The client may repeat such a request.

use tonic::{Code, Status};

pub(crate) const TOO_MANY_REQUESTS: &str = "too many requests are under way: try again";
pub(crate) const TOO_MANY_PARTIAL: &str = "too many messages are half sent: try again";
pub(crate) const STALLED: &str = "a message stood still while many are half sent: try again";

/// Whether the request was refused for one of these reasons.
pub(crate) fn is_refused(status: &Status) -> bool {
    let known = [TOO_MANY_REQUESTS, TOO_MANY_PARTIAL, STALLED];
    status.code() == Code::Unavailable && known.contains(&status.message())
}
