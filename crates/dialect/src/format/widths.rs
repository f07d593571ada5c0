//! sacct's `--format=name[%[-]width],…`, and its listings without padding: `-p`, `-P`, `--delimiter`.

use super::{COLUMNS_MAX, Column, Format, Piece, WIDTH_MAX, Width};

/// Reads a user's list. `find` returns the columns for a name: one column with its default width, or several.
#[must_use]
pub fn parse_widths<F>(text: &str, find: impl Fn(&str) -> Vec<Column<F>>) -> Format<F> {
    let mut format = Format { pieces: Vec::new(), unknown: Vec::new() };
    for item in text.split(',').map(str::trim).filter(|item| !item.is_empty()).take(COLUMNS_MAX) {
        let (name, width) = item.split_once('%').unwrap_or((item, ""));
        let columns = find(name);
        if columns.is_empty() {
            format.unknown.push(name.to_owned());
        }
        let (right, digits) = width.strip_prefix('-').map_or((true, width), |digits| (false, digits));
        let given = digits.parse::<usize>().ok().filter(|width| *width > 0);
        let wide = given.map(|width| Width::Fixed(width.min(WIDTH_MAX)));
        format.pieces.extend(columns.into_iter().map(|column| match wide {
            Some(width) => Piece::Column(Column { width, right, ..column }),
            None => Piece::Column(column),
        }));
    }
    format.pieces.truncate(COLUMNS_MAX);
    format
}

impl<F> Format<F> {
    /// Whole texts with a delimiter between them, and with `at_end` after the last too.
    #[must_use]
    pub fn separated(mut self, delimiter: &str, at_end: bool) -> Self {
        let last = self.pieces.len().saturating_sub(1);
        for (at, piece) in self.pieces.iter_mut().enumerate() {
            if let Piece::Column(column) = piece {
                column.width = Width::Free;
                column.suffix = if at < last || at_end { delimiter.to_owned() } else { String::new() };
            }
        }
        self
    }
}
