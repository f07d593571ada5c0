//! Files that people name: the one reader of texts, and output files whose directories do not exist yet.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// Largest file of a configuration, of hosts or of accounts, bytes.
const TEXT_BYTES_MAX: usize = 64 << 20;

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Where a text may have bytes that are not UTF-8. They are read as Latin-1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OddBytes {
    /// After a `#`. Elsewhere they could be part of a path, which must not change.
    InComments,
    Anywhere,
}

/// A text as an editor has saved it. A byte order mark is dropped, and line ends of CR alone become LF.
///
/// # Errors
/// It cannot be read, is too large, or is no such text. The message names the cause.
pub fn read_text(from: impl Read, bytes_max: usize, odd: OddBytes) -> io::Result<String> {
    let invalid = |why: String| Err(io::Error::new(ErrorKind::InvalidData, why));
    let mut bytes = Vec::new();
    from.take(bytes_max as u64 + 1).read_to_end(&mut bytes)?;
    match bytes[..] {
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => return invalid("the file is in UTF-16: save it as UTF-8".to_owned()),
        [0x1f, 0x8b, ..] => return invalid("the file is compressed with gzip: unpack it first".to_owned()),
        _ if bytes.len() > bytes_max => return invalid(format!("the file is larger than {bytes_max} bytes")),
        _ => {}
    }
    if !bytes.contains(&b'\n') {
        bytes.iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
    }
    let mut text = String::with_capacity(bytes.len());
    let mut is_in_comment = false;
    for chunk in bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&bytes).utf8_chunks() {
        text.push_str(chunk.valid());
        if let Some(at) = chunk.valid().rfind(['#', '\n']) {
            is_in_comment = chunk.valid()[at..].starts_with('#');
        }
        if odd == OddBytes::InComments && !chunk.invalid().is_empty() && !is_in_comment {
            return invalid(format!("line {} has a byte that is not UTF-8", text.split('\n').count()));
        }
        text.extend(chunk.invalid().iter().copied().map(char::from));
    }
    Ok(text)
}

/// [`read_text`] of a file of at most 64 MiB.
///
/// # Errors
/// As there.
///
/// Blocks: it reads the file.
pub fn read_text_file(path: impl AsRef<Path>, odd: OddBytes) -> io::Result<String> {
    read_text(File::open(path)?, TEXT_BYTES_MAX, odd)
}

/// [`read_configuration`] of a file that need not exist.
///
/// # Errors
/// As there. A link that leads to no file is an error too.
///
/// Blocks: it reads the file.
pub fn read_optional_configuration(path: impl AsRef<Path>) -> io::Result<Option<String>> {
    match read_configuration(&path) {
        Err(why) if why.kind() == ErrorKind::NotFound => match fs::read_link(path) {
            Ok(target) => Err(io::Error::other(format!("it is a link to {}, which does not exist", target.display()))),
            Err(_) => Ok(None),
        },
        read => read.map(Some),
    }
}

/// A file like slurm.conf. As in Slurm, blanks and a comment may follow the `\` that continues a line.
///
/// # Errors
/// As [`read_text`].
///
/// Blocks: it reads the file.
pub fn read_configuration(path: impl AsRef<Path>) -> io::Result<String> {
    // Lua has other comments, and no such lines.
    if path.as_ref().extension().is_some_and(|it| it == "lua") {
        return read_text_file(path, OddBytes::Anywhere);
    }
    let text = read_text_file(&path, OddBytes::InComments)?;
    if path.as_ref().extension().is_some_and(|it| it == "yaml") {
        return Ok(text);
    }
    Ok(text.split_inclusive('\n').map(without_tail).collect())
}

/// A continued line without what follows its `\`. Any other line stays as it is.
fn without_tail(line: &str) -> String {
    let backslashes = |text: &str| text.len() - text.trim_end_matches('\\').len();
    let comment = line.match_indices('#').map(|(at, _)| at).find(|at| backslashes(&line[..*at]).is_multiple_of(2));
    let content = line[..comment.unwrap_or(line.len())].trim_end();
    let has_tail = line[content.len()..].starts_with([' ', '\t']);
    if has_tail && !backslashes(content).is_multiple_of(2) { format!("{content}\n") } else { line.to_owned() }
}

/// Opens a file for a job's output, and makes the directories above it that are missing.
///
/// # Errors
/// Those of open(2) and mkdir(2).
///
/// Blocks: it opens the file.
pub fn open_with_directories(path: &Path, options: &OpenOptions) -> io::Result<File> {
    match (options.open(path), path.parent()) {
        (Err(error), Some(directory)) if error.kind() == ErrorKind::NotFound => {
            fs::create_dir_all(directory)?;
            options.open(path)
        }
        (opened, _) => opened,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Result<String, String> {
        read_text(bytes, 100, OddBytes::InComments).map_err(|error| error.to_string())
    }

    #[test]
    fn what_editors_add_changes_nothing() {
        assert_eq!(read(b"\xef\xbb\xbfa=1\n# ge\xe4ndert\n").unwrap(), "a=1\n# geändert\n");
        assert_eq!(read(b"a=1 # \xe4\xe4 \xe4\n").unwrap(), "a=1 # ää ä\n");
        assert_eq!(read(b"# old\ra=1\r").unwrap(), "# old\na=1\n");
        assert_eq!(read_text(&b"caf\xe9"[..], 100, OddBytes::Anywhere).unwrap(), "café");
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

    #[test]
    fn what_is_no_such_text_is_named() {
        assert!(read(b"\xff\xfea\0").unwrap_err().contains("UTF-16"));
        assert!(read(b"\x1f\x8b\x08").unwrap_err().contains("gzip"));
        assert_eq!(read(b"# a\nProlog=/b\xe4r\n").unwrap_err(), "line 2 has a byte that is not UTF-8");
        let endless = read_text(io::repeat(0), 100, OddBytes::Anywhere).unwrap_err();
        assert_eq!(endless.to_string(), "the file is larger than 100 bytes");
    }
}
