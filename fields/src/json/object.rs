//! The JSON object of a record, from the rows of its table.

use super::document::Version;
use super::writer::Writer;
use crate::field::{Field, Record};
use crate::key::{Key, Shape};

/// The members of an object by name. Made once for all records of a listing.
pub(super) struct Object<R: Record>(Vec<(&'static str, Member<R>)>);

enum Member<R: Record> {
    Value(R::Take, Shape),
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

    pub(super) fn write(&self, out: &mut Writer<'_>, record: &R) {
        out.object(|out| self.write_members(out, record));
    }

    /// For an object that has further members.
    pub(super) fn write_members(&self, out: &mut Writer<'_>, record: &R) {
        for (name, member) in &self.0 {
            match member {
                Member::Value(take, shape) => shape.write(out.key(name), &record.value(*take)),
                Member::Object(inner) => inner.write(out.key(name), record),
            }
        }
    }
}
