//! An object of a request, whose fields are taken by their path.

use std::collections::BTreeMap;

use muster_dialect::errno;

use crate::note::Problem;
use crate::request::{Amount, Member, Warnings};

/// The name of a posted record. It is copied for each item of the record's lists.
const NAME_BYTES_MAX: usize = 256;
/// Names in one member of a posted record.
const NAMES_MAX: usize = 100_000;

/// The fields that are not taken yet, by paths such as `default/qos`.
pub(super) struct Record<'a, 'w> {
    fields: BTreeMap<String, Member<'a>>,
    /// Its place in the request.
    source: String,
    pub(super) warnings: &'w mut Warnings,
}

impl<'a, 'w> Record<'a, 'w> {
    /// The fields that `read` does not take are warned about.
    pub(super) fn read<T>(
        object: &Member<'a>,
        warnings: &'w mut Warnings,
        read: impl FnOnce(&mut Self) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        let fields = object.members()?.into_iter().map(|it| (it.key.to_owned(), it)).collect();
        let mut record = Self { fields, source: object.path.clone(), warnings };
        // The schemas of bodies are also those of answers.
        record.skip(&["meta", "errors", "warnings"]);
        let value = read(&mut record)?;
        record.fields.values().for_each(|field| field.ignore(record.warnings));
        Ok(value)
    }

    pub(super) fn get<T>(
        &mut self,
        path: &str,
        convert: impl FnOnce(&Member<'a>, &mut Warnings) -> Result<T, Problem>,
    ) -> Result<Option<T>, Problem> {
        for (end, _) in path.match_indices('/') {
            if let Some((above, object)) = self.fields.remove_entry(&path[..end]) {
                self.fields.extend(object.members()?.into_iter().map(|it| (format!("{above}/{}", it.key), it)));
            }
        }
        self.fields.remove(path).map(|field| convert(&field, self.warnings)).transpose()
    }

    /// Reads each object of a list.
    pub(super) fn each<T>(
        &mut self,
        path: &str,
        mut read: impl FnMut(&mut Record<'_, '_>) -> Result<T, Problem>,
    ) -> Result<Option<Vec<T>>, Problem> {
        self.get(path, |list, warnings| {
            list.items()?.iter().map(|item| Record::read(item, warnings, &mut read)).collect()
        })
    }

    pub(super) fn has(&self, key: &str, text: &str) -> bool {
        self.fields.get(key).is_some_and(|field| field.value == text)
    }

    pub(super) fn text(&mut self, path: &str) -> Result<Option<String>, Problem> {
        self.get(path, Member::text)
    }

    /// In lower case. An empty name counts as absent.
    pub(super) fn name(&mut self, path: &str) -> Result<Option<String>, Problem> {
        Ok(self.text(path)?.filter(|name| !name.is_empty()).map(|name| name.to_lowercase()))
    }

    pub(super) fn required_name(&mut self, path: &str) -> Result<String, Problem> {
        let name = self.name(path)?.ok_or_else(|| self.missing(path))?;
        let too_long = || {
            self.problem(path, errno::ESLURM_REST_INVALID_QUERY, format!("A name has at most {NAME_BYTES_MAX} bytes"))
        };
        (name.len() <= NAME_BYTES_MAX).then_some(name).ok_or_else(too_long)
    }

    /// In lower case, from a list or a text with commas.
    pub(super) fn names(&mut self, path: &str) -> Result<Option<Vec<String>>, Problem> {
        Ok(self.get(path, name_lists)?.as_deref().map(split_names))
    }

    /// `cleared` stands for infinite and -1.
    pub(super) fn number<T: TryFrom<i64>>(&mut self, path: &str, cleared: T) -> Result<Option<T>, Problem> {
        let number = self.get(path, |field, warnings| match field.amount(warnings)? {
            Amount::Unset => Ok(None),
            Amount::Infinite | Amount::Number(-1) => Ok(Some(cleared)),
            Amount::Number(number) => number.try_into().map(Some).map_err(|_| field.unconvertible("a count")),
        });
        Ok(number?.flatten())
    }

    /// Refuses all flags but those that have no effect.
    pub(super) fn check_flags(&mut self, without_effect: &[&str]) -> Result<(), Problem> {
        let flags = self.names("flags")?.unwrap_or_default();
        let other = flags.iter().find(|flag| !without_effect.iter().any(|known| known.eq_ignore_ascii_case(flag)));
        other.map_or(Ok(()), |flag| Err(self.unknown_flag("flags", flag)))
    }

    /// For a field that Muster lacks. It may be there if it asks for nothing.
    pub(super) fn refuse(&mut self, path: &str) -> Result<(), Problem> {
        self.get(path, |field, _| if field.is_empty() || field.value == 0 { Ok(()) } else { Err(field.unsupported()) })
            .map(drop)
    }

    /// For the fields that only the cluster sets.
    pub(super) fn skip(&mut self, keys: &[&str]) {
        self.fields.retain(|key, _| !keys.contains(&key.as_str()));
    }

    /// Skips all fields if the record has the flag `DELETED`, and returns whether it has.
    pub(super) fn skip_if_deleted(&mut self) -> bool {
        let flags = self.fields.get("flags").and_then(|flags| flags.value.as_array());
        let is_deleted = flags.is_some_and(|flags| flags.iter().any(|flag| flag == "DELETED"));
        if is_deleted {
            self.fields.clear();
            self.warnings.add("Ignoring a record with the flag DELETED".to_owned(), &self.source);
        }
        is_deleted
    }

    pub(super) fn missing(&self, path: &str) -> Problem {
        self.problem(path, errno::ESLURM_REST_INVALID_QUERY, format!("The field \"{path}\" is required"))
    }

    pub(super) fn unknown_flag(&self, path: &str, flag: &str) -> Problem {
        self.problem(path, errno::ESLURM_DATA_FLAGS_INVALID, format!("Unknown or unsupported flag \"{flag:.80}\""))
    }

    pub(super) fn problem(&self, path: &str, error: errno::SlurmError, description: impl Into<String>) -> Problem {
        Problem::new(error, description, format!("{}{path}/", self.source))
    }
}

/// Texts whose names have commas between them.
pub(super) fn name_lists(member: &Member<'_>, warnings: &mut Warnings) -> Result<Vec<String>, Problem> {
    let texts = member.texts(warnings)?;
    let is_short = texts.iter().flat_map(|text| text.split(',')).nth(NAMES_MAX).is_none();
    is_short
        .then_some(texts)
        .ok_or_else(|| member.problem(errno::ESLURM_REST_INVALID_QUERY, format!("Expected at most {NAMES_MAX} names")))
}

pub(super) fn split_names(texts: &[String]) -> Vec<String> {
    texts.iter().flat_map(|text| text.split_terminator(',')).map(str::to_lowercase).collect()
}
