//! Lines from columns.

use std::borrow::Cow;

use super::{Column, Format, Piece, Width};
use crate::printable::printable;

/// Narrowest column of [`Width::Longest`]: `PARTITION`.
const LONGEST_MIN: usize = 9;

impl<F> Format<F> {
    /// The line of titles.
    #[must_use]
    pub fn header(&self, title: impl Fn(&F) -> &str) -> String {
        self.line(|column, line| append(line, column, title(&column.field), false))
    }

    /// The line of dashes below sacct's titles.
    #[must_use]
    pub fn dashes(&self) -> String {
        self.line(|column, line| {
            if let Width::Fixed(width) = column.width {
                line.push_str(&"-".repeat(width));
            }
        })
    }

    /// One line. `cell` returns the complete text of a field.
    #[must_use]
    pub fn row(&self, mut cell: impl FnMut(&F) -> String) -> String {
        let mut line = String::new();
        self.add_row(&mut line, |field| cell(field).into());
        line
    }

    /// The same at the end of `out`.
    pub fn add_row<'a>(&self, out: &mut String, mut cell: impl FnMut(&F) -> Cow<'a, str>) {
        self.add_line(out, |column, out| append(out, column, &printable(&cell(&column.field)), column.marks_cut));
    }

    fn line(&self, write: impl FnMut(&Column<F>, &mut String)) -> String {
        let mut line = String::new();
        self.add_line(&mut line, write);
        line
    }

    fn add_line(&self, out: &mut String, mut write: impl FnMut(&Column<F>, &mut String)) {
        for piece in &self.pieces {
            match piece {
                Piece::Literal(text) => out.push_str(text),
                Piece::Column(column) => {
                    write(column, out);
                    out.push_str(&column.suffix);
                }
            }
        }
    }

    pub fn fields(&self) -> impl Iterator<Item = &F> {
        self.pieces.iter().filter_map(|piece| match piece {
            Piece::Column(column) => Some(&column.field),
            Piece::Literal(_) => None,
        })
    }

    /// Fixes the width of columns that are as wide as the longest text; `longest` knows it for some fields, in characters.
    pub fn fit(&mut self, longest: impl Fn(&F) -> Option<usize>) {
        for piece in &mut self.pieces {
            if let Piece::Column(column) = piece
                && column.width == Width::Longest
                && let Some(longest) = longest(&column.field)
            {
                column.width = Width::Fixed(longest.max(LONGEST_MIN));
            }
        }
    }
}

fn append<F>(line: &mut String, column: &Column<F>, text: &str, mark: bool) {
    let width = match column.width {
        Width::Free => return line.push_str(text),
        Width::Fixed(width) => width,
        Width::Longest => text.chars().count().max(LONGEST_MIN),
    };
    let Some(blanks) = width.checked_sub(text.chars().count()) else {
        // The first `width` characters, or one less and a mark.
        return line.extend(text.chars().take(width - usize::from(mark)).chain(mark.then_some('+')));
    };
    let [before, after] = if column.right { [blanks, 0] } else { [0, blanks] };
    pad(line, before);
    line.push_str(text);
    pad(line, after);
}

fn pad(line: &mut String, mut blanks: usize) {
    const BLANKS: &str = "                                ";
    while blanks > 0 {
        line.push_str(&BLANKS[..blanks.min(BLANKS.len())]);
        blanks = blanks.saturating_sub(BLANKS.len());
    }
}
