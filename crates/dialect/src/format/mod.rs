//! Output formats: squeue's and sinfo's `-o "%.18i %.9P"` and `-O name:width`, sacct's `--format=JobID%20,State`.
//!
//! A format is parsed once into columns. Which fields there are and what they print is the caller's business: `F` is its field.

mod letters;
mod names;
mod render;
mod widths;

pub use letters::{parse_built_in, parse_letters};
pub use names::parse_names;
pub use widths::parse_widths;

/// Widest column that is honoured, in characters; wider ones are cut to it.
pub const WIDTH_MAX: usize = 16_384;

/// Most columns that are honoured; later ones are left out.
pub const COLUMNS_MAX: usize = 1_024;

/// How wide a column is, in characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Width {
    /// As wide as its text.
    Free,
    /// Cut and padded.
    Fixed(usize),
    /// `#` in built-in formats: as wide as the longest text, see [`Format::fit`].
    Longest,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column<F> {
    pub field: F,
    pub width: Width,
    /// Padded on the left.
    pub right: bool,
    /// Text up to the next column.
    pub suffix: String,
    /// sacct's: a text that was cut ends with `+`.
    pub marks_cut: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Piece<F> {
    Column(Column<F>),
    /// Text of the user's, also a column that is unknown.
    Literal(String),
}

/// A parsed format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Format<F> {
    pub pieces: Vec<Piece<F>>,
    /// Letters and names that are no field's. The listing goes on without them, but for sacct's.
    pub unknown: Vec<String>,
}

#[cfg(test)]
mod tests;
