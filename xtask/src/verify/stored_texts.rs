//! Pins the sentences in the code that apply can reach. Apply stores refusals, reasons and the audit, so a reworded one
//! makes an upgraded controller differ from the others.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;

use super::files;
use super::tokens::{item_length, product_tokens};

const LIST: &str = "model/stored-texts.txt";
/// The parts of `model/src` whose texts apply does not store.
const OUTSIDE_APPLY: [&str; 6] = ["agent/", "energy/", "profile/", "sched/", "cluster/check/", "cluster/feature.rs"];

/// Returns one line for each sentence that only the code or only the list has.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let source = root.join("model/src");
    let mut in_code = BTreeMap::new();
    for path in files(&source, "rs")? {
        let file = path.strip_prefix(&source)?.display().to_string();
        if file.contains("test") || OUTSIDE_APPLY.iter().any(|part| file.starts_with(part)) {
            continue;
        }
        for sentence in sentences(&std::fs::read_to_string(&path)?) {
            in_code.insert(sentence, file.clone());
        }
    }
    let list = std::fs::read_to_string(root.join(LIST))?;
    let pinned: BTreeSet<&str> = list.lines().filter(|line| line.starts_with('"')).collect();

    let mut found = Vec::new();
    for sentence in pinned.iter().filter(|sentence| !in_code.contains_key(**sentence)) {
        found.push(format!("{LIST}: a release may have stored this text, so it must stay: {sentence}"));
    }
    for (sentence, file) in in_code.iter().filter(|(sentence, _)| !pinned.contains(sentence.as_str())) {
        found.push(format!(
            "model/src/{file}: a new refusal needs a code, and another text a line in {LIST}: {sentence}"
        ));
    }
    Ok(found)
}

/// Returns the string literals with a space, each in one line. The messages of panics are left out.
fn sentences(code: &str) -> Vec<String> {
    let tokens = product_tokens(code);
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(token) = tokens.get(at) {
        at += match token.text {
            "expect" => 3,
            "assert" | "assert_eq" | "debug_assert" | "debug_assert_eq" => item_length(&tokens[at..]),
            _ => 1,
        };
        if token.text.starts_with('"') && token.text.contains(' ') {
            found.push(token.text.split("\\\n").map(str::trim_start).collect());
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_text_of_apply_is_listed() {
        let breaches = breaches(&super::super::root()).expect("the tree can be read");
        assert!(breaches.is_empty(), "{}", breaches.join("\n"));
    }

    #[test]
    fn sentences_are_joined_and_those_of_panics_and_tests_are_left_out() {
        let code = "fn f() { a.expect(\"it is\"); assert!(b, \"so it is\"); c(\"word\", \"no such \\\n    rule\") }
            #[cfg(test)] fn g() { \"in a test\" }";
        assert_eq!(sentences(code), ["\"no such rule\""]);
    }
}
