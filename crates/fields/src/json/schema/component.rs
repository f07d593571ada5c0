//! A row in the tables of schemas.

use super::members::Described;
use crate::json::Writer;

/// An object that has a name in the OpenAPI document.
pub(super) struct Component {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    pub(super) source: Source,
    /// Words of the form `PATH:TYPE`, or `PATH,PATH:TYPE`. A `*` at the end of a path stands for any rest. A type is
    /// the name of a component or a list, or a word that `Schemas::of_type` knows, such as `text`.
    types: &'static str,
    /// The members that a table of fields describes.
    pub(super) described: fn() -> Vec<Described>,
    pub(super) is_nullable: bool,
}

/// What decides which members an object has.
pub(super) enum Source {
    /// This function writes a specimen.
    Writer(fn(&mut Writer<'_>)),
    /// The specimen of another component contains one.
    Part,
    /// The row lists all members.
    Row,
}

/// The name of a list, and the type of its items.
pub(super) type List = (&'static str, &'static str);

/// A document. `types` has only those that the specimen does not show.
pub(super) const fn written(
    name: &'static str,
    about: &'static str,
    write: fn(&mut Writer<'_>),
    types: &'static str,
) -> Component {
    Component { source: Source::Writer(write), ..declared(name, about, types) }
}

/// An object within a written document.
pub(super) const fn part(name: &'static str, about: &'static str, types: &'static str) -> Component {
    Component { source: Source::Part, ..declared(name, about, types) }
}

/// The body of a request, or a short answer that its operation writes itself.
pub(super) const fn declared(name: &'static str, about: &'static str, types: &'static str) -> Component {
    Component { name, about, source: Source::Row, types, described: Vec::new, is_nullable: false }
}

impl Component {
    pub(super) const fn described(self, described: fn() -> Vec<Described>) -> Self {
        Self { described, ..self }
    }

    pub(super) const fn nullable(self) -> Self {
        Self { is_nullable: true, ..self }
    }

    /// Each path of the row with its type.
    pub(super) fn types(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let words = self.types.split_whitespace().map(|word| word.split_once(':').expect("a test reads each row"));
        words.flat_map(|(paths, kind)| paths.split(',').map(move |path| (path, kind)))
    }

    pub(super) fn type_at(&self, path: &str) -> Option<&'static str> {
        let matches = |known: &str| known.strip_suffix('*').map_or(known == path, |start| path.starts_with(start));
        self.types().find_map(|(known, kind)| matches(known).then_some(kind))
    }
}
