//! The handshake of a short command.

use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{CallError, Client, ClientOptions, NoAuth};
use muster_proto::wire::{Ping, reply, request};
use rustls::NamedGroup;
use rustls::server::Acceptor;
use tokio::runtime::Runtime;

use super::authority::{Authority, load};
use super::server::{open, platform};
use super::{C1, LONG, replica, site};

const ANN: &str = "muster://c/client/ann";
const MINUTE: Duration = Duration::from_secs(60);
const OWN_CERTIFICATE: &str = "muster_client_cert_file=%n_cert.pem muster_client_cert_key_file=%n_cert_key.pem";

/// A new command of ann. With a `give_up` of zero it makes one try.
fn ping(
    dir: &Path,
    words: &str,
    address: &str,
    give_up: Duration,
) -> impl Future<Output = Result<reply::Body, CallError>> + use<> {
    let options = ClientOptions {
        cluster: "c".into(),
        controllers: vec![address.to_owned()],
        host: "here".into(),
        program: "test".into(),
        one_try: Duration::from_secs(20),
        give_up,
    };
    let client = Client::new(platform(Some(load(dir, ANN, words).unwrap())), Arc::new(NoAuth::new(0, 0)), options);
    async move { client.call(request::Body::Ping(Ping {})).await }
}

#[test]
fn a_command_uses_tls_with_and_without_a_certificate() {
    let (authority, runtime) = (Authority::new(), Runtime::new().unwrap());
    let dir = site(&authority);
    authority.issue(dir.path(), "ann", ANN, LONG);
    for (rule, words, user) in [("", "", "ok"), ("muster_clients=mutual", OWN_CERTIFICATE, "ann")] {
        let address = runtime.block_on(open(Some(load(dir.path(), C1, rule).unwrap())));
        let answer = runtime.block_on(ping(dir.path(), words, &address, MINUTE)).unwrap();
        let reply::Body::Pong(pong) = answer else { panic!("{answer:?}") };
        assert_eq!(pong.version.lines().nth(2), Some(user));
    }
}

#[test]
fn no_request_is_sent_if_either_side_refuses_a_certificate() {
    let (own, foreign, runtime) = (Authority::new(), Authority::new(), Runtime::new().unwrap());
    let (dir, other) = (site(&own), site(&foreign));
    foreign.issue(other.path(), "ann", ANN, LONG);
    let address = runtime.block_on(open(Some(replica(dir.path()))));
    let answer = runtime.block_on(ping(other.path(), "", &address, Duration::ZERO));
    assert!(matches!(answer, Err(CallError::Unreachable)), "the controller is not of our cluster");

    let both = [&dir, &other].map(|dir| std::fs::read_to_string(dir.path().join("ca_cert.pem")).unwrap());
    std::fs::write(other.path().join("ca_cert.pem"), both.concat()).unwrap();
    let answer = runtime.block_on(ping(other.path(), OWN_CERTIFICATE, &address, Duration::ZERO));
    assert!(matches!(answer, Err(CallError::Unreachable)), "the controller does not know our authority");
}

#[test]
fn a_command_offers_only_the_fast_curve() {
    let dir = site(&Authority::new());
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let runtime = Runtime::new().unwrap();
    runtime.spawn(ping(dir.path(), "", &silent.local_addr().unwrap().to_string(), MINUTE));
    let (mut socket, _) = silent.accept().unwrap();
    let mut acceptor = Acceptor::default();
    acceptor.read_tls(&mut socket).unwrap();
    let accepted = acceptor.accept().map_err(|(why, _)| why).unwrap().unwrap();
    assert_eq!(accepted.client_hello().named_groups(), Some(&[NamedGroup::X25519][..]));
}
