//! The job categories of `slurm_drmaa.conf`. The README of slurm-drmaa gives the places and the syntax of that file.

use std::collections::BTreeMap;
use std::env::var_os;
use std::path::{Path, PathBuf};

use muster_dialect::text;

use crate::error::{Code, Outcome};

/// The native specification of each category.
#[derive(Default)]
pub(crate) struct Categories(BTreeMap<String, String>);

impl Categories {
    /// A category of a later file replaces the one with the same name.
    pub(crate) fn read() -> Outcome<Self> {
        let mut paths = vec![PathBuf::from("/etc/slurm_drmaa.conf")];
        paths.extend(var_os("HOME").map(|home| Path::new(&home).join(".slurm_drmaa.conf")));
        paths.extend(var_os("SLURM_DRMAA_CONF").map(PathBuf::from));
        let mut categories = Self::default();
        for path in paths.iter().filter(|path| path.exists()) {
            let failure = |why: String| Code::InitFailed.because(format!("{}: {why}", path.display()));
            let bytes = std::fs::read(path).map_err(|why| failure(why.to_string()))?;
            let text = text::decode(&bytes, is_in_comment).map_err(|why| failure(why.to_string()))?;
            categories.add(&text).map_err(failure)?;
        }
        Ok(categories)
    }

    /// A job without a category has the category `default`, if that exists.
    pub(crate) fn specification(&self, name: Option<&str>) -> Outcome<&str> {
        let Some(name) = name else { return Ok(self.0.get("default").map_or("", String::as_str)) };
        let unknown = || Code::InvalidAttributeValue.because(format!("slurm_drmaa.conf has no job category {name}"));
        self.0.get(name).map(String::as_str).ok_or_else(unknown)
    }

    /// Adds the categories of one file, and skips its other settings.
    pub(crate) fn add(&mut self, text: &str) -> Result<(), String> {
        use Token::{Mark, Text};
        let tokens = tokens(text)?;
        let mut rest = match &tokens[..] {
            [Mark('{'), body @ .., Mark('}')] | body => body,
        };
        let mut open_dictionaries = Vec::new();
        loop {
            rest = match rest {
                [Text(key), Mark(':'), Text(value), after @ ..] => {
                    if open_dictionaries == ["job_categories"] {
                        self.0.insert((*key).to_owned(), (*value).to_owned());
                    }
                    after
                }
                [Text(key), Mark(':'), Mark('{'), after @ ..] => {
                    open_dictionaries.push(*key);
                    after
                }
                [Mark('}'), after @ ..] => {
                    open_dictionaries.pop().ok_or("unexpected }")?;
                    after
                }
                [Mark(','), after @ ..] => after,
                [Mark(mark), ..] => return Err(format!("unexpected {mark}")),
                [Text(key), ..] => return Err(format!("expected a colon and a value after {key}")),
                [] if open_dictionaries.is_empty() => return Ok(()),
                [] => return Err("a { is not closed".to_owned()),
            };
        }
    }
}

/// A comment may follow a comma without a blank.
fn is_in_comment(before: &str) -> bool {
    text::after_hash_word(&before.replace(['{', '}', ':', ','], " "))
}

enum Token<'a> {
    Mark(char),
    Text(&'a str),
}

fn tokens(text: &str) -> Result<Vec<Token<'_>>, String> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let after = match first {
            '#' => rest.split_once('\n').map_or("", |(_, after)| after),
            '{' | '}' | ':' | ',' => {
                tokens.push(Token::Mark(first));
                &rest[1..]
            }
            '"' | '\'' => {
                let (quoted, after) = rest[1..].split_once(first).ok_or_else(|| format!("a {first} is not closed"))?;
                tokens.push(Token::Text(quoted));
                after
            }
            _ => {
                let end = rest.find(|c: char| c.is_whitespace() || ":,}".contains(c)).unwrap_or(rest.len());
                tokens.push(Token::Text(&rest[..end]));
                &rest[end..]
            }
        };
        rest = after.trim_start();
    }
    Ok(tokens)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_merged_by_category() {
        let mut categories = Categories::default();
        assert_eq!(categories.specification(None), Ok(""));
        categories.add("# it's ours\ncache_job_state: 5,\njob_categories: {\n default: -s,\n long: -k,\n},").unwrap();
        categories.add("{ job_categories: { 'long': \"-t 9:00 -J '#,}'\" }, other: { default: 1 } }").unwrap();
        assert_eq!(categories.specification(None), Ok("-s"));
        assert_eq!(categories.specification(Some("long")), Ok("-t 9:00 -J '#,}'"));
        assert_eq!(categories.specification(Some("cache_job_state")).unwrap_err().code, Code::InvalidAttributeValue);
    }

    #[test]
    fn a_malformed_file_is_refused_with_the_cause() {
        for (text, why) in [
            ("a: { b: c", "a { is not closed"),
            ("a: 'b", "a ' is not closed"),
            ("a: b }", "unexpected }"),
            ("a: -p long,", "expected a colon and a value after long"),
        ] {
            assert_eq!(Categories::default().add(text), Err(why.to_owned()));
        }
    }
}
