//! Makes users' texts safe to print.
//!
//! A line break in a job's name could add a line to a listing or a header to a mail. An
//! escape sequence could change the reader's terminal. Texts are stored as users wrote them, and pass through
//! this module when they are printed.

use std::borrow::Cow;

/// Replaces each character that is not printable by a question mark, as ls(1) does for file names.
#[must_use]
pub fn printable(text: &str) -> Cow<'_, str> {
    let is_plain = text.bytes().fold(true, |is_plain, byte| is_plain & (b' '..=b'~').contains(&byte));
    if !is_plain && text.contains(is_hidden) { text.replace(is_hidden, "?").into() } else { text.into() }
}

/// Control characters, bytes that are not UTF-8, and those that break lines or change the direction of writing.
fn is_hidden(letter: char) -> bool {
    letter.is_control()
        || crate::raw::is_byte(letter)
        || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_stays_within_its_line() {
        assert_eq!(printable("a\n 7 debug\r\t\0b\u{1b}[2J\u{85}\u{202e}"), "a? 7 debug???b?[2J??");
        assert_eq!(printable("größer 日本 😀"), "größer 日本 😀");
    }
}
