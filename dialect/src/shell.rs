//! Texts for a POSIX shell.

/// `text` as one word, whatever it contains.
#[must_use]
pub fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}
