//! `-O name[:[.][width][text]],…`.

use super::letters::{fixed_width, on_the_right};
use super::{COLUMNS_MAX, Column, Format, Piece, Width};

/// Default width of a column.
const WIDTH_DEFAULT: usize = 20;

/// A user's list. Unknown names are left out.
#[must_use]
pub fn parse_names<F>(text: &str, find: impl Fn(&str) -> Option<F>) -> Format<F> {
    let mut format = Format { pieces: Vec::new(), unknown: Vec::new() };
    for item in text.split(',').filter(|item| !item.is_empty()).take(COLUMNS_MAX) {
        let (name, layout) = item.split_once(':').map_or((item, None), |(name, layout)| (name, Some(layout)));
        let Some(field) = find(name) else {
            format.unknown.push(name.to_owned());
            continue;
        };
        let (right, width, suffix) = layout.map_or((false, Width::Fixed(WIDTH_DEFAULT), ""), |layout| {
            let (right, rest) = on_the_right(layout);
            let (width, suffix) = fixed_width(rest);
            (right, width, suffix)
        });
        let column = Column { field, width, right, suffix: suffix.to_owned(), marks_cut: false };
        format.pieces.push(Piece::Column(column));
    }
    format
}
