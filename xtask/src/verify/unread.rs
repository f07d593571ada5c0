//! Fields of messages that no product code reads.
//!
//! Compares names, not types: a field counts as read if any field with that name is read. So it misses unread fields
//! with common names such as `name`, but everything that it reports is unread. The compiler can find all of them: with
//! `.field_attribute(".", "#[deprecated]")` in `crates/proto/build.rs`, `cargo check` warns about every use of a field.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;

use super::files;
use super::modules::Modules;
use super::tokens::{Token, is_name, product_tokens};

const READERS: [&str; 8] = [
    "crates/proto/src",
    "crates/channel/src",
    "model/src",
    "raft-store/src",
    "controller/src",
    "noded/src",
    "crates/fields/src",
    "cli/src",
];

/// Only the programs of the previous release read these fields.
const READ_BY_PREVIOUS_RELEASE: [&str; 2] = ["ConfigText.reads_topology_yaml", "Knock.knows_refused"];

/// One line for each unread field.
pub(super) fn breaches(root: &Path) -> Result<Vec<String>> {
    let mut reads = Reads::default();
    for source in READERS {
        for file in Modules::read(root, source)?.files {
            reads.add(&product_tokens(&std::fs::read_to_string(root.join(file))?));
        }
    }
    let mut contracts = Vec::new();
    for file in files(&root.join("crates/proto"), "proto")? {
        contracts.push(std::fs::read_to_string(file)?);
    }
    let mut unread = unread(&contracts, &reads);
    unread.retain(|field| !READ_BY_PREVIOUS_RELEASE.contains(&field.as_str()));
    Ok(unread.iter().map(|field| format!("proto: nothing reads {field}: remove it, or let it act")).collect())
}

/// The names that product code reads.
#[derive(Debug, Default)]
struct Reads {
    /// `it.name`, and names in patterns.
    fields: BTreeSet<String>,
    /// `it.name()`
    calls: BTreeSet<String>,
}

impl Reads {
    fn add(&mut self, code: &[Token<'_>]) {
        for (at, three) in code.windows(3).enumerate() {
            let [first, second, third] = [three[0].text, three[1].text, three[2].text];
            match (first, third) {
                (".", "(") => drop(self.calls.insert(second.to_owned())),
                (".", "=" | "+=" | "-=" | "|=") => {}
                (".", _) => drop(self.fields.insert(second.to_owned())),
                _ if second == "{" && first.starts_with(char::is_uppercase) => self.add_pattern(&code[at + 2..]),
                _ => {}
            }
        }
    }

    /// `rest`: the tokens after `Message {`. Creating a message does not count as reading it.
    fn add_pattern(&mut self, rest: &[Token<'_>]) {
        let (mut depth, mut names) = (1, Vec::new());
        for (at, token) in rest.iter().enumerate() {
            match token.text {
                "{" | "(" | "[" => depth += 1,
                "}" | ")" | "]" => depth -= 1,
                _ => {}
            }
            let ends = rest.get(at + 1).is_some_and(|next| matches!(next.text, "," | "}" | ":"));
            if depth == 1 && ends && token.text.starts_with(is_name) && (at == 0 || rest[at - 1].text == ",") {
                names.push(token.text.to_owned());
            }
            if depth == 0 {
                let after = rest[at + 1..].iter().find(|token| !matches!(token.text, ")" | "]"));
                let bound = after.is_some_and(|after| matches!(after.text, "=>" | "=" | "|" | "in" | "if" | ":"));
                if bound || (at > 0 && rest[at - 1].text == "..") {
                    self.fields.extend(names);
                }
                return;
            }
        }
    }
}

/// `Message.field` for every unread field.
fn unread(contracts: &[String], reads: &Reads) -> BTreeSet<String> {
    let tokens: Vec<_> = contracts.iter().map(|contract| product_tokens(contract)).collect();
    let named = tokens.iter().flat_map(|tokens| tokens.windows(2)).filter(|two| two[0].text == "enum");
    let enums: BTreeSet<&str> = named.map(|two| two[1].text).collect();
    let fields = tokens.iter().flat_map(|tokens| fields(tokens));
    // Fields of these types have a getter.
    let is_read = |field: &Field<'_>| {
        let getter = field.optional || enums.contains(field.type_name);
        reads.fields.contains(field.name) || (getter && reads.calls.contains(field.name))
    };
    fields.filter(|field| !is_read(field)).map(|field| format!("{}.{}", field.message, field.name)).collect()
}

struct Field<'a> {
    message: &'a str,
    optional: bool,
    type_name: &'a str,
    name: &'a str,
}

/// The fields of each message in a .proto file. A `oneof` counts as one field.
fn fields<'a>(contract: &[Token<'a>]) -> Vec<Field<'a>> {
    let (mut found, mut blocks): (Vec<Field<'a>>, Vec<[&str; 2]>) = (Vec::new(), Vec::new());
    for (at, four) in contract.windows(4).enumerate() {
        let [first, second, third, fourth] = [four[0].text, four[1].text, four[2].text, four[3].text];
        if first == "}" {
            blocks.pop();
        }
        if let Some(["message", message]) = blocks.last() {
            let is_field = third == "=" && fourth.starts_with(|c: char| c.is_ascii_digit());
            let optional = at > 0 && contract[at - 1].text == "optional";
            if is_field || (first == "oneof" && third == "{") {
                found.push(Field { message, optional, type_name: first, name: second });
            }
        }
        if third == "{" {
            blocks.push([first, second]);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_field_has_a_reader() {
        let breaches = breaches(&super::super::root()).expect("the tree can be read");
        assert!(breaches.is_empty(), "{}", breaches.join("\n"));
    }

    #[test]
    fn a_field_that_is_only_written_is_found() {
        let contract = "enum Phase { NONE = 0; }
            message Job { uint32 sluid = 1; // read
              repeated string names = 2; optional uint64 end_ms = 3; Phase phase = 4; bool held = 5;
              oneof body { uint32 old = 6; } map<string, uint32> sizes = 7; message Part { uint32 core = 1; }
              bool seen = 8; }";
        let code = "fn f(job: &mut Job) -> Job {
            job.held = job.sluid == 1; job.end_ms(); job.phase(); job.held();
            if let Some(Part { core, .. }) = job.part {}
            Job { names: Vec::new(), seen: true, ..Job::default() } }";
        let mut reads = Reads::default();
        reads.add(&product_tokens(code));
        let found = unread(&[contract.to_owned()], &reads);
        assert_eq!(found.iter().collect::<Vec<_>>(), ["Job.body", "Job.held", "Job.names", "Job.seen", "Job.sizes"]);
    }
}
