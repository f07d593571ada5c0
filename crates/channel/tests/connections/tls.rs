//! Which peers TLS accepts, and what the others learn.

// A panic in a helper function should fail the test.

mod authority;
mod commands;
mod patience;
mod server;

use std::path::Path;
use std::sync::Arc;

use authority::{Authority, load};
use muster_channel::tls::{ExpectedPeer, Tls};
use server::{ask, open};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const C1: &str = "muster://c/replica/c1";
const N1: &str = "muster://c/node/n1";
const LONG: i32 = 2049;
const CLEAR: &str = "TLS is required, and this connection does not use it: does TLSType differ between slurm.conf files? \
                     A host gets certificates with \"muster join\"";

/// A directory with files of controller c1, node n1 and user ann.
fn site(authority: &Authority) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    authority.publish(dir.path());
    authority.issue(dir.path(), "ctld", C1, LONG);
    authority.issue(dir.path(), "slurmd", N1, LONG);
    dir
}

fn replica(dir: &Path) -> Arc<Tls> {
    load(dir, C1, "").unwrap()
}

fn node(dir: &Path) -> Arc<Tls> {
    load(dir, N1, "").unwrap()
}

#[tokio::test]
async fn a_node_with_its_certificate_is_that_node_and_no_other_and_no_replica() {
    let dir = site(&Authority::new());
    let address = open(Some(replica(dir.path()))).await;
    let answers = ask(Some(node(dir.path())), &ExpectedPeer::replica("c1"), &address).await.unwrap();
    assert_eq!(answers, ["ok", "the certificate is of muster://c/node/n1, not of replica", "ok"]);
    let authority = Authority::new();
    let dir = site(&authority);
    authority.issue(dir.path(), "slurmd", "muster://c/node/n2", LONG);
    let address = open(Some(replica(dir.path()))).await;
    let n2 = load(dir.path(), "muster://c/node/n2", "").unwrap();
    let answers = ask(Some(n2), &ExpectedPeer::any_replica(), &address).await.unwrap();
    assert_eq!(answers[0], "the certificate is of muster://c/node/n2, not of node n1");
}

#[tokio::test]
async fn a_connection_to_the_wrong_server_is_refused() {
    let dir = site(&Authority::new());
    let address = open(Some(replica(dir.path()))).await;
    let why = ask(Some(node(dir.path())), &ExpectedPeer::replica("c2"), &address).await.unwrap_err();
    assert_eq!(
        why,
        "TLS failed: the server's certificate is of muster://c/replica/c1, and this connection is for replica c2"
    );
    let why = ask(Some(node(dir.path())), &ExpectedPeer::node("c1"), &address).await.unwrap_err();
    assert!(why.contains("this connection is for node c1"), "{why}");
}

#[tokio::test]
async fn a_server_of_another_authority_is_refused() {
    let (ours, theirs) = (site(&Authority::new()), site(&Authority::new()));
    let address = open(Some(replica(ours.path()))).await;
    let why = ask(Some(node(theirs.path())), &ExpectedPeer::any_replica(), &address).await.unwrap_err();
    assert_eq!(why, "TLS failed: invalid peer certificate: UnknownIssuer");
}

#[tokio::test]
async fn a_client_learns_at_connect_that_the_server_refuses_its_certificate() {
    let (ours, theirs) = (Authority::new(), Authority::new());
    let (dir, foreign) = (site(&ours), site(&theirs));
    let address = open(Some(replica(dir.path()))).await;
    // The client trusts both authorities, the server only its own.
    let both = std::fs::read_to_string(dir.path().join("ca_cert.pem")).unwrap()
        + &std::fs::read_to_string(foreign.path().join("ca_cert.pem")).unwrap();
    std::fs::write(foreign.path().join("ca_cert.pem"), both).unwrap();
    let why = ask(Some(node(foreign.path())), &ExpectedPeer::any_replica(), &address).await.unwrap_err();
    assert_eq!(why, "TLS failed: the peer refuses this certificate (UnknownCA); its log says why");
}

#[tokio::test]
async fn a_cluster_of_the_same_authority_is_another_cluster() {
    let authority = Authority::new();
    let dir = site(&authority);
    let address = open(Some(replica(dir.path()))).await;
    authority.issue(dir.path(), "slurmd", "muster://other/node/n1", LONG);
    let other = load(dir.path(), "muster://other/node/n1", "").unwrap();
    let why = ask(Some(other), &ExpectedPeer::any_replica(), &address).await.unwrap_err();
    assert_eq!(why, "TLS failed: the certificate is of muster://c/replica/c1, and this cluster is other");
}

#[tokio::test]
async fn expired_certificates_are_refused_in_both_directions() {
    let authority = Authority::new();
    let dir = site(&authority);
    let address = open(Some(replica(dir.path()))).await;
    authority.issue(dir.path(), "slurmd", N1, 2021);
    let ended = node(dir.path());
    assert!(ended.warnings(1_795_317_300)[0].contains("has expired, and peers refuse it"));
    assert!(ended.own_problem().is_some_and(|why| why.contains("has expired")), "its daemon cannot serve");
    assert_eq!(replica(dir.path()).own_problem(), None);
    let why = ask(Some(ended), &ExpectedPeer::any_replica(), &address).await.unwrap_err();
    assert_eq!(why, "TLS failed: the peer refuses this certificate (CertificateExpired); its log says why");
    authority.issue(dir.path(), "slurmd", N1, LONG);
    authority.issue(dir.path(), "ctld", C1, 2021);
    let why = ask(Some(node(dir.path())), &ExpectedPeer::any_replica(), &address).await.unwrap_err();
    assert!(why.contains("certificate expired"), "{why}");
}

#[tokio::test]
async fn a_renewed_certificate_is_used_without_a_restart_once_its_key_fits() {
    let authority = Authority::new();
    let dir = site(&authority);
    authority.issue(dir.path(), "ctld", C1, 2021);
    let (server, client) = (replica(dir.path()), node(dir.path()));
    let address = open(Some(server)).await;
    assert!(ask(Some(client.clone()), &ExpectedPeer::any_replica(), &address).await.is_err());
    authority.issue(dir.path(), "ctld", C1, LONG);
    assert!(ask(Some(client.clone()), &ExpectedPeer::any_replica(), &address).await.is_ok());
    // The key does not fit the certificate, so the older ones stay in use.
    std::fs::copy(dir.path().join("slurmd_cert_key.pem"), dir.path().join("ctld_cert_key.pem")).unwrap();
    assert!(ask(Some(client), &ExpectedPeer::any_replica(), &address).await.is_ok());
}

#[tokio::test]
async fn a_peer_without_a_certificate_may_do_what_the_site_allows_clients() {
    let dir = site(&Authority::new());
    for (words, third) in [
        ("muster_clients=plain", "ok"),
        ("", "ok"),
        ("muster_clients=mutual", "a certificate is required, and this connection has none"),
    ] {
        let address = open(Some(load(dir.path(), C1, words).unwrap())).await;
        let ann = load(dir.path(), "muster://c/client/ann", "").unwrap();
        let answers = ask(Some(ann), &ExpectedPeer::any_replica(), &address).await.unwrap();
        assert_eq!(answers[0], "a certificate is required, and this connection has none");
        assert_eq!(answers[2], third, "{words}");
    }
}

#[tokio::test]
async fn a_client_with_a_certificate_is_that_user() {
    let authority = Authority::new();
    let dir = site(&authority);
    authority.issue(dir.path(), "ann", "muster://c/client/ann", LONG);
    let words = "muster_client_cert_file=%n_cert.pem muster_client_cert_key_file=%n_cert_key.pem";
    let address = open(Some(load(dir.path(), C1, "muster_clients=mutual").unwrap())).await;
    let ann = load(dir.path(), "muster://c/client/ann", words).unwrap();
    let answers = ask(Some(ann), &ExpectedPeer::any_replica(), &address).await.unwrap();
    assert_eq!((answers[0].contains("client/ann"), answers[2].as_str()), (true, "ann"));
}

#[tokio::test]
async fn a_difference_in_the_use_of_tls_is_reported() {
    let dir = site(&Authority::new());
    let strict = open(Some(replica(dir.path()))).await;
    let answers = ask(None, &ExpectedPeer::any_replica(), &strict).await.unwrap();
    assert_eq!(answers, [CLEAR, CLEAR, CLEAR]);
    let plain = open(None).await;
    let why = ask(Some(node(dir.path())), &ExpectedPeer::any_replica(), &plain).await.unwrap_err();
    assert_eq!(why, "TLS failed: the peer does not speak TLS (does TLSType differ between slurm.conf files?)");
}

#[tokio::test]
async fn both_are_accepted_during_the_migration_to_tls() {
    let dir = site(&Authority::new());
    let accepts = load(dir.path(), C1, "muster_migrate=accept").unwrap();
    let address = open(Some(accepts.clone())).await;
    assert_eq!(ask(None, &ExpectedPeer::any_replica(), &address).await.unwrap(), ["ok", "ok", "ok"]);
    assert_eq!(ask(Some(accepts), &ExpectedPeer::any_replica(), &address).await.unwrap(), ["ok", "ok", "ok"]);
    let dials = load(dir.path(), N1, "muster_migrate=dial").unwrap();
    let answers = ask(Some(dials), &ExpectedPeer::any_replica(), &address).await.unwrap();
    assert!(answers[1].contains("not of replica"), "{answers:?}");
}

#[tokio::test]
async fn garbage_and_silence_do_not_affect_other_connections() {
    let dir = site(&Authority::new());
    let address = open(Some(replica(dir.path()))).await;
    let _silent = tokio::net::TcpStream::connect(&address).await.unwrap();
    for bytes in [&b"GET / HTTP/1.0\r\n\r\n"[..], b"\x16\x03\x01\xff\xff\xff\xff", b"\x16\x03\x01\0\x02hi", b"\0"] {
        let mut stream = tokio::net::TcpStream::connect(&address).await.unwrap();
        stream.write_all(bytes).await.unwrap();
        stream.shutdown().await.unwrap();
        let _closed = stream.read_to_end(&mut Vec::new()).await;
    }
    assert!(ask(Some(node(dir.path())), &ExpectedPeer::any_replica(), &address).await.is_ok());
}

#[test]
fn files_that_cannot_be_used_are_named() {
    let authority = Authority::new();
    let dir = site(&authority);
    let why = |uri: &str| load(dir.path(), uri, "").err().expect("an error").to_string();
    assert!(why("muster://c/node/n2").ends_with("it names muster://c/node/n1, but this is muster://c/node/n2"));
    Authority::new().issue(dir.path(), "slurmd", N1, LONG);
    assert!(why(N1).contains("no authority in ca_cert_file has signed it"));
    std::fs::write(dir.path().join("slurmd_cert.pem"), "no PEM").unwrap();
    assert!(why(N1).ends_with("slurmd_cert.pem: no certificate (PEM) inside"));
    std::fs::remove_file(dir.path().join("ctld_cert_key.pem")).unwrap();
    assert!(why(C1).ends_with("ctld_cert_key.pem: No such file or directory (os error 2)"));
}

#[test]
fn there_is_a_warning_before_a_certificate_expires() {
    let dir = site(&Authority::new());
    let tls = replica(dir.path());
    let end_2049 = 2_524_521_600; // 31 December 2049
    assert!(tls.warnings(end_2049 - 31 * 86_400).is_empty());
    let warnings = tls.warnings(end_2049 - 3 * 86_400);
    assert_eq!(warnings.len(), 1);
    assert!(warnings[0].ends_with("ctld_cert.pem expires in 3 days: run \"muster pki renew\""), "{}", warnings[0]);
}

#[tokio::test]
async fn handshakes_run_on_their_own_runtime() {
    let dir = site(&Authority::new());
    let (server, elsewhere) =
        (replica(dir.path()), tokio::runtime::Builder::new_multi_thread().enable_time().build().unwrap());
    server.handshakes_on(elsewhere.handle().clone());
    let address = open(Some(server)).await;
    assert!(ask(Some(node(dir.path())), &ExpectedPeer::any_replica(), &address).await.is_ok());
    elsewhere.shutdown_background();
    assert!(ask(Some(node(dir.path())), &ExpectedPeer::any_replica(), &address).await.is_err());
}
