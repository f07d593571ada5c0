//! The JSON object of a record, from the rows of its table.

use super::document::Version;
use super::selection::{Cell, Fields};
use super::writer::Writer;
use crate::field::{Field, Record};
use crate::key::{Key, Shape};

/// The members of an object by name. Made once for all records of a listing.
pub(super) struct Object<R: Record>(Vec<(&'static str, Member<R>)>);

enum Member<R: Record> {
    Value(R::Take, Shape),
    /// A value of which only some members are chosen.
    Part(R::Take, Shape, Fields),
    Object(Object<R>),
}

impl<R: Record> Object<R> {
    pub(super) fn of(tables: &[&[Field<R>]], version: Version) -> Self {
        Self::of_keys(tables.iter().copied().flatten().filter_map(|field| Some((field.json?, field.take))), version)
    }

    pub(super) fn of_keys(keys: impl Iterator<Item = (Key, R::Take)>, Version(version): Version) -> Self {
        let mut object = Self(Vec::new());
        for (key, take) in keys.filter(|(key, _)| (key.since..=key.until).contains(&version)) {
            object.insert(key.path, Member::Value(take, key.shape));
        }
        object
    }

    fn insert(&mut self, path: &'static str, member: Member<R>) {
        let (name, below) = path.split_once('/').map_or((path, None), |(name, below)| (name, Some(below)));
        match (self.0.binary_search_by_key(&name, |(name, _)| name), below) {
            (Err(at), None) => self.0.insert(at, (name, member)),
            (Err(at), Some(_)) => {
                self.0.insert(at, (name, Member::Object(Self(Vec::new()))));
                self.insert(path, member);
            }
            (Ok(at), _) => match (&mut self.0[at].1, below) {
                (Member::Object(inner), Some(below)) => inner.insert(below, member),
                _ => unreachable!("a test makes each object, and finds two rows with the path {path}"),
            },
        }
    }

    /// The object with only the chosen members.
    pub(super) fn only(self, fields: &Fields) -> Self {
        let chosen = |(name, member)| match (member, fields.below(name)?) {
            (Member::Value(take, shape), below) if !below.is_all() => Some((name, Member::Part(take, shape, below))),
            (Member::Object(inner), below) => Some((name, Member::Object(inner.only(&below)))),
            (member, _) => Some((name, member)),
        };
        Self(self.0.into_iter().filter_map(chosen).collect())
    }

    /// The value at a path with dots.
    pub(super) fn cell(&self, out: &Writer<'_>, record: &R, path: &str) -> Cell {
        let (name, below) = path.split_once('.').unwrap_or((path, ""));
        match self.0.binary_search_by_key(&name, |(name, _)| name).map(|at| &self.0[at].1) {
            Ok(Member::Value(take, shape) | Member::Part(take, shape, _)) => {
                shape.cell(out, &record.value(*take), below)
            }
            Ok(Member::Object(inner)) => inner.cell(out, record, below),
            Err(_) => Cell::Missing,
        }
    }

    pub(super) fn write(&self, out: &mut Writer<'_>, record: &R) {
        out.object(|out| self.write_members(out, record));
    }

    /// For an object that has further members.
    pub(super) fn write_members(&self, out: &mut Writer<'_>, record: &R) {
        for (name, member) in &self.0 {
            match member {
                Member::Value(take, shape) => shape.write(out.key(name), &record.value(*take)),
                Member::Part(take, shape, fields) => shape.write_part(out.key(name), &record.value(*take), fields),
                Member::Object(inner) => inner.write(out.key(name), record),
            }
        }
    }
}
