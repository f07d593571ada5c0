//! The times, nodes and jobs that sentences contain, as values. So a page can format and link them.

use muster_proto::wire::{Mention, mention::Kind};

/// Each method returns the text for the sentence.
#[derive(Debug, Default)]
pub struct Mentions(pub Vec<Mention>);

impl Mentions {
    /// `text` is the time as the sentence has it.
    pub fn time(&mut self, time_ms: u64, text: String) -> String {
        self.add(Kind::Time, text, time_ms)
    }

    /// A host list.
    pub fn nodes(&mut self, list: impl Into<String>) -> String {
        self.add(Kind::Nodes, list.into(), 0)
    }

    /// A job id, or a text that ends with one, such as `afterok:12`.
    pub fn job(&mut self, text: impl Into<String>) -> String {
        self.add(Kind::Job, text.into(), 0)
    }

    fn add(&mut self, kind: Kind, text: String, time_ms: u64) -> String {
        if !text.is_empty() && !self.0.iter().any(|known| known.text == text) {
            self.0.push(Mention { kind: kind.into(), text: text.clone(), time_ms });
        }
        text
    }
}
