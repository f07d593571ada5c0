//! A command's call to real servers.

use std::collections::VecDeque;
use std::io::Write;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::{CallError, Client, ClientOptions, NoAuth, Platform, serve};
use muster_dialect::errno::SLURM_UNEXPECTED_MSG_ERROR;
use muster_proto::wire::{Done, Failure, ForEachJob, NotLeader, Ping, Submit, reply, request};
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

    fn ping(&self, controllers: Vec<String>) -> Result<reply::Body, CallError> {
        self.runtime.block_on(self.client(controllers).call(request::Body::Ping(Ping {})))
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
    assert_eq!(servers.ping(vec![closed(), follower]).expect("answered"), done());
}

#[test]
fn a_request_that_the_server_cannot_read_is_not_repeated() {
    let mut servers = Servers::new();
    let server = servers.open_in_turn(|_| vec![Err(Status::invalid_argument("garbage")), Ok(done())]);
    assert_eq!(servers.ping(vec![server]).expect_err("the server refuses").to_string(), "garbage");
}

#[test]
fn a_controller_that_does_not_know_a_request_refuses_it_only_if_no_other_may_have_carried_it_out() {
    let mut servers = Servers::new();
    let unknown = reply::Body::Failure(Failure { error: SLURM_UNEXPECTED_MSG_ERROR.code, ..Failure::default() });
    let old = servers.open(Ok(unknown));
    let mut new = || servers.open_in_turn(|_| vec![Err(Status::internal("the answer is lost")), Ok(done())]);
    let (first, second) = (new(), new());
    let change = |controllers| {
        let body = request::Body::ForEachJob(ForEachJob::default());
        servers.runtime.block_on(servers.client(controllers).call(body))
    };
    assert!(matches!(change(vec![old.clone()]), Err(CallError::Refused(_))));
    assert_eq!(change(vec![first, old.clone()]).expect("answered"), done());
    assert!(matches!(servers.ping(vec![second, old]), Err(CallError::Refused(_))), "any other request is just bad");
}

#[test]
fn a_controller_that_was_elected_while_it_was_asked_is_asked_again() {
    let mut servers = Servers::new();
    let elected = servers.open_in_turn(|own| vec![Ok(not_leader(own)), Ok(done())]);
    // Trying the controllers in turn would not be enough: the others do not run.
    assert_eq!(servers.ping(vec![elected, closed(), closed()]).expect("answered"), done());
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
