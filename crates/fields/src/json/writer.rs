//! Writes values as JSON or YAML, in pieces.

use std::collections::BTreeMap;
use std::io::{self, Write};

use muster_dialect::printable::escape_controls;
use serde_json::Value as Json;

use super::document::Version;
use super::selection::{Cell, Fields, Picker, Selection};

/// What is collected before it is written, bytes.
const PIECE_BYTES: usize = 64 * 1024;

/// The form of the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notation {
    Json,
    /// JSON in one line.
    Compact,
    /// Block style. Scalars and empty collections are written as in JSON, which is valid YAML.
    Yaml,
}

/// Takes values in the order of the document. After an error of the output, the rest is dropped.
pub struct Writer<'a> {
    pub(super) version: Version,
    /// The resources that the site tracks, in the order of their ids.
    pub(super) tres: &'a [String],
    /// While a run is written that has stored them: the positions that the site's own resources had, from 1.
    pub(super) tres_of_run: Option<BTreeMap<String, u32>>,
    /// The numbers so far that stand for something else.
    pub(super) placeholders: Vec<&'static str>,
    /// Until its list is written. Then `page` describes the result.
    pub(super) selection: Option<&'a Selection>,
    pub(super) page: Option<Json>,
    /// The last key was that of the selection's list.
    is_at_selected: bool,
    /// `piece` is one value, which is not for the output.
    is_capturing: bool,
    notation: Notation,
    out: &'a mut dyn Write,
    piece: Vec<u8>,
    result: io::Result<()>,
    depth: usize,
    /// The innermost object or list has no member yet.
    is_empty: bool,
}

impl<'a> Writer<'a> {
    pub(super) fn new(out: &'a mut dyn Write, notation: Notation, version: Version, tres: &'a [String]) -> Self {
        let piece = if notation == Notation::Yaml { b"%YAML 1.1\n---".to_vec() } else { Vec::new() };
        Self {
            version,
            tres,
            tres_of_run: None,
            placeholders: Vec::new(),
            selection: None,
            page: None,
            is_at_selected: false,
            is_capturing: false,
            notation,
            out,
            piece,
            result: Ok(()),
            depth: 0,
            is_empty: true,
        }
    }

    pub(super) fn finish(mut self) -> io::Result<()> {
        self.piece.extend_from_slice(if self.notation == Notation::Yaml { b"\n...\n" } else { b"\n" });
        self.flush();
        self.result.and_then(|()| self.out.flush())
    }

    /// An object. `members` calls [`Writer::key`] for each.
    pub fn object(&mut self, members: impl FnOnce(&mut Self)) {
        self.open(b'{');
        members(self);
        self.close(*b"{}");
    }

    /// Begins a member of an object. Its value follows. Keys are words of Muster's own, and are not escaped.
    pub fn key(&mut self, key: &str) -> &mut Self {
        self.is_at_selected = self.selection.is_some_and(|selection| selection.list == key);
        self.begin_member();
        // Texts of a fixed length are copied without a call, and keys are most of a long list.
        if self.notation == Notation::Yaml {
            self.piece.extend_from_slice(key.as_bytes());
            self.piece.push(b':');
        } else {
            self.piece.push(b'"');
            self.piece.extend_from_slice(key.as_bytes());
            self.piece.extend_from_slice(b"\":");
        }
        if self.notation == Notation::Json {
            self.piece.push(b' ');
        }
        self
    }

    /// A list with one value for each of `items`, or for those that the document's selection picks.
    pub fn list<T>(&mut self, items: impl IntoIterator<Item = T>, mut value: impl FnMut(&mut Self, T)) {
        let Some(selection) = self.selection.take_if(|_| self.is_at_selected) else {
            return self.whole_list(items, value);
        };
        let mut items = items.into_iter();
        self.selected_list(selection, &mut |out| items.next().map(|item| out.capture(|out| value(out, item))));
    }

    /// For records without a table of fields. Each is written, and read again as a tree.
    fn selected_list(&mut self, selection: &Selection, next: &mut dyn FnMut(&mut Self) -> Option<Vec<u8>>) {
        let mut picker = Picker::new(selection);
        while let Some(text) = next(self) {
            let tree = parse(&text);
            picker.offer(|path| Cell::at(&tree, path), || text);
        }
        let (texts, page) = picker.finish();
        self.page = Some(page);
        self.whole_list(texts, |out, text| out.part(parse(&text), &selection.fields));
    }

    /// For records with a table of fields: the positions and the fields to write. `offer` shows the picker each record.
    pub(super) fn pick(
        &mut self,
        count: usize,
        mut offer: impl FnMut(&Self, &mut Picker<'_, usize>, usize),
    ) -> (Vec<usize>, Fields) {
        let Some(selection) = self.selection.take() else { return ((0..count).collect(), Fields::default()) };
        let mut picker = Picker::new(selection);
        (0..count).for_each(|at| offer(self, &mut picker, at));
        let (positions, page) = picker.finish();
        self.page = Some(page);
        (positions, selection.fields.clone())
    }

    /// What `value` writes, as a tree. The document does not get it.
    pub(super) fn to_tree(&self, value: impl FnOnce(&mut Writer<'_>)) -> Json {
        let mut sink = io::sink();
        let mut writer = Writer::new(&mut sink, Notation::Compact, self.version, self.tres);
        writer.tres_of_run.clone_from(&self.tres_of_run);
        parse(&writer.capture(|out| value(out)))
    }

    fn capture(&mut self, value: impl FnOnce(&mut Self)) -> Vec<u8> {
        let (piece, before) = (std::mem::take(&mut self.piece), (self.notation, self.is_empty));
        (self.notation, self.is_capturing) = (Notation::Compact, true);
        value(self);
        ((self.notation, self.is_empty), self.is_capturing) = (before, false);
        std::mem::replace(&mut self.piece, piece)
    }

    /// The chosen members of a tree.
    pub(super) fn part(&mut self, mut tree: Json, fields: &Fields) {
        fields.prune(&mut tree);
        self.tree(&tree);
    }

    /// Ends the document with an error, because a record cannot be read.
    pub fn fail(&mut self, why: impl ToString) {
        self.result = Err(io::Error::new(io::ErrorKind::InvalidData, why.to_string()));
    }

    fn whole_list<T>(&mut self, items: impl IntoIterator<Item = T>, mut value: impl FnMut(&mut Self, T)) {
        self.open(b'[');
        for item in items {
            self.begin_member();
            if self.notation == Notation::Yaml {
                self.piece.push(b'-');
            }
            value(self, item);
            if self.piece.len() >= PIECE_BYTES && !self.is_capturing && !self.flush() {
                break;
            }
        }
        self.close(*b"[]");
    }

    pub fn text(&mut self, text: &str) {
        if text.is_empty() {
            return self.scalar(b"\"\"");
        }
        let is_plain = |byte: u8| matches!(byte, b' '..=b'~') & (byte != b'"') & (byte != b'\\');
        if !text.bytes().fold(true, |are_plain, byte| are_plain & is_plain(byte)) {
            return self.scalar(escape_controls(&Json::from(text).to_string()).as_bytes());
        }
        self.scalar(b"\"");
        self.piece.extend_from_slice(text.as_bytes());
        self.piece.push(b'"');
    }

    pub fn number(&mut self, number: i64) {
        self.scalar(b"");
        let _ = serde_json::to_writer(&mut self.piece, &number);
    }

    pub fn flag(&mut self, flag: bool) {
        self.scalar(if flag { b"true" } else { b"false" });
    }

    /// Slurm's number that may be missing or infinite.
    pub fn optional(&mut self, number: Option<i64>, infinite: bool) {
        // A job has some thirty of these.
        if self.notation == Notation::Compact && !infinite {
            self.scalar(match number {
                Some(_) => br#"{"set":true,"infinite":false,"number":"#,
                None => br#"{"set":false,"infinite":false,"number":"#,
            });
            self.number(number.unwrap_or(0));
            return self.piece.push(b'}');
        }
        self.object(|out| {
            out.key("set").flag(number.is_some());
            out.key("infinite").flag(infinite);
            out.key("number").number(number.unwrap_or(0));
        });
    }

    /// A value that exists as a tree already.
    pub fn tree(&mut self, tree: &Json) {
        match tree {
            Json::Object(members) => self.object(|out| members.iter().for_each(|(key, it)| out.tree_key(key).tree(it))),
            Json::Array(items) => self.list(items, Self::tree),
            Json::String(text) => self.text(text),
            scalar => {
                self.scalar(b"");
                let _ = serde_json::to_writer(&mut self.piece, scalar);
            }
        }
    }

    /// In YAML, a key such as `200` or `$ref` needs quotes.
    fn tree_key(&mut self, key: &str) -> &mut Self {
        let needs_quotes = self.notation == Notation::Yaml && !key.starts_with(|it: char| it.is_ascii_alphabetic());
        if needs_quotes { self.key(&Json::from(key).to_string()) } else { self.key(key) }
    }

    fn scalar(&mut self, text: &[u8]) {
        if self.notation == Notation::Yaml {
            self.piece.push(b' ');
        }
        self.piece.extend_from_slice(text);
    }

    fn open(&mut self, bracket: u8) {
        if self.notation != Notation::Yaml {
            self.piece.push(bracket);
        }
        (self.depth, self.is_empty) = (self.depth + 1, true);
    }

    fn close(&mut self, brackets: [u8; 2]) {
        self.depth -= 1;
        match (self.notation, std::mem::take(&mut self.is_empty)) {
            (Notation::Yaml, true) => self.scalar(&brackets),
            (Notation::Yaml, false) => {}
            (Notation::Json, false) => {
                self.new_line(self.depth);
                self.piece.push(brackets[1]);
            }
            (Notation::Json | Notation::Compact, _) => self.piece.push(brackets[1]),
        }
    }

    #[inline]
    fn begin_member(&mut self) {
        if !std::mem::take(&mut self.is_empty) && self.notation != Notation::Yaml {
            self.piece.push(b',');
        }
        match self.notation {
            Notation::Json => self.new_line(self.depth),
            Notation::Yaml => self.new_line(self.depth - 1),
            Notation::Compact => {}
        }
    }

    fn new_line(&mut self, depth: usize) {
        self.piece.push(b'\n');
        self.piece.resize(self.piece.len() + 2 * depth, b' ');
    }

    /// Returns whether the output still works.
    fn flush(&mut self) -> bool {
        if self.result.is_ok() {
            self.result = self.out.write_all(&self.piece);
        }
        self.piece.clear();
        self.result.is_ok()
    }
}

fn parse(written: &[u8]) -> Json {
    serde_json::from_slice(written).expect("a writer writes JSON")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn written(notation: Notation, tree: &Json) -> String {
        let mut text = Vec::new();
        let mut out = Writer::new(&mut text, notation, Version::NEWEST, &[]);
        out.tree(tree);
        out.finish().unwrap();
        String::from_utf8(text).unwrap()
    }

    #[test]
    fn json_is_that_of_a_library_also_across_pieces() {
        let tree =
            json!({ "jobs": vec![json!({ "a": ["x\n\"y", ""], "b": [], "c": {}, "d": -1.5, "e": null }); 2_000] });
        assert_eq!(written(Notation::Json, &tree), format!("{tree:#}\n"));
        assert_eq!(written(Notation::Compact, &tree), format!("{tree}\n"));
    }

    #[test]
    fn an_optional_number_is_the_same_in_one_line() {
        for (number, infinite) in [(None, false), (None, true), (Some(0), false), (Some(-12), false)] {
            let [pretty, compact] = [Notation::Json, Notation::Compact].map(|notation| {
                let mut text = Vec::new();
                let mut out = Writer::new(&mut text, notation, Version::NEWEST, &[]);
                out.list([number; 2], |out, number| out.optional(number, infinite));
                out.finish().unwrap();
                String::from_utf8(text).unwrap().replace([' ', '\n'], "")
            });
            assert_eq!(compact, pretty);
        }
    }

    #[test]
    fn yaml_has_blocks_and_quoted_texts() {
        let tree = json!({ "jobs": [{ "a": ["x\n\"y"], "b": [] }], "n": 1 });
        let text = "%YAML 1.1\n---\njobs:\n  -\n    a:\n      - \"x\\n\\\"y\"\n    b: []\nn: 1\n...\n";
        assert_eq!(written(Notation::Yaml, &tree), text);
    }

    #[test]
    fn yaml_escapes_what_only_json_allows() {
        let text = "%YAML 1.1\n---\n\"200\": \"é\\u007f\\u0085\"\n...\n";
        assert_eq!(written(Notation::Yaml, &json!({ "200": "é\u{7f}\u{85}" })), text);
    }

    #[test]
    fn a_closed_output_ends_an_endless_list_with_its_error() {
        let mut full: &mut [u8] = &mut [0; 10];
        let mut out = Writer::new(&mut full, Notation::Json, Version::NEWEST, &[]);
        out.list(0.., Writer::number);
        assert_eq!(out.finish().unwrap_err().kind(), io::ErrorKind::WriteZero);
    }
}
