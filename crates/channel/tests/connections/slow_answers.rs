//! A controller that needs longer than one try.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use muster_channel::{CallError, Client, ClientOptions, NoAuth, Platform, serve};
use muster_proto::wire::{Done, Ping, reply, request};
use tokio::sync::watch;

use crate::service;

#[tokio::test]
async fn a_client_waits_for_one_try_while_it_knows_that_the_controller_serves() {
    let (may_answer, requests) = (watch::Sender::new(false), Arc::new(AtomicUsize::new(0)));
    let listener = Platform::real().net.listen("127.0.0.1:0").await.expect("a port");
    let address = listener.address().expect("it has one");
    let (gate, counted) = (may_answer.clone(), requests.clone());
    let routes = service::routes(move |_| {
        counted.fetch_add(1, Ordering::SeqCst);
        let mut gate = gate.subscribe();
        Box::pin(async move {
            gate.wait_for(|is_open| *is_open).await.expect("the sender lives");
            Ok(reply::Body::Done(Done::default()))
        })
    });
    tokio::spawn(serve(listener, routes, std::future::pending()));
    let options = ClientOptions {
        cluster: "c".into(),
        controllers: vec![address.clone()],
        host: "here".into(),
        program: "test".into(),
        one_try: Duration::from_millis(10),
        give_up: Duration::ZERO,
    };
    let client = Client::new(Platform::real(), Arc::new(NoAuth::new(0, 0)), options);
    let ping = || request::Body::Ping(Ping {});
    assert!(matches!(client.clone().waiting_while(|_, _| false).call(ping()).await, Err(CallError::Unknown(_))));

    let patient = client.waiting_while(move |asked, waited| {
        may_answer.send_replace(waited > Duration::from_millis(30));
        asked == address
    });
    assert_eq!(patient.call(ping()).await.expect("an answer"), reply::Body::Done(Done::default()));
    assert!(requests.load(Ordering::SeqCst) <= 2, "neither request was repeated");
}
