//! Generated pages and golden files. Only tests use this crate.
//!
//! A test fails if its file differs from what the code gives. `deploy/renew` runs the same tests with `MUSTER_RENEW=1`, and they
//! then write their files.
#![allow(clippy::disallowed_methods, reason = "tests read and write files of the repository")]

use std::path::Path;

/// Fails unless the file has this text, or renews the file.
#[track_caller]
pub fn expect_file(path: impl AsRef<Path>, text: &str) {
    if let Some(difference) = difference(path.as_ref(), text) {
        panic!("{difference}");
    }
}

/// How the file differs from `text`. `None`: it has this text, or it was renewed.
pub fn difference(path: &Path, text: &str) -> Option<String> {
    let known = std::fs::read_to_string(path).unwrap_or_default();
    if known == text {
        return None;
    }
    if std::env::var_os("MUSTER_RENEW").is_some() {
        std::fs::write(path, text).expect("the repository can be written");
        return None;
    }
    let same = known.lines().zip(text.lines()).take_while(|(old, new)| old == new).count();
    let [old, new] = [known.as_str(), text].map(|all| all.lines().nth(same).unwrap_or_default());
    Some(format!(
        "{}:{} differs. deploy/renew writes the file again.
- {old}
+ {new}",
        path.display(),
        same + 1
    ))
}
