//! A scenario follows each advice of `muster doctor`. It has the whole text, so a new wording must be tried again.

use std::path::Path;

use anyhow::{Result, ensure};

use super::files;

const SOURCE: &str = "crates/fields/src/own/doctor/advice.rs";

/// One line for each advice that is not the last argument of a call of `advised`.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let source = std::fs::read_to_string(root.join(SOURCE))?;
    let texts: Vec<&str> = source.lines().filter_map(string_literal).collect();
    ensure!(texts.len() == source.matches(" const ").count(), "{SOURCE}: each advice needs its text on one line");
    let calls = calls(root)?;
    let mut found = Vec::new();
    for text in texts.into_iter().filter(|text| !text.is_empty()) {
        let argument = uniform_quotes(&format!("'{text}'"));
        if !calls.iter().any(|call| call.ends_with(&argument)) {
            found.push(format!("{SOURCE}: no scenario follows this advice (see scenarios/lib/doctor.sh): {text}"));
        }
    }
    Ok(found)
}

fn string_literal(line: &str) -> Option<&str> {
    let (_, rest) = line.split_once('"')?;
    rest.rsplit_once('"').map(|(text, _)| text)
}

fn calls(root: &Path) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for path in files(&root.join("scenarios"), "sh")? {
        let script = std::fs::read_to_string(path)?.replace("\\\n", "");
        let commands = script.lines().filter(|line| !line.trim_start().starts_with('#'));
        found.extend(commands.filter(|line| line.contains("advised ")).map(uniform_quotes));
    }
    Ok(found)
}

/// Rust and the shell quote the same text in different ways.
fn uniform_quotes(text: &str) -> String {
    text.replace('\\', "").replace('"', "'")
}
