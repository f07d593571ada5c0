//! Records to lines: sorted, under their titles.

use std::cmp::Ordering;

use muster_dialect::date;
use muster_dialect::format::Format;

use super::printer::FieldPrinter;
use crate::field::{Field, Record, by_letter};

/// The lines before the records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Titles {
    None,
    Headers,
    /// sacct: above dashes.
    Underlined,
    /// sacct's listings without padding: whole names.
    Names,
}

/// Columns and order of a listing.
pub struct Listing<R: Record> {
    pub format: Format<&'static Field<R>>,
    /// Each key with whether it is turned round.
    pub order: Vec<(&'static Field<R>, bool)>,
    pub titles: Titles,
    /// Whether the cluster's time is printed first: `-l`, `-i`.
    pub dated: bool,
}

/// The keys of `-S`: letters of `-o`, of which a `-` turns the next one round.
pub fn order<R: Record>(keys: &str, fields: &'static [Field<R>]) -> Vec<(&'static Field<R>, bool)> {
    let mut order = Vec::new();
    let mut turned = false;
    for letter in keys.chars().filter(|letter| !matches!(letter, ',' | '+' | ' ' | '%')) {
        match letter {
            '-' => turned = true,
            letter => {
                let turned = std::mem::take(&mut turned);
                order.extend(by_letter(fields, letter).map(|field| (field, turned)));
            }
        }
    }
    order
}

impl<R: Record> Listing<R> {
    /// Sorts by each key in turn. Equal records keep their order.
    pub fn sort(&self, records: &mut [R]) {
        // Records are large and values are computed, so each value is taken once and each record is moved once.
        let column = |field: &Field<R>| records.iter().map(|record| record.value(field.take)).collect::<Vec<_>>();
        let keys: Vec<_> = self.order.iter().map(|(field, turned)| (column(field), *turned)).collect();
        let mut order: Vec<usize> = (0..records.len()).collect();
        order.sort_by(|a, b| {
            let mut results = keys.iter().map(|(values, turned)| {
                let result = values[*a].compare(&values[*b]);
                if *turned { result.reverse() } else { result }
            });
            results.find(|result| result.is_ne()).unwrap_or(Ordering::Equal)
        });
        drop(keys);
        permute(records, order);
    }

    /// Titles and lines.
    pub fn print(&self, records: &[R], printer: &FieldPrinter) -> String {
        let mut text = String::new();
        if self.dated && self.titles != Titles::None {
            text += &date::asctime((printer.now_ms / 1000) as i64, &printer.zone);
            text.push('\n');
        }
        text += &self.head();
        for record in records {
            self.format.add_row(&mut text, |field| printer.field(field, record));
            text.push('\n');
        }
        text
    }

    fn head(&self) -> String {
        let headers = || self.format.header(|field| field.header);
        match self.titles {
            Titles::None => String::new(),
            Titles::Headers => headers() + "\n",
            Titles::Underlined => format!("{}\n{}\n", headers(), self.format.dashes()),
            Titles::Names => self.format.header(|field| field.name) + "\n",
        }
    }
}

/// Moves the record at `order[i]` to position `i`, one cycle of the permutation after the other.
fn permute<R>(records: &mut [R], mut order: Vec<usize>) {
    for start in 0..records.len() {
        let mut at = start;
        while order[at] != start {
            let from = std::mem::replace(&mut order[at], at);
            records.swap(at, from);
            at = from;
        }
        order[at] = at;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_follow_a_permutation_with_several_cycles() {
        let mut records = *b"abcdef";
        permute(&mut records, vec![2, 4, 5, 3, 1, 0]);
        assert_eq!(&records, b"cefdba");
    }
}
