//! The one place where the bytes of a file become text. Scripts, paths and variables stay bytes: see [`crate::raw`].
//!
//! A file is in UTF-8, unless a byte order mark says UTF-16. Nothing is guessed: any other byte becomes U+FFFD.
//! A comment may have such a byte, but a name or a value may not, because it would silently become another one.

use std::borrow::Cow;

use thiserror::Error;

/// The comments of a format: whether the beginning of a line ends within a comment.
pub type CommentRule = fn(&str) -> bool;

/// A name or a value has a byte that was no text.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
#[error("line {line} {NOT_TEXT}")]
pub struct NotText {
    /// From 1.
    pub line: usize,
}

/// The message, after its subject.
pub const NOT_TEXT: &str =
    "has a byte that is not UTF-8, or U+FFFD in its place: correct it, and save the file as UTF-8";

/// The text of a file, without its byte order mark. Line ends of CR alone become LF.
///
/// # Errors
/// A byte outside of the comments is no text. A file that is valid as a whole may have U+FFFD anywhere.
pub fn decode(bytes: &[u8], is_in_comment: CommentRule) -> Result<Cow<'_, str>, NotText> {
    let (mut text, _, has_bad_bytes) = encoding_rs::UTF_8.decode(bytes);
    if text.contains('\r') && !text.contains('\n') {
        text = text.replace('\r', "\n").into();
    }
    if has_bad_bytes {
        check(&text, is_in_comment)?;
    }
    Ok(text)
}

/// [`decode`] for a parser that checks each name and value itself.
pub fn decode_unchecked(bytes: &[u8]) -> Cow<'_, str> {
    decode(bytes, anywhere).expect("this rule allows every byte")
}

/// Finds the first line that has U+FFFD outside of a comment.
///
/// # Errors
/// There is one.
pub fn check(text: &str, is_in_comment: CommentRule) -> Result<(), NotText> {
    for (line, content) in (1..).zip(text.lines()) {
        if let Some((before, _)) = content.split_once(char::REPLACEMENT_CHARACTER)
            && !is_in_comment(before)
        {
            return Err(NotText { line });
        }
    }
    Ok(())
}

/// Whether a name or a value has a byte that was no text.
pub fn has_bad_byte(value: &str) -> bool {
    value.contains(char::REPLACEMENT_CHARACTER)
}

/// The rule of a format without comments.
pub fn nowhere(_: &str) -> bool {
    false
}

/// The rule for a parser that checks each name and value itself.
pub fn anywhere(_: &str) -> bool {
    true
}

/// The rule of slurm.conf and of host files: each `#` begins a comment, unless it is written `\#`.
pub fn after_hash(before: &str) -> bool {
    comment_start(before).is_some()
}

/// The position at which [`after_hash`] lets the comment of a line begin.
pub(crate) fn comment_start(line: &str) -> Option<usize> {
    let mut letters = line.char_indices();
    while let Some((at, letter)) = letters.next() {
        match letter {
            '#' => return Some(at),
            '\\' => _ = letters.next(),
            _ => {}
        }
    }
    None
}

/// The rule of the shell and of YAML: a word that begins with `#` outside of quotes begins a comment.
pub fn after_hash_word(before: &str) -> bool {
    let mut open_quote = None;
    let mut previous = ' ';
    for letter in before.chars() {
        match (open_quote, letter) {
            (None, '#') if previous.is_whitespace() => return true,
            (None, '\'' | '"') => open_quote = Some(letter),
            (Some(quote), _) if letter == quote => open_quote = None,
            _ => {}
        }
        previous = letter;
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_way_to_save_a_file_gives_the_same_text() {
        let text = "a=größe\n";
        let marked = format!("\u{feff}{text}");
        let little_endian = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big_endian = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
        let with_returns = text.replace('\n', "\r").into_bytes();
        for bytes in [little_endian, big_endian, with_returns, marked.into_bytes()] {
            assert_eq!(decode(&bytes, nowhere).unwrap(), text, "{bytes:?}");
        }
    }

    #[test]
    fn only_a_comment_may_have_a_byte_that_is_no_text() {
        assert_eq!(decode(b"a=1 # \xe4\n", after_hash).unwrap(), "a=1 # \u{fffd}\n");
        assert_eq!(decode(b"# \xe4\nProlog=/b\xe4r # c\n", after_hash), Err(NotText { line: 2 }));
        assert_eq!(decode(b"a=\\#\xe4", after_hash), Err(NotText { line: 1 }));
        assert!(decode(b"a: 'b' # it's \xe4", after_hash_word).is_ok());
        for line in [&b"a: b#\xe4"[..], b"a: 'b #\xe4'", b"a: \"b' #\xe4\""] {
            assert_eq!(decode(line, after_hash_word), Err(NotText { line: 1 }), "{line:?}");
        }
    }

    #[test]
    fn the_replacement_character_itself_is_text() {
        assert_eq!(decode("a=\u{fffd}".as_bytes(), nowhere).unwrap(), "a=\u{fffd}");
    }
}
