//! The checks of credentials, with munge and without.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use muster_channel::{CredentialError, Credentials, Expect, Munge, NoAuth, seal, verify};
use muster_proto::wire::Claim;

/// A munged for this test, which ends with it.
struct Munged {
    child: Child,
    directory: tempfile::TempDir,
}

impl Munged {
    fn start() -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let at = |name: &str| directory.path().join(name);
        std::fs::write(at("key"), [7u8; 128]).expect("the key is written");
        set_mode(&at("key"), 0o600);
        let mut child = Command::new("munged")
            .args(["--foreground", "--force"])
            .arg(format!("--key-file={}", at("key").display()))
            .arg(format!("--socket={}", at("socket").display()))
            .arg(format!("--pid-file={}", at("pid").display()))
            .arg(format!("--log-file={}", at("log").display()))
            .arg(format!("--seed-file={}", at("seed").display()))
            .stderr(Stdio::null())
            .spawn()
            .expect("munged is installed by deploy/test");
        let munge = Munge::load(Some(&at("socket"))).expect("libmunge is installed by deploy/test");
        // It is ready when it answers.
        while munge.wrap(b"").is_err() {
            assert!(child.try_wait().expect("the child is ours").is_none(), "munged ended");
            std::thread::yield_now();
        }
        Self { child, directory }
    }

    fn credentials(&self) -> Arc<dyn Credentials> {
        Arc::new(Munge::load(Some(&self.directory.path().join("socket"))).expect("libmunge loads"))
    }
}

impl Drop for Munged {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn set_mode(path: &Path, mode: u32) {
    use std::os::unix::fs::PermissionsExt;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).expect("our own file");
}

fn claim() -> Claim {
    Claim { cluster: "c".into(), audience: "controller:a".into(), request_id: vec![1; 16].into(), ..Claim::default() }
}

const EXPECT: Expect<'static> = Expect { cluster: "c", cluster_id: b"0123456789abcdef", audience: "controller:a" };

#[tokio::test]
async fn munge_names_the_sender_and_refuses_a_replay() {
    let munged = Munged::start();
    let credentials = munged.credentials();
    let signed = seal(&credentials, b"request".to_vec(), claim()).await.expect("sealed");
    let speaker = verify(&credentials, &signed, EXPECT).await.expect("valid");
    let (uid, gid) = (nix::unistd::geteuid().as_raw(), nix::unistd::getegid().as_raw());
    assert_eq!((speaker.uid, speaker.gid), (uid, gid));
    assert_eq!(speaker.claim.request_id[..], [1; 16]);
    assert_eq!(verify(&credentials, &signed, EXPECT).await, Err(CredentialError::Replayed));
}

#[tokio::test]
async fn credentials_of_commands_are_as_good_as_those_of_the_library() {
    let munged = Munged::start();
    let command: Arc<dyn Credentials> = Arc::new(Munge::for_command(Some(&munged.directory.path().join("socket"))));
    assert!(!command.blocks(), "a command has one thread");
    let signed = seal(&command, b"request".to_vec(), claim()).await.expect("sealed");
    let speaker = verify(&munged.credentials(), &signed, EXPECT).await.expect("valid");
    assert_eq!(speaker.uid, nix::unistd::geteuid().as_raw());
}

#[tokio::test]
async fn munge_refuses_a_forged_credential() {
    let munged = Munged::start();
    let credentials = munged.credentials();
    let mut signed = seal(&credentials, b"request".to_vec(), claim()).await.expect("sealed");
    let mut forged = signed.credential.to_vec();
    forged[40] ^= 1;
    signed.credential = forged.into();
    assert!(matches!(verify(&credentials, &signed, EXPECT).await, Err(CredentialError::Invalid(_))));
}

#[tokio::test]
async fn a_missing_munged_is_named() {
    let nowhere = Some(Path::new("/nonexistent/socket"));
    for munge in [Munge::load(nowhere).expect("libmunge loads"), Munge::for_command(nowhere)] {
        let CredentialError::Unavailable(why) = munge.wrap(b"").expect_err("nobody answers") else {
            panic!("another kind of error");
        };
        assert!(why.contains("/nonexistent/socket"), "{why}");
    }
}

#[tokio::test]
async fn a_credential_is_bound_to_request_cluster_and_receiver() {
    let credentials: Arc<dyn Credentials> = Arc::new(NoAuth::new(1000, 1000));
    let signed = seal(&credentials, b"request".to_vec(), claim()).await.expect("sealed");

    let mut other = signed.clone();
    other.request = b"Request".to_vec().into();
    assert_eq!(verify(&credentials, &other, EXPECT).await, Err(CredentialError::Bound("request")));

    let elsewhere = Expect { cluster: "d", ..EXPECT };
    assert_eq!(verify(&credentials, &signed, elsewhere).await, Err(CredentialError::Bound("cluster")));

    let namesake = Claim { cluster_id: b"another cluster!".to_vec().into(), ..claim() };
    let namesake = seal(&credentials, b"request".to_vec(), namesake).await.expect("sealed");
    assert_eq!(verify(&credentials, &namesake, EXPECT).await, Err(CredentialError::Bound("cluster")));

    let node = Expect { audience: "node:n1", ..EXPECT };
    assert_eq!(verify(&credentials, &signed, node).await, Err(CredentialError::Bound("receiver")));
}

/// In Slurm, an intercepted request could be replayed at another daemon (CVE-2023-49935).
#[tokio::test]
async fn a_credential_is_valid_at_one_controller_only() {
    let credentials: Arc<dyn Credentials> = Arc::new(NoAuth::new(0, 0));
    let seen = seal(&credentials, b"request".to_vec(), claim()).await.expect("sealed");
    let other = Expect { audience: "controller:b", ..EXPECT };
    assert_eq!(verify(&credentials, &seen, other).await, Err(CredentialError::AnotherController));
    let nameless = Claim { audience: "controller:".into(), ..claim() };
    let nameless = seal(&credentials, b"request".to_vec(), nameless).await.expect("sealed");
    assert_eq!(verify(&credentials, &nameless, EXPECT).await, Err(CredentialError::AnotherController));
    assert!(verify(&credentials, &seen, EXPECT).await.is_ok());
}

#[tokio::test]
async fn garbage_is_invalid_not_a_panic() {
    let credentials: Arc<dyn Credentials> = Arc::new(NoAuth::new(0, 0));
    let mut signed = seal(&credentials, Vec::new(), claim()).await.expect("sealed");
    for credential in [&b""[..], b"none:", b"none:1234567", b"none:12345678\xff\xff", &[b'x'; 20_000]] {
        signed.credential = credential.to_vec().into();
        assert!(matches!(verify(&credentials, &signed, EXPECT).await, Err(CredentialError::Invalid(_))));
    }
}

#[tokio::test]
async fn a_thousand_concurrent_credentials_are_made_in_turn() {
    let munged = Munged::start();
    let credentials = munged.credentials();
    let sealing = (0..1_000).map(|_| seal(&credentials, b"request".to_vec(), claim()));
    assert!(futures::future::join_all(sealing).await.iter().all(Result::is_ok));
}
