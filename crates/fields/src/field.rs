//! The fields of a record, each once: its names, its title, and how its value is taken.

use muster_dialect::format::{Format, parse_built_in, parse_letters, parse_names};

use crate::key::{Key, Shape};
use crate::value::Value;

/// The record in one line of a listing.
pub trait Record: 'static {
    /// How a field takes its value: a function, most of the time.
    type Take: Copy + 'static;

    fn value(&self, take: Self::Take) -> Value<'_>;
}

/// A field of a listing.
pub struct Field<R: Record> {
    /// As `-O` and `--format` name it, in any case. Empty: it is no column.
    pub name: &'static str,
    /// As `-o` names it.
    pub letter: Option<char>,
    pub header: &'static str,
    /// Text for a record without a value.
    pub absent: &'static str,
    /// Every record has it: the short rows of squeue, and `ALL` of sacct.
    pub usual: bool,
    pub take: R::Take,
    pub(crate) json: Option<Key>,
    /// `scontrol show` prints `KEY=value` at the `*` of its template, if there is a value.
    pub(crate) shown: Option<&'static str>,
    /// Only in the table of jobs.
    pub(crate) history: Option<InHistory>,
    /// Only in the table of jobs.
    pub(crate) scripts: InScripts,
}

/// The members of `job_rec` that have the value of a column.
#[derive(Clone, Copy)]
pub(crate) struct InScripts {
    pub(crate) names: &'static [&'static str],
    pub(crate) is_number: bool,
}

/// The column of sacct that has the same value for a job, and none for a step.
#[derive(Clone, Copy)]
pub(crate) struct InHistory {
    pub(crate) name: &'static str,
    pub(crate) width: usize,
    pub(crate) json: Option<Key>,
}

impl<R: Record> Field<R> {
    /// A field of which nothing is known where there is no value.
    pub(crate) const fn new(letter: Option<char>, name: &'static str, header: &'static str, take: R::Take) -> Self {
        let scripts = InScripts { names: &[], is_number: false };
        Self {
            name,
            letter,
            header,
            absent: "N/A",
            usual: false,
            take,
            json: None,
            shown: None,
            history: None,
            scripts,
        }
    }

    /// Sets another text for a missing value.
    pub(crate) const fn or(mut self, absent: &'static str) -> Self {
        self.absent = absent;
        self
    }

    /// See [`Field::usual`].
    pub(crate) const fn usual(mut self) -> Self {
        self.usual = true;
        self
    }

    /// Its place in the record's JSON, such as `time/start`.
    pub(crate) const fn json(mut self, path: &'static str, shape: Shape) -> Self {
        self.json = Some(Key::new(path, shape));
        self
    }

    /// The first version of JSON that has it.
    pub(crate) const fn since(mut self, version: u8) -> Self {
        self.json.as_mut().expect("`json` comes first").since = version;
        self
    }

    /// The last version of JSON that has it.
    pub(crate) const fn until(mut self, version: u8) -> Self {
        self.json.as_mut().expect("`json` comes first").until = version;
        self
    }

    /// See [`Field::shown`].
    pub(crate) const fn shown(mut self, key: &'static str) -> Self {
        self.shown = Some(key);
        self
    }
}

/// The fields that a listing's format can name.
pub struct Columns<R: Record> {
    pub fields: &'static [Field<R>],
    /// Other spellings of names, which Slurm takes without documenting them.
    pub aliases: &'static [(&'static str, &'static str)],
    /// The format of `%all`.
    pub all: &'static str,
}

impl<R: Record> Columns<R> {
    /// `-o`.
    pub fn letters(&self, text: &str) -> Format<&'static Field<R>> {
        let text = if text.eq_ignore_ascii_case("%all") { self.all } else { text };
        parse_letters(text, |letter| by_letter(self.fields, letter))
    }

    /// `-O`.
    pub fn names(&self, text: &str) -> Format<&'static Field<R>> {
        let alias = |name: &str| self.aliases.iter().find(|(alias, _)| alias.eq_ignore_ascii_case(name));
        parse_names(text, |name| by_name(self.fields, alias(name).map_or(name, |(_, means)| means)))
    }

    /// A command's own format.
    pub fn built_in(&self, text: &str) -> Format<&'static Field<R>> {
        parse_built_in(text, |letter| by_letter(self.fields, letter))
    }
}

/// The field of a letter.
pub(crate) fn by_letter<R: Record>(fields: &'static [Field<R>], letter: char) -> Option<&'static Field<R>> {
    fields.iter().find(|field| field.letter == Some(letter))
}

/// The field of a name, in any case.
pub(crate) fn by_name<R: Record>(fields: &'static [Field<R>], name: &str) -> Option<&'static Field<R>> {
    fields.iter().find(|field| !name.is_empty() && field.name.eq_ignore_ascii_case(name))
}
