//! From the bytes of a configuration file to the text that a version stores.

use super::diagnostics::{Findings, Outcome, Place};
use super::sent_scripts::is_script;
use crate::raw;
use crate::text::{self, CommentRule, NOT_TEXT, NotText};

/// A script keeps its bytes, as [`raw::text`]. In the language of slurm.conf, blanks and a comment may follow the
/// `\` that continues a line, as in Slurm.
pub fn text_of_file(path: &str, bytes: &[u8]) -> String {
    let exact = raw::text(bytes);
    if is_program(path, &exact) {
        return exact.into_owned();
    }
    let text = text::decode_unchecked(bytes);
    if is_yaml(path) {
        return text.into_owned();
    }
    text.split_inclusive('\n').map(without_tail).collect()
}

/// Finds the first name or value of a file that has a byte that was no text.
///
/// # Errors
/// There is one.
pub fn check_file_text(path: &str, text: &str) -> Result<(), NotText> {
    if is_program(path, text) || !text::has_bad_byte(text) {
        return Ok(());
    }
    let rule: CommentRule = if is_yaml(path) { text::after_hash_word } else { text::after_hash };
    text::check(text, rule)
}

/// Reports what [`check_file_text`] finds. A stored version stays valid, because it may have U+FFFD as a character.
///
/// On disk it is an error, and the file leaves `files`, so that a host does not use it in place of the version's file.
/// slurm.conf stays, because it names the cluster.
pub(super) fn report(files: &mut Vec<(String, String)>, is_on_disk: bool, findings: &mut Findings) {
    for (index, (path, text)) in std::mem::take(files).into_iter().enumerate() {
        if let Err(NotText { line }) = check_file_text(&path, &text) {
            let at = Place { file: findings.open(&path), line: u32::try_from(line).unwrap_or(u32::MAX), column: 1 };
            let fault = format!("a name or a value {NOT_TEXT}");
            if is_on_disk {
                findings.error(at, fault);
            } else {
                findings.refuse(Outcome::Kept, at, fault, "the byte counts as U+FFFD");
            }
            if is_on_disk && index != 0 {
                continue;
            }
        }
        files.push((path, text));
    }
}

fn is_program(path: &str, text: &str) -> bool {
    path.ends_with(".lua") || (is_script(text) && !path.ends_with(".conf") && !is_yaml(path))
}

fn is_yaml(path: &str) -> bool {
    path.ends_with(".yaml")
}

/// A continued line without what follows its `\`. Any other line stays as it is.
fn without_tail(line: &str) -> String {
    let content = line[..text::comment_start(line).unwrap_or(line.len())].trim_end();
    let has_tail = line[content.len()..].starts_with([' ', '\t']);
    let backslashes = content.len() - content.trim_end_matches('\\').len();
    if has_tail && !backslashes.is_multiple_of(2) { format!("{content}\n") } else { line.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::super::{Parsed, Source, Stored, on_host, parse};
    use super::*;

    const ROOT: &[u8] = b"ClusterName=c # \xe4\nSlurmctldHost=a\nNodeName=a\nPartitionName=p Nodes=a\n";

    struct Disk<'a>(&'a [(&'a str, &'a [u8])]);

    impl Source for Disk<'_> {
        fn read(&self, path: &str) -> Result<String, String> {
            let (_, bytes) = self.0.iter().find(|(name, _)| *name == path).ok_or("missing")?;
            Ok(text_of_file(path, bytes))
        }

        fn is_on_disk(&self) -> bool {
            true
        }
    }

    fn read(files: &[(&str, &[u8])]) -> Parsed {
        parse(&Disk(files), "/e/slurm.conf")
    }

    #[test]
    fn a_value_that_is_no_text_is_an_error_on_disk_and_leaves_a_stored_version_valid() {
        let own = read(&[("/e/slurm.conf", &[ROOT, b"Prolog=/b\xe4r\n"].concat())]);
        let error = format!("/e/slurm.conf:5:1: error: a name or a value {NOT_TEXT}");
        assert_eq!(own.errors(), [error.as_str()]);
        assert!(own.readable().is_some(), "a daemon finds its cluster");

        let stored = parse(&Stored(&own.files), "/e/slurm.conf");
        assert!(stored.config.is_some());
        assert_eq!(stored.proposed(None, |_| Ok(())).errors(), [error]);
    }

    #[test]
    fn a_host_does_not_use_its_own_file_with_such_a_value() {
        let version = read(&[("/e/slurm.conf", ROOT)]);
        assert_eq!(version.errors(), Vec::<String>::new());
        let own = read(&[("/e/slurm.conf", ROOT), ("/e/mpi.conf", b"PMIxCliTmpDirBase=/b\xe4r")]);
        assert_eq!(own.errors(), [format!("/e/mpi.conf:1:1: error: a name or a value {NOT_TEXT}")]);
        assert_eq!(on_host(&version.files, &own).config, version.config);
    }

    #[test]
    fn a_script_keeps_its_bytes() {
        for (path, bytes) in
            [("/e/a.lua", &b"\xef\xbb\xbfx = '\xe4'\r"[..]), ("/e/prolog", b"#!/bin/sh\necho \xe4\\ \n")]
        {
            let text = text_of_file(path, bytes);
            assert_eq!(raw::bytes(&text), bytes);
            assert_eq!(check_file_text(path, &text), Ok(()));
        }
    }

    #[test]
    fn blanks_and_a_comment_may_follow_the_backslash_of_a_continued_line() {
        for line in ["a=1 \\ \n", "a=1 \\\t# one\n", "a=1 \\ # one \\\r\n"] {
            assert_eq!(without_tail(line), "a=1 \\\n", "{line}");
        }
        for line in ["a=1 # one \\ \n", "a=\\#1 \n", "a=1\\\\ # one\n", "a=1 \\\r\n"] {
            assert_eq!(without_tail(line), line);
        }
    }
}
