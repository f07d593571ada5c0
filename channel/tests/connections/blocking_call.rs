//! A command's blocking call, without a runtime, to a real server.

use std::collections::VecDeque;
use std::io::Write;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::{Client, ClientOptions, NoAuth, Platform, serve};
use muster_proto::wire::{ConfigText, Done, NotLeader, Ping, Submit, reply, request};
use tokio::runtime::Runtime;
use tonic::Status;

use crate::service;

type Answer = Result<reply::Body, Status>;

/// Takes the next answer. The last one is repeated.
fn next(answers: &Mutex<VecDeque<Answer>>) -> Answer {
    let mut answers = answers.lock().expect("no holder of this lock panics");
    if answers.len() > 1 { answers.pop_front().expect("it has two") } else { answers[0].clone() }
}

/// Servers that run until this is dropped.
struct Servers {
    runtime: Runtime,
    addresses: Vec<String>,
}

impl Servers {
    fn new() -> Self {
        Self { runtime: Runtime::new().expect("a runtime"), addresses: Vec::new() }
    }

    fn open(&mut self, answer: Answer) -> String {
        self.open_in_turn(|_| vec![answer])
    }

    fn open_in_turn(&mut self, answers: impl FnOnce(&str) -> Vec<Answer>) -> String {
        let listener = self.runtime.block_on(Platform::real().net.listen("127.0.0.1:0")).expect("a port");
        let address = listener.address().expect("it has one");
        let answers = Mutex::new(VecDeque::from(answers(&address)));
        let routes = service::routes(move |request| {
            assert_eq!((request.program.as_str(), request.request_id.len()), ("test", 16));
            Box::pin(std::future::ready(next(&answers)))
        });
        self.runtime.spawn(serve(listener, routes, std::future::pending()));
        self.addresses.push(address.clone());
        address
    }

    fn client(&self, controllers: Vec<String>) -> Client {
        let options = ClientOptions {
            cluster: "c".into(),
            controllers,
            host: "here".into(),
            program: "test".into(),
            one_try: Duration::from_secs(20),
            give_up: Duration::from_secs(20),
        };
        Client::new(Platform::real(), Arc::new(NoAuth::new(0, 0)), options)
    }
}

/// The address of a closed port.
fn closed() -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.local_addr().expect("it has one").to_string()
}

fn done() -> reply::Body {
    reply::Body::Done(Done { count: 7, ..Done::default() })
}

fn not_leader(address: &str) -> reply::Body {
    reply::Body::NotLeader(NotLeader { leader_address: address.to_owned(), ..NotLeader::default() })
}

#[test]
fn an_absent_controller_is_skipped_and_a_follower_names_the_leader() {
    let mut servers = Servers::new();
    let leader = servers.open(Ok(done()));
    let follower = servers.open(Ok(not_leader(&leader)));
    let client = servers.client(vec![closed(), follower]);
    let mut question = client.question(request::Body::Ping(Ping {}));
    assert_eq!(client.ask_at_once(&mut question).expect("no refusal"), Some(done()));
}

#[test]
fn an_answer_of_many_frames_is_complete() {
    let mut servers = Servers::new();
    let text = ConfigText { ..ConfigText::default() };
    let server = servers.open(Ok(reply::Body::Config(text.clone())));
    let client = servers.client(vec![server]);
    let mut question = client.question(request::Body::Ping(Ping {}));
    assert_eq!(client.ask_at_once(&mut question).expect("no refusal"), Some(reply::Body::Config(text)));
}

#[test]
fn a_request_without_an_answer_is_repeated_through_the_usual_stack() {
    let mut servers = Servers::new();
    let server = servers.open(Err(Status::invalid_argument("garbage")));
    let client = servers.client(vec![server]);
    let mut question = client.question(request::Body::Ping(Ping {}));
    assert_eq!(client.ask_at_once(&mut question).expect("no refusal"), None);
    assert!(question.may_be_done(), "it was sent");
    let error = servers.runtime.block_on(client.ask(question)).expect_err("the server refuses");
    assert_eq!(error.to_string(), "garbage");
}

#[test]
fn followers_that_name_each_other_are_not_followed_endlessly() {
    let mut servers = Servers::new();
    let other = closed();
    let server = servers.open(Ok(not_leader(&other)));
    let client = servers.client(vec![server.clone(), server]);
    let mut question = client.question(request::Body::Ping(Ping {}));
    assert_eq!(client.ask_at_once(&mut question).expect("no refusal"), None);
    assert!(!question.may_be_done(), "nobody took it");
}

#[test]
fn a_controller_that_was_elected_while_it_was_asked_is_asked_again() {
    let mut servers = Servers::new();
    let elected = servers.open_in_turn(|own| vec![Ok(not_leader(own)), Ok(done())]);
    // Trying the controllers in turn would not be enough: the others do not run.
    let client = servers.client(vec![elected, closed(), closed()]);
    let answer = servers.runtime.block_on(client.call(request::Body::Ping(Ping {})));
    assert_eq!(answer.expect("answered"), done());
}

#[test]
fn a_large_request_uses_the_usual_stack() {
    let mut servers = Servers::new();
    let server = servers.open(Ok(done()));
    let client = servers.client(vec![server]);
    let submit = Submit { script: vec![b'x'; 100_000].into(), ..Default::default() };
    let mut question = client.question(request::Body::Submit(submit));
    assert_eq!(client.ask_at_once(&mut question).expect("no refusal"), None);
    let answer = servers.runtime.block_on(client.ask(question));
    assert_eq!(answer.expect("answered"), done());
}

/// Opens streams on one connection, each with the header of a message of 4 MiB and nothing else.
fn half_sent(address: &str, streams: u32) -> std::net::TcpStream {
    let mut out = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0".to_vec();
    let headers =
        b"\x83\x86\x01\x06muster\x04\x1c/muster.wire.Controller/Call\x00\x02te\x08trailers\x0f\x10\x10application/grpc";
    for stream in (0..streams).map(|nth| 2 * nth + 1) {
        for (kind, flags, payload) in [(1u8, 4u8, &headers[..]), (0, 0, b"\0\0\x40\0\0")] {
            out.extend_from_slice(&(payload.len() as u32).to_be_bytes()[1..]);
            out.extend_from_slice(&[kind, flags]);
            out.extend_from_slice(&stream.to_be_bytes());
            out.extend_from_slice(payload);
        }
    }
    let mut connection = std::net::TcpStream::connect(address).expect("the server is open");
    connection.write_all(&out).expect("it takes them");
    connection
}

#[test]
fn a_server_full_of_partial_messages_accepts_small_ones_and_has_large_ones_retried() {
    let mut servers = Servers::new();
    let server = servers.open(Ok(done()));
    // An unproven connection may have four requests under way.
    let hostile: Vec<_> = (0..12).map(|_| half_sent(&server, 4)).collect();
    let client = servers.client(vec![server.clone()]);
    let ask = |script: usize| {
        let submit = Submit { script: vec![b'x'; script].into(), ..Default::default() };
        servers.runtime.block_on(client.call_one(&server, request::Body::Submit(submit)))
    };
    // Once the server has read all headers.
    while ask(3_000_000).is_ok() {}
    assert_eq!(ask(10_000).expect("small ones come in"), done());
    let large = Submit { script: vec![b'x'; 3_000_000].into(), ..Default::default() };
    std::thread::scope(|scope| {
        let waits = scope.spawn(|| servers.runtime.block_on(client.call(request::Body::Submit(large))));
        drop(hostile);
        assert_eq!(waits.join().expect("no panic").expect("there is room again"), done());
    });
}
