//! What `scontrol show` prints. Slurm and Muster have the same form, so one reader serves to compare them.

use std::collections::BTreeMap;

use super::query::Query;
use super::source::Source;
use super::summary::Summary;
use super::target::Target;

/// The value of these keys is the rest of their line.
const FREE_TEXT: [&str; 4] = ["Reason", "Comment", "Extra", "OS"];

/// One node, partition, reservation or license.
#[derive(Debug, Default)]
pub(super) struct Shown {
    pub(super) values: BTreeMap<String, String>,
    /// A reservation of cores has `CoreIDs` for each of its nodes.
    pub(super) cores: Vec<String>,
}

/// One list of both systems, by name.
#[derive(Default)]
pub(super) struct Listings {
    pub(super) slurm: BTreeMap<String, Shown>,
    pub(super) muster: BTreeMap<String, Shown>,
}

impl Listings {
    pub(super) fn read(query: Query, source: &Source, target: &Target, summary: &mut Summary) -> Result<Self, String> {
        Ok(Self { slurm: parse(&source.required_text(query, summary)?), muster: parse(&target.ask(&query.words(""))?) })
    }
}

impl Shown {
    /// Empty if the key is absent or has no value.
    pub(super) fn get(&self, key: &str) -> &str {
        self.values.get(key).map_or("", String::as_str)
    }

    /// Whether a list such as `IDLE+DRAIN` or `MAINT,DAILY` has this word.
    pub(super) fn has(&self, key: &str, word: &str) -> bool {
        self.get(key).split(['+', ',']).any(|it| it == word)
    }

    fn add_line(&mut self, line: &str) {
        let is_free = line.split_once('=').is_some_and(|(key, _)| FREE_TEXT.contains(&key));
        let words = if is_free { vec![line] } else { line.split(' ').collect() };
        for (key, value) in words.into_iter().filter_map(|word| word.split_once('=')) {
            let value = if matches!(value, "(null)" | "N/A") { "" } else { value };
            if key == "CoreIDs" {
                self.cores.push(value.to_owned());
            }
            self.values.entry(key.to_owned()).or_insert_with(|| value.to_owned());
        }
    }
}

/// The first line of each object begins with its name, and is not indented.
pub(super) fn parse(text: &str) -> BTreeMap<String, Shown> {
    let mut all: BTreeMap<String, Shown> = BTreeMap::new();
    let mut current = None;
    for line in text.lines() {
        let (first, rest) = line.split_at(end_of_name(line));
        if let Some((_, name)) = first.split_once("Name=") {
            current = Some(name);
        }
        if let Some(name) = current {
            all.entry(name.to_owned()).or_default().add_line(rest.trim());
        }
    }
    all
}

/// The name of a reservation may contain spaces.
fn end_of_name(line: &str) -> usize {
    let next = if line.starts_with("ReservationName=") { " StartTime=" } else { " " };
    line.find(next).unwrap_or(line.len())
}
