//! Cells and numbers of a table, as programs and spreadsheets save them.

/// The characters that stand between thousands in some language.
const GROUP_MARKS: [char; 7] = ['.', ',', ' ', '\u{a0}', '\u{202f}', '\'', '’'];

/// The character before the fraction of a number. The other one can separate thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DecimalMark {
    Point,
    Comma,
}

/// A number that is finite and not negative.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Number {
    pub(crate) value: f64,
    /// The other decimal mark gives another value, as in `1.200`.
    pub(crate) is_ambiguous: bool,
}

impl DecimalMark {
    /// Spreadsheets separate columns with semicolons in the languages that have a decimal comma.
    pub(crate) fn usual_with(separator: &str) -> Self {
        if separator == ";" { Self::Comma } else { Self::Point }
    }

    /// The mark that a number proves, because the other one makes no sense in it: `0.5`, `1.200,5`.
    pub(crate) fn shown_by(text: &str) -> Option<Self> {
        match (Self::Point.value_of(text), Self::Comma.value_of(text)) {
            (Some(_), None) => Some(Self::Point),
            (None, Some(_)) => Some(Self::Comma),
            _ => None,
        }
    }

    /// Reads a number with either mark. This mark decides if both make sense.
    pub(crate) fn read(self, text: &str) -> Option<Number> {
        if let Ok(whole) = text.parse::<u32>() {
            return Some(Number { value: whole.into(), is_ambiguous: false });
        }
        let other = if self == Self::Point { Self::Comma } else { Self::Point };
        match (self.value_of(text), other.value_of(text)) {
            (Some(value), Some(other)) => Some(Number { value, is_ambiguous: value != other }),
            (own, other) => Some(Number { value: own.or(other)?, is_ambiguous: false }),
        }
    }

    /// The warning about an ambiguous number.
    pub(crate) fn doubt(self) -> &'static str {
        match self {
            Self::Point => "is ambiguous, and was read with a decimal point: write numbers without separators",
            Self::Comma => "is ambiguous, and was read with a decimal comma: write numbers without separators",
        }
    }

    fn value_of(self, text: &str) -> Option<f64> {
        let mark = if self == Self::Point { '.' } else { ',' };
        let plain = match text.split_once(mark) {
            Some((whole, fraction)) => format!("{}.{fraction}", ungrouped(whole)?),
            None => ungrouped(text)?,
        };
        plain.parse().ok().filter(|value: &f64| value.is_finite() && *value >= 0.0)
    }
}

/// The cells of a line, without the blanks and quotes around them. A separator between quotes belongs to its cell.
pub(crate) fn cells<'l>(line: &'l str, separator: &str) -> Vec<&'l str> {
    let mut cells = Vec::new();
    let mut rest = Some(line);
    while let Some(text) = rest {
        let (cell, after) = quoted_cell(text, separator).unwrap_or_else(|| plain_cell(text, separator));
        cells.push(cell.trim());
        rest = after;
    }
    cells
}

/// Whether two names have the same letters and digits: `Alloc Nodes` is `AllocNodes`.
pub(crate) fn is_same_name(one: &str, other: &str) -> bool {
    letters(one).eq(letters(other))
}

/// Whether a line has values. A spreadsheet saves an empty row as bare separators, and may begin with `sep=;`.
pub(crate) fn has_values(line: &str) -> bool {
    line.contains(char::is_alphanumeric) && !line.trim_start_matches('"').starts_with("sep=")
}

fn letters(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|letter| letter.is_alphanumeric()).map(|letter| letter.to_ascii_lowercase())
}

/// The first cell, and the text behind its separator.
fn plain_cell<'l>(text: &'l str, separator: &str) -> (&'l str, Option<&'l str>) {
    text.split_once(separator).map_or((text, None), |(cell, rest)| (cell, Some(rest)))
}

/// As [`plain_cell`], if quotes enclose the whole cell. `sacct` prints a quote in a job's name as it is.
fn quoted_cell<'l>(text: &'l str, separator: &str) -> Option<(&'l str, Option<&'l str>)> {
    let inner = text.trim_start_matches(' ').strip_prefix('"')?;
    // Quotes inside the cell are doubled, so only every second one can close it.
    for (at, _) in inner.match_indices('"').step_by(2) {
        let after = inner[at + 1..].trim_start_matches([' ', '\r']);
        if after.is_empty() || after.starts_with(separator) {
            return Some((&inner[..at], after.strip_prefix(separator)));
        }
    }
    None
}

/// The whole part of a number without the marks between its thousands. `None`: a mark stands elsewhere.
fn ungrouped(whole: &str) -> Option<String> {
    let Some((first, rest)) = whole.split_once(GROUP_MARKS) else { return Some(whole.to_owned()) };
    let is_digits = |group: &str| group.bytes().all(|byte| byte.is_ascii_digit());
    let begins_well = (1..=3).contains(&first.len()) && is_digits(first) && !first.starts_with('0');
    if !begins_well || !rest.split(GROUP_MARKS).all(|group| group.len() == 3 && is_digits(group)) {
        return None;
    }
    Some(whole.replace(GROUP_MARKS, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_read_in_the_forms_of_each_language() {
        for text in ["1200", "1200.0", "1200,0", "1.2e3", "1,2E+03", "1.200,00", "1,200.0", "1\u{a0}200", "1'200"] {
            for mark in [DecimalMark::Point, DecimalMark::Comma] {
                assert_eq!(mark.read(text), Some(Number { value: 1_200.0, is_ambiguous: false }), "{text}");
            }
        }
        assert_eq!(DecimalMark::Point.read("1.200"), Some(Number { value: 1.2, is_ambiguous: true }));
        assert_eq!(DecimalMark::Comma.read("1.200"), Some(Number { value: 1_200.0, is_ambiguous: true }));
        for text in ["", "-1", "NaN", "inf", "12 s", "1.2.3", "1 2", "1.12.2026"] {
            assert_eq!(DecimalMark::Point.read(text), None, "{text}");
        }
    }

    #[test]
    fn only_quotes_around_a_whole_cell_hide_a_separator() {
        assert_eq!(cells(r#" a , "b, ""c"", d" ,"","#, ","), ["a", r#"b, ""c"", d"#, "", ""]);
        assert_eq!(cells(r#""a|5" disk|b"#, "|"), ["\"a", "5\" disk", "b"]);
    }
}
