use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use muster_proto::wire::{Claim, KeyCredential};
use nix::unistd::{User, getegid, geteuid};
use prost::Message;

use super::envelope::{Key, open, seal};
use super::key_files::parse_jwks;
use super::replays::{Replays, VALID_S};
use super::*;
use crate::credentials::{CredentialError, Credentials};

fn write_key(folder: &Path, secret: &[u8], mode: u32) -> KeyFiles {
    let files = KeyFiles::beside(&folder.join("slurm.conf"));
    fs::write(&files.key, secret).unwrap();
    fs::set_permissions(&files.key, Permissions::from_mode(mode)).unwrap();
    files
}

fn jwks(entries: &[&str]) -> Result<Vec<Key>, String> {
    let entry = |fields| format!(r#"{{"alg": "HS256", "kty": "oct", "k": "AAAAAAAAAAAAAAAAAAAAAAA=", {fields}}}"#);
    let entries: Vec<String> = entries.iter().map(entry).collect();
    parse_jwks(format!("\u{feff}{{\"keys\": [{}]}}\r\n", entries.join(",")).as_bytes())
}

#[test]
fn a_credential_hides_its_content_and_opens_only_unchanged_with_its_key() {
    let keys = [Key::new(&[1; 32], None)];
    let content = KeyCredential { uid: 7, payload: "a secret".into(), ..KeyCredential::default() };
    let sealed = seal(&keys, &content).unwrap();
    assert_eq!(open(&keys, &sealed, 0).unwrap().0, content);
    assert!(!sealed.windows(8).any(|part| part == b"a secret"));
    assert!(open(&[Key::new(&[2; 32], None)], &sealed, 0).is_err());
    for at in 0..sealed.len() {
        let mut changed = sealed.clone();
        changed[at] ^= 1;
        assert!(open(&keys, &changed, 0).is_err() && open(&keys, &sealed[..at], 0).is_err(), "{at}");
    }
}

#[test]
fn the_default_key_signs_until_it_expires() {
    let default = r#""kid": "b", "use": "default", "exp": 100, "k": "////////////____________""#;
    let keys = jwks(&[r#""kid": "a""#, default]).unwrap();
    let [early, late] = [99, 100].map(|made_s| seal(&keys, &KeyCredential { made_s, ..Default::default() }).unwrap());
    assert!(open(&[Key::new(&[0xff; 18], None)], &early, 0).is_ok());
    assert!(open(&[Key::new(&[0; 17], None)], &late, 0).is_ok());
    assert!(open(&keys, &early, 99).is_ok() && open(&keys, &early, 100).is_err());
}

#[test]
fn mistakes_in_key_files_are_named() {
    let cases: [(&[&str], &str); 7] = [
        (&[], "no list"),
        (&["}"], "not JSON"),
        (&[r#""kid": "a""#; 2], "of its own"),
        (&[r#""use": "default""#; 2], "more than one"),
        (&[r#""kid": "a", "alg": "RS256""#], "must be HS256"),
        (&[r#""kid": "a", "k": "?""#], "Base64"),
        (&[r#""kid": "a", "exp": "soon""#], "Unix time"),
    ];
    for (entries, part) in cases {
        assert!(jwks(entries).err().unwrap().contains(part), "{part}");
    }
    let folder = tempfile::tempdir().unwrap();
    assert!(write_key(folder.path(), &[1; 32], 0o604).read().err().unwrap().contains("chmod 600"));
    assert!(write_key(folder.path(), b"short", 0o600).read().err().unwrap().contains("at least 16 bytes"));
}

#[test]
fn a_credential_is_accepted_once_also_after_a_restart_and_is_forgotten_when_it_has_expired() {
    let (folder, made_s) = (tempfile::tempdir().unwrap(), 6_059);
    assert_eq!(Replays::load(folder.path()).accept(1, 0, made_s, made_s), Ok(()));
    let mut replays = Replays::load(folder.path());
    assert_eq!(replays.accept(1, 0, made_s, made_s + VALID_S), Err(CredentialError::Replayed));
    for now_s in [made_s - VALID_S - 1, made_s + VALID_S + 1] {
        assert_eq!(replays.accept(2, 0, made_s, now_s), Err(CredentialError::Expired));
    }
    assert_eq!(replays.accept(2, 0, made_s + 1, made_s + VALID_S + 1), Ok(()));
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_daemon_signs_for_a_command_without_the_key() {
    let root = tempfile::tempdir().unwrap();
    let mut command = KeyClient::new("c", KeyFiles::beside("/nonexistent/slurm.conf".as_ref()), true);
    command.folder = root.path().join("run");
    assert!(command.wrap(b"").unwrap_err().to_string().contains("no socket in"));

    let (keys, folder) = (write_key(root.path(), &[1; 32], 0o600), RunFolder(root.path().join("run/d")));
    let auth = DaemonAuth { signs_with_key: true, accepts_both: false, munge_socket: None, keys, folder };
    let daemon = auth.start().await.unwrap();
    let claim = Claim { audience: "controller:a".into(), ..Claim::default() }.encode_to_vec();
    let credential = command.wrap(&claim).unwrap();
    let (payload, uid, gid, user) = daemon.unwrap_with_user(&credential).unwrap();
    assert_eq!((payload, uid, gid), (claim, geteuid().as_raw(), getegid().as_raw()));
    assert_eq!(user.map(|it| it.name), User::from_uid(geteuid()).unwrap().map(|it| it.name));
    assert_eq!(daemon.unwrap(&credential), Err(CredentialError::Replayed));
}
