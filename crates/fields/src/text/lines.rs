//! Records to lines: sorted, under their titles.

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
        records.sort_by_cached_key(|record| {
            let mut key = Vec::new();
            self.add_sort_key(&mut key, record);
            key
        });
    }

    /// Adds bytes that sort as the record does.
    pub fn add_sort_key(&self, key: &mut Vec<u8>, record: &R) {
        for (field, is_turned) in &self.order {
            let start = key.len();
            record.value(field.take).add_sort_key(key);
            if *is_turned {
                key[start..].iter_mut().for_each(|byte| *byte = !*byte);
            }
        }
    }

    /// Titles and lines.
    pub fn print(&self, records: &[R], printer: &FieldPrinter) -> String {
        let mut text = self.top(printer);
        records.iter().for_each(|record| self.add_line(&mut text, record, printer));
        text
    }

    /// What comes before the first record.
    pub fn top(&self, printer: &FieldPrinter) -> String {
        match self.dated && self.titles != Titles::None {
            true => date::asctime((printer.now_ms / 1000) as i64, &printer.zone) + "\n" + &self.head(),
            false => self.head(),
        }
    }

    pub fn add_line(&self, text: &mut String, record: &R, printer: &FieldPrinter) {
        self.format.add_row(text, |field| printer.field(field, record));
        text.push('\n');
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
