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

/// For a whole output: keeps line ends and tabs, and writes the other control characters as `\u001b`.
/// JSON and YAML have the same notation, so a document keeps its values.
#[must_use]
pub fn escape_controls(text: &str) -> Cow<'_, str> {
    let is_plain = text.bytes().fold(true, |is_plain, byte| is_plain & matches!(byte, b' '..=b'~' | b'\n'));
    if is_plain {
        return text.into();
    }
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        if needs_escape(letter) {
            escaped += &format!("\\u{:04x}", u32::from(letter));
        } else {
            escaped.push(letter);
        }
    }
    escaped.into()
}

fn needs_escape(letter: char) -> bool {
    match letter {
        '\n' | '\t' => false,
        // YAML forbids these two.
        '\u{fffe}' | '\u{ffff}' => true,
        // The stand-in for a byte does not fit into four digits, and no terminal obeys it.
        _ => is_hidden(letter) && !crate::raw::is_byte(letter),
    }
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
    fn a_whole_output_keeps_its_lines_and_letters() {
        assert_eq!(escape_controls("\r\u{1b}[2J\u{7f}\u{9b}\u{202e}"), r"\u000d\u001b[2J\u007f\u009b\u202e");
        let ordinary = "größer\t日本 👩\u{200d}🔬 \\ \u{10fff6}\n";
        assert_eq!(escape_controls(ordinary), ordinary);
    }

    #[test]
    fn a_text_stays_within_its_line() {
        assert_eq!(printable("a\n 7 debug\r\t\0b\u{1b}[2J\u{85}\u{202e}"), "a? 7 debug???b?[2J??");
        assert_eq!(printable("größer 日本 😀"), "größer 日本 😀");
    }
}
