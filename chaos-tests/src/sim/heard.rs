//! Counts some log messages of the daemons: refusals of outdated orders and reports are not visible otherwise.

use std::cell::RefCell;
use std::collections::BTreeMap;

use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::layer::Context;

thread_local! {
    static COUNTS: RefCell<BTreeMap<&'static str, u64>> = const { RefCell::new(BTreeMap::new()) };
}

/// Part of a message, and the name of its count.
const WORDS: [(&str, &str); 9] = [
    ("an order of an older authority", super::states::OLDER_AUTHORITY),
    ("an order for epoch", super::states::OTHER_EPOCH),
    ("changed nothing:", super::states::STALE_REPORTS),
    ("this node's lease has ended: ending", super::states::LEASES_OVER),
    ("attempts are frozen", super::states::FROZEN),
    ("the work of a lost node counts as ended", super::states::PROVEN_BY_TIME),
    ("leadership was handed over", super::states::HAND_OVERS),
    ("relays the session", super::states::RELAYED_SESSIONS),
    ("answers directly again", super::states::DIRECT_AGAIN),
];

/// The caller of the simulation adds this layer to its subscriber. Without it, nothing is counted.
#[derive(Clone, Copy, Debug, Default)]
pub struct Heard;

impl<S: Subscriber> Layer<S> for Heard {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        event.record(&mut Message);
    }
}

struct Message;

impl Visit for Message {
    fn record_debug(&mut self, field: &Field, value: &dyn std::fmt::Debug) {
        if field.name() != "message" {
            return;
        }
        let text = format!("{value:?}");
        for (_, what) in WORDS.iter().filter(|(words, _)| text.contains(words)) {
            COUNTS.with_borrow_mut(|counts| *counts.entry(what).or_default() += 1);
        }
    }
}

/// Starts counting on this thread.
pub(super) fn begin() {
    drop(take());
}

/// The counts since then.
pub(super) fn take() -> BTreeMap<&'static str, u64> {
    COUNTS.take()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    /// A story fails if its log message has changed. This test finds the change earlier, and names the message.
    #[test]
    fn daemons_still_say_these_words() {
        let mut code = String::new();
        let mut folders = ["model", "noded", "controller"].map(|name| format!("../{name}/src").into()).to_vec();
        while let Some(folder) = folders.pop() {
            let path: std::path::PathBuf = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
            for entry in std::fs::read_dir(path).expect("the sources are there") {
                let path = entry.expect("it is read").path();
                if path.is_dir() {
                    folders.push(path);
                } else {
                    code += &std::fs::read_to_string(path).expect("text");
                }
            }
        }
        for (words, what) in WORDS {
            assert!(code.contains(words), "{what}: no daemon logs {words:?}");
        }
    }
}
