//! Counts what logs have reached: the commands, and the kinds of answers to each.

use std::collections::{BTreeMap, BTreeSet};

use muster_model::cluster::Outcome;
use muster_proto::durable::Batch;

use crate::schema;

#[derive(Default)]
pub(crate) struct Tally {
    /// How often each command had each kind of answer.
    pub(crate) answers: BTreeMap<(String, String), usize>,
    accepted: BTreeSet<String>,
}

impl Tally {
    pub(crate) fn add(&mut self, entry: &Batch, outcome: &Outcome) {
        let command = schema::command_name(entry);
        let answer = match outcome {
            Outcome::Done(_) | Outcome::Planned { .. } => {
                self.accepted.insert(command.clone());
                "done".to_owned()
            }
            Outcome::Rejected(answer) => format!("refused with {} {}", answer.error, plain_words(&answer.message)),
            Outcome::Stale(why) => format!("stale: {}", plain_words(why)),
            Outcome::Repeated(_) => "repeated".to_owned(),
            Outcome::Expired | Outcome::RequestMismatch | Outcome::Full(_) | Outcome::Halt(_) => format!("{outcome:?}"),
        };
        *self.answers.entry((command, answer)).or_default() += 1;
    }

    pub(crate) fn entries(&self) -> usize {
        self.answers.values().sum()
    }

    /// Returns the commands of this feature level that no log has carried out.
    pub(crate) fn never_accepted(&self, level: u32) -> Vec<String> {
        schema::command_names(level).into_iter().filter(|name| !self.accepted.contains(name)).collect()
    }
}

/// Leaves out numbers and most names, so that answers of one kind are equal.
fn plain_words(message: &str) -> String {
    let words = message.split_whitespace().filter(|word| word.chars().all(char::is_alphabetic));
    words.take(10).collect::<Vec<_>>().join(" ")
}
