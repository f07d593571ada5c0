//! Reads the members of a JSON request. As in Slurm, a value of another type is converted if that is possible, with a warning.

use muster_dialect::errno;
use serde_json::Value as Json;

use crate::note::{Note, Problem};

/// Warnings of one request. More are dropped.
const WARNINGS_MAX: usize = 100;
/// Characters of a user's text that a note repeats.
const QUOTED_CHARS_MAX: usize = 80;

/// A value in a request, with its place.
pub struct Member<'a> {
    pub key: &'a str,
    pub value: &'a Json,
    /// Such as `#/job/tasks/`.
    pub path: String,
}

/// A number that may be missing or infinite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Amount {
    Unset,
    Infinite,
    Number(i64),
}

/// The warnings so far.
#[derive(Default)]
pub struct Warnings(pub Vec<Note>);

impl Warnings {
    pub fn add(&mut self, description: String, source: &str) {
        if self.0.len() < WARNINGS_MAX {
            self.0.push(Note::new(description, source));
        }
    }
}

impl<'a> Member<'a> {
    /// The whole body of a request.
    pub fn root(value: &'a Json) -> Self {
        Self { key: "", value, path: "#/".to_owned() }
    }

    /// The members of an object. `null` counts as absent.
    pub fn members(&self) -> Result<Vec<Self>, Problem> {
        let members =
            self.value.as_object().ok_or_else(|| self.wrong(errno::ESLURM_DATA_EXPECTED_DICT, "an object"))?;
        let member = |(key, value): (&'a String, _)| Self { key, value, path: format!("{}{}/", self.path, short(key)) };
        Ok(members.iter().filter(|(_, value)| !value.is_null()).map(member).collect())
    }

    /// The items of a list.
    pub fn items(&self) -> Result<Vec<Self>, Problem> {
        let items = self.value.as_array().ok_or_else(|| self.unconvertible("a list"))?;
        let path = |at: usize| format!("{}[{at}]/", self.path.trim_end_matches('/'));
        Ok(items.iter().enumerate().map(|(at, value)| Self { key: self.key, value, path: path(at) }).collect())
    }

    /// A text ends up in an environment or a path, so it has no NUL.
    pub fn text(&self, warnings: &mut Warnings) -> Result<String, Problem> {
        match self.value {
            Json::String(text) if text.contains('\0') => Err(self.unconvertible("a text without NUL")),
            Json::String(text) => Ok(text.clone()),
            Json::Number(_) | Json::Bool(_) => Ok(self.converted("a text", self.value.to_string(), warnings)),
            _ => Err(self.unconvertible("a text")),
        }
    }

    /// A list of texts, or one text.
    pub fn texts(&self, warnings: &mut Warnings) -> Result<Vec<String>, Problem> {
        match self.value {
            Json::Array(_) => self.items()?.iter().map(|item| item.text(warnings)).collect(),
            _ => Ok(vec![self.text(warnings)?]),
        }
    }

    pub fn flag(&self, warnings: &mut Warnings) -> Result<bool, Problem> {
        if let Json::Bool(flag) = self.value {
            return Ok(*flag);
        }
        let flag = match self.text(&mut Warnings::default()).unwrap_or_default().to_ascii_lowercase().as_str() {
            "true" | "yes" | "1" => true,
            "false" | "no" | "0" => false,
            _ => return Err(self.unconvertible("true or false")),
        };
        Ok(self.converted("true or false", flag, warnings))
    }

    /// A plain number, or `{set, infinite, number}`. Without `set`, a given `number` counts.
    pub fn amount(&self, warnings: &mut Warnings) -> Result<Amount, Problem> {
        let whole = |value: &Json| {
            let number = value.as_i64().or_else(|| value.as_str()?.trim().parse().ok());
            let of_float = || value.as_f64().filter(|it| it.fract() == 0.0 && it.abs() < 9e15).map(|it| it as i64);
            number.or_else(of_float).map(Amount::Number).ok_or_else(|| self.unconvertible("a whole number"))
        };
        let is_endless = |text: &str| ["infinite", "unlimited"].iter().any(|word| word.eq_ignore_ascii_case(text));
        match self.value {
            Json::Object(_) if self.value["infinite"] == true => Ok(Amount::Infinite),
            Json::Object(_) if self.value["set"] == false => Ok(Amount::Unset),
            Json::Object(parts) if parts.is_empty() => Ok(Amount::Unset),
            Json::Object(_) => whole(&self.value["number"]),
            Json::String(text) if is_endless(text) => Ok(Amount::Infinite),
            Json::String(_) => whole(self.value).map(|amount| self.converted("a number", amount, warnings)),
            value => whole(value),
        }
    }

    /// A number of 32 bits without a sign. Infinite is the largest one.
    pub fn count(&self, warnings: &mut Warnings) -> Result<Option<u32>, Problem> {
        match self.amount(warnings)? {
            Amount::Unset => Ok(None),
            Amount::Infinite => Ok(Some(u32::MAX)),
            Amount::Number(number) => number.try_into().map(Some).map_err(|_| self.unconvertible("a count")),
        }
    }

    /// Whether it asks for nothing. Generated clients send such values for the fields that their user has not set.
    pub fn is_empty(&self) -> bool {
        let value = self.value;
        let has_nothing =
            value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(|it| it.is_empty());
        has_nothing || value == "" || value == false || (value["set"] == false && value["infinite"] != true)
    }

    pub fn ignore(&self, warnings: &mut Warnings) {
        warnings.add(format!("Ignoring unknown field \"{}\"", short(self.key)), &self.path);
    }

    pub fn problem(&self, error: errno::SlurmError, description: impl Into<String>) -> Problem {
        Problem::new(error, description, &self.path)
    }

    pub fn unknown_flag(&self, word: &str) -> Problem {
        self.problem(errno::ESLURM_DATA_FLAGS_INVALID, format!("Unknown or unsupported flag \"{}\"", short(word)))
    }

    /// Slurm has it, and Muster does not.
    pub fn unsupported(&self) -> Problem {
        self.problem(errno::ESLURM_NOT_SUPPORTED, format!("{}: not supported by this version", self.key))
    }

    pub fn unconvertible(&self, expected: &str) -> Problem {
        self.wrong(errno::ESLURM_DATA_CONV_FAILED, expected)
    }

    fn wrong(&self, error: errno::SlurmError, expected: &str) -> Problem {
        self.problem(error, self.mismatch(expected))
    }

    fn converted<T>(&self, expected: &str, value: T, warnings: &mut Warnings) -> T {
        warnings.add(self.mismatch(expected), &self.path);
        value
    }

    fn mismatch(&self, expected: &str) -> String {
        format!("Expected {expected} but got {}", short(&self.value.to_string()))
    }
}

fn short(text: &str) -> String {
    text.chars().take(QUOTED_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_number_has_several_forms_and_is_never_guessed() {
        let read = |value: Json| {
            let mut warnings = Warnings::default();
            Member::root(&value).amount(&mut warnings).ok().map(|amount| (amount, warnings.0.len()))
        };
        for seven in [json!(7), json!(7.0), json!({ "set": true, "number": 7 }), json!({ "number": 7 })] {
            assert_eq!(read(seven), Some((Amount::Number(7), 0)));
        }
        assert_eq!(read(json!("7")), Some((Amount::Number(7), 1)));
        assert_eq!(read(json!({ "set": false, "infinite": true, "number": 0 })), Some((Amount::Infinite, 0)));
        assert_eq!(read(json!({ "set": false, "number": 7 })), Some((Amount::Unset, 0)));
        for wrong in [json!("two"), json!(1.5), json!([7]), json!({ "set": true }), json!(true), json!(u64::MAX)] {
            assert_eq!(read(wrong), None);
        }
    }
}
