//! An API server for tests, which answer each request themselves.

use std::time::Duration;

use http::{Request, Response};
use kube::Client;
use kube::client::Body;
use serde_json::{Value as Json, json};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

/// The longest wait for a request, in virtual time.
const WAIT_MAX: Duration = Duration::from_secs(3600);

pub struct FakeApi(mpsc::UnboundedReceiver<Call>);

pub struct Call {
    /// The method and the URI.
    line: String,
    pub body: Json,
    reply: oneshot::Sender<Response<Body>>,
}

impl FakeApi {
    pub fn start() -> (Client, Self) {
        let (calls, received) = mpsc::unbounded_channel();
        let send = move |request: Request<Body>| {
            let calls = calls.clone();
            async move {
                let line = format!("{} {}", request.method(), request.uri());
                let bytes = request.into_body().collect_bytes().await.expect("the body is in memory");
                let body = serde_json::from_slice(&bytes).unwrap_or_default();
                let (reply, response) = oneshot::channel();
                calls.send(Call { line, body, reply }).expect("the test expects a further request");
                response.await
            }
        };
        (Client::new(tower::service_fn(send), ""), Self(received))
    }

    /// Returns the next request, whose method and URI must contain `part`.
    pub async fn expect(&mut self, part: &str) -> Call {
        let call = timeout(WAIT_MAX, self.0.recv()).await.ok().flatten().expect(part);
        assert!(call.line.contains(part), "expected {part}, got {}", call.line);
        call
    }
}

impl Call {
    pub fn answer(self, body: impl ToString) {
        self.respond(200, body.to_string());
    }

    pub fn refuse(self, code: u16) {
        self.respond(code, json!({ "kind": "Status", "status": "Failure", "code": code }).to_string() + "\n");
    }

    fn respond(self, code: u16, body: String) {
        let response = Response::builder().status(code).body(body.into_bytes().into()).expect("the code is valid");
        assert!(self.reply.send(response).is_ok(), "the client has dropped the request {}", self.line);
    }
}
