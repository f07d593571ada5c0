//! `model/`, `crates/dialect/` and `crates/fields/` must be pure: no code in them does I/O or uses random numbers.
//! `cli/` must not listen on a port, and prints only through `connect/stdio.rs`.
//!
//! `model/clippy.toml` forbids the same, with reasons. This check does not need clippy, and finds more.

use std::path::Path;

use anyhow::Result;

use super::files;

/// Words that the code of a pure crate must not contain, with the reason. Tests below `#[cfg(test)]` may.
const BANNED: &[(&str, &str)] = &[
    ("async fn", "deciders are not asynchronous"),
    (".await", "deciders are not asynchronous"),
    ("SystemTime", "time comes in as an argument"),
    ("Instant::now", "time comes in as an argument"),
    ("Zoned::now", "time comes in as an argument"),
    ("Timestamp::now", "time comes in as an argument"),
    ("TimeZone::system", "time zones come in as arguments"),
    ("std::fs", "no files"),
    ("std::net", "no sockets"),
    ("std::env", "no environment"),
    ("std::process", "no processes"),
    ("std::thread", "no threads"),
    ("HashMap", "its order depends on chance: BTreeMap"),
    ("HashSet", "its order depends on chance: BTreeSet"),
    ("rand::", "randomness comes in as an argument"),
    ("tracing::", "deciders do not log"),
    ("println!", "deciders do not print"),
    ("unsafe ", "nothing here needs it"),
];
/// Also forbidden in `model/`, whose results must be identical on every machine.
const BANNED_IN_MODEL: &[(&str, &str)] =
    &[("f64", "no floating point in replicated decisions"), ("f32", "no floating point in replicated decisions")];

/// For commands: anyone could connect to an open port, as happened with srun's (CVE-2022-29502).
const BANNED_IN_COMMANDS: &[(&str, &str)] =
    &[("TcpListener", "commands open no port"), ("UnixListener", "commands open no socket")];

/// It binds ports only to find free ones for its daemons, and accepts no connection.
const PORT_FINDER: &str = "cli/src/commands/muster/dev/configuration.rs";
/// Its socket is in a folder that only the user can enter, and takes only the name of a daemon.
const DEV_SOCKET: &str = "cli/src/commands/muster/dev/restart.rs";

/// Ways to print that would pass a user's control characters to the terminal.
const RAW_OUTPUT: [&str; 8] =
    ["stdout()", "stderr();", "stderr().lock", "stderr().write_all", "print!", "println!", "eprint!", "eprintln!"];
/// The file that escapes them, the last flush, JSON that is escaped already, and the output of tasks.
const RAW_WRITERS: [&str; 4] =
    ["cli/src/connect/stdio.rs", "cli/src/main.rs", "cli/src/listing/notation.rs", "cli/src/commands/srun/output.rs"];

/// One line for each forbidden word, with file and line.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let mut found = Vec::new();
    let pure = [
        ("model/src", [BANNED, BANNED_IN_MODEL].concat()),
        ("crates/dialect/src", BANNED.to_vec()),
        ("crates/fields/src", BANNED.to_vec()),
    ];
    for (folder, banned) in pure.into_iter().chain([("cli/src", BANNED_IN_COMMANDS.to_vec())]) {
        for path in files(&root.join(folder), "rs")? {
            let text = std::fs::read_to_string(&path)?;
            let shown = path.strip_prefix(root).unwrap_or(&path).display().to_string();
            if !is_test(&shown) && shown != DEV_SOCKET && shown != PORT_FINDER {
                found.extend(file_breaches(&shown, &text, &banned));
            }
            if folder == "cli/src" && !is_test(&shown) && !RAW_WRITERS.contains(&shown.as_str()) {
                let banned = RAW_OUTPUT.map(|word| (word, "commands print through connect/stdio.rs"));
                found.extend(file_breaches(&shown, &text, &banned));
            }
        }
    }
    Ok(found)
}

pub(super) fn is_test(path: &str) -> bool {
    path.contains("/tests/")
        || path.contains("_tests/")
        || path.ends_with("tests.rs")
        || path.ends_with("_test.rs")
        || path.contains("/testing/")
}

fn file_breaches(path: &str, text: &str, banned: &[(&str, &str)]) -> Vec<String> {
    let code = text.lines().enumerate().take_while(|(_, line)| !line.trim().starts_with("#[cfg(test)]"));
    let code = code.filter(|(_, line)| !line.trim_start().starts_with("//"));
    code.flat_map(|(number, line)| {
        let hits = banned.iter().filter(move |(word, _)| has_word(line, word));
        hits.map(move |(word, why)| format!("{path}:{}: {word:?}: {why}", number + 1))
    })
    .collect()
}

/// Whether `line` contains `word`, not as a part of a longer name.
fn has_word(line: &str, word: &str) -> bool {
    let name = |c: char| c.is_alphanumeric() || c == '_';
    let part_before = |at: usize| line[..at].chars().next_back().is_some_and(name) && word.starts_with(name);
    let part_after = |at: usize| line[at + word.len()..].chars().next().is_some_and(name) && word.ends_with(name);
    line.match_indices(word).any(|(at, _)| !part_before(at) && !part_after(at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pure_crates_are_pure() {
        let breaches = breaches(&super::super::root()).expect("the tree can be read");
        assert!(breaches.is_empty(), "{}", breaches.join("\n"));
    }

    #[test]
    fn a_breach_is_found_and_a_comment_or_test_is_not() {
        let text = "use std::collections::HashMap;\n// SystemTime\n#[cfg(test)]\nuse std::fs;\n";
        let found = file_breaches("a.rs", text, BANNED);
        assert_eq!(found, ["a.rs:1: \"HashMap\": its order depends on chance: BTreeMap"]);
        assert!(!has_word("let buf64 = 1;", "f64"));
    }
}
