//! One user, or an unauthenticated client, uses as much as possible. The others are still served.

use std::time::Duration;

use muster_channel::{MESSAGE_BYTES_MAX, Platform, dial, seal};
use muster_controller::Controller;
use muster_proto::durable::JobTarget;
use muster_proto::wire::{Claim, ListJobs, Request, request};
use prost::Message;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::transport::Channel;

use crate::overload::figure;
use crate::stage::{ALICE, BOB, client, credentials, jobs, one, refused, soon, submit};

/// Requests a listing as `uid`, and reads only its head while the result exists.
async fn unread(controller: &Controller, uid: u32) -> (Channel, http::Response<Body>) {
    let platform = Platform::real();
    let id = platform.random.id().to_vec();
    let asked = ListJobs { max_rows: 1_000_000, ..ListJobs::default() };
    let request =
        Request { request_id: id.clone().into(), body: Some(request::Body::ListJobs(asked)), ..Request::default() };
    let claim = Claim {
        cluster: "test".into(),
        request_id: id.into(),
        audience: "controller:a".into(),
        sender: "client".into(),
        ..Claim::default()
    };
    let signed = seal(&credentials(uid), request.encode_to_vec(), claim).await.unwrap();
    let signed = muster_proto::wire::Signed { age_ms: Some(0), ..signed }.encode_to_vec();
    let head = [&[0][..], &u32::try_from(signed.len()).unwrap().to_be_bytes()].concat();
    let request = http::Request::post("http://muster/muster.wire.Controller/Call")
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(Body::new(axum::body::Body::from([head, signed].concat())))
        .unwrap();
    let mut channel = dial(&platform, controller.client_address(), Duration::from_secs(5));
    soon(std::future::poll_fn(|cx| channel.poll_ready(cx))).await.unwrap();
    let response = soon(channel.call(request)).await.unwrap();
    (channel, response)
}

#[tokio::test]
async fn an_answer_that_nobody_reads_is_counted_until_it_is_gone() {
    let controller = one().await;
    let alice = client(ALICE, &controller);
    for number in 0..200 {
        submit(&alice, &format!("{number:01000}")).await;
    }
    let slow = unread(&controller, ALICE).await;
    assert!(figure(&controller, "muster_answer_bytes").await > 200_000.0);
    assert_eq!(jobs(&client(BOB, &controller)).await.len(), 200);
    drop(slow);
    soon(async { while figure(&controller, "muster_answer_bytes").await > 0.0 {} }).await;
    controller.stop().await;
}

#[tokio::test]
async fn a_question_that_names_too_much_is_refused_before_any_work() {
    let controller = one().await;
    let targets = vec![JobTarget { job_id: 1, ..JobTarget::default() }; 500_000];
    let asked = request::Body::ListJobs(ListJobs { targets, ..ListJobs::default() });
    assert!(asked.encoded_len() < MESSAGE_BYTES_MAX);
    let (_, why) = refused(&client(ALICE, &controller), asked).await;
    assert_eq!(why, "a request names 500000 jobs, and 10000 is the limit: ask in parts");
    controller.stop().await;
}

#[tokio::test]
async fn a_page_for_monitoring_ends_its_connection() {
    let controller = one().await;
    let mut stream = TcpStream::connect(controller.client_address()).await.unwrap();
    stream.write_all(b"GET /healthz HTTP/1.1\r\nHost: test\r\n\r\n").await.unwrap();
    let mut answer = String::new();
    soon(stream.read_to_string(&mut answer)).await.unwrap();
    assert!(answer.ends_with("ok\n"), "{answer}");
    controller.stop().await;
}
