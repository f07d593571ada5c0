//! `-o "%[[.]width]letter[text]…"`.

use super::{COLUMNS_MAX, Column, Format, Piece, WIDTH_MAX, Width};

/// A user's format. An unknown letter stays as it was written.
#[must_use]
pub fn parse_letters<F>(text: &str, find: impl Fn(char) -> Option<F>) -> Format<F> {
    parse(text, find, false)
}

/// A command's own format, where `#` in place of a width means "as wide as the longest".
#[must_use]
pub fn parse_built_in<F>(text: &str, find: impl Fn(char) -> Option<F>) -> Format<F> {
    parse(text, find, true)
}

fn parse<F>(text: &str, find: impl Fn(char) -> Option<F>, built_in: bool) -> Format<F> {
    let mut format = Format { pieces: Vec::new(), unknown: Vec::new() };
    let (prefix, rest) = text.split_at(text.find('%').unwrap_or(text.len()));
    if !prefix.is_empty() {
        format.pieces.push(Piece::Literal(prefix.to_owned()));
    }
    // `%%` is no escape: empty specifications vanish.
    for spec in rest.split('%').filter(|spec| !spec.is_empty()).take(COLUMNS_MAX) {
        match column(spec, &find, built_in) {
            Ok(column) => format.pieces.push(Piece::Column(column)),
            Err(letter) => {
                format.unknown.push(letter);
                format.pieces.push(Piece::Literal(format!("%{spec}")));
            }
        }
    }
    format
}

/// The column, or the letter that is unknown.
fn column<F>(spec: &str, find: impl Fn(char) -> Option<F>, built_in: bool) -> Result<Column<F>, String> {
    let (right, rest) = on_the_right(spec);
    let (width, rest) = match rest.strip_prefix('#').filter(|_| built_in) {
        Some(rest) => (Width::Longest, rest),
        None => fixed_width(rest),
    };
    let letter = rest.chars().next().ok_or_else(String::new)?;
    let field = find(letter).ok_or_else(|| letter.to_string())?;
    Ok(Column { field, width, right, suffix: rest[letter.len_utf8()..].to_owned(), marks_cut: false })
}

/// Whether a dot asks for it, and what follows.
pub(super) fn on_the_right(text: &str) -> (bool, &str) {
    text.strip_prefix('.').map_or((false, text), |rest| (true, rest))
}

/// Leading digits. Without digits or with 0, the width is not fixed.
pub(super) fn fixed_width(text: &str) -> (Width, &str) {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let width = match digits.trim_start_matches('0') {
        "" => Width::Free,
        digits => Width::Fixed(digits.parse().map_or(WIDTH_MAX, |width: usize| width.min(WIDTH_MAX))),
    };
    (width, rest)
}
