//! What the audit says about a command, before its outcome is known.

use std::fmt::{self, Display, Write};

use muster_proto::durable::RecordAudit;

/// The fields of one entry of the audit, bytes. A command may have a megabyte.
const DETAIL_BYTES_MAX: usize = 512;
/// One value among these fields, or the reason of a refusal, bytes.
const VALUE_BYTES_MAX: usize = 200;
/// The end of a text that was cut.
const CUT: &str = "...";

/// An action, and the fields that were named for it: `update-node nodes=n1 reason="bad disk"`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Description {
    pub(super) action: String,
    pub(super) detail: String,
    /// Ids of the jobs that the command names.
    pub(super) jobs: Vec<u32>,
    /// The reason of a refusal may quote a secret, and is left out.
    pub(super) hides_reason: bool,
}

impl Description {
    /// `action`: lower-case words with hyphens between them.
    pub fn of(action: &str) -> Self {
        Self { action: shortened(action), ..Self::default() }
    }

    /// Adds `key=value`, unless the value is empty.
    #[must_use]
    pub fn field(self, key: &str, value: impl Display) -> Self {
        let value = shortened(value);
        if value.is_empty() { self } else { self.pair(key, &value) }
    }

    /// Adds `key=value` if there is a value, also an empty one.
    #[must_use]
    pub fn optional(self, key: &str, value: Option<impl Display>) -> Self {
        match value {
            Some(value) => self.pair(key, &shortened(value)),
            None => self,
        }
    }

    /// Adds `key=a,b`, unless there are no values.
    #[must_use]
    pub fn list(self, key: &str, values: impl IntoIterator<Item: Display>) -> Self {
        let values: Vec<String> = values.into_iter().take(VALUE_BYTES_MAX).map(shortened).collect();
        self.field(key, values.join(","))
    }

    /// Adds `word` if it is set.
    #[must_use]
    pub fn flag(mut self, word: &str, is_set: bool) -> Self {
        if is_set && !self.is_full() {
            self.detail.extend([if self.detail.is_empty() { "" } else { " " }, word]);
            cut(&mut self.detail, DETAIL_BYTES_MAX);
        }
        self
    }

    /// For a command whose refusal may quote its secrets.
    #[must_use]
    pub fn without_reason(self) -> Self {
        Self { hides_reason: true, ..self }
    }

    /// The command that adds this to the audit. `error` is Slurm's number, or 0.
    pub fn record(self, error: u32, message: &str) -> RecordAudit {
        RecordAudit { message: self.reason(message), action: self.action, detail: self.detail, error }
    }

    pub(super) fn reason(&self, message: &str) -> String {
        if self.hides_reason { String::new() } else { shortened(message) }
    }

    /// Further fields would be cut.
    pub(super) fn is_full(&self) -> bool {
        self.detail.len() >= DETAIL_BYTES_MAX
    }

    /// Quotes a value that could be read as several fields.
    fn pair(self, key: &str, value: &str) -> Self {
        let is_plain = !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'"');
        self.flag(&if is_plain { format!("{key}={value}") } else { format!("{key}={value:?}") }, true)
    }
}

/// Stops the formatting at the limit, so a long value costs no more than a short one.
pub(super) fn shortened(value: impl Display) -> String {
    let mut text = Bounded(String::new());
    let _ = write!(text, "{value}");
    text.0
}

struct Bounded(String);

impl Write for Bounded {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.push_str(&text[..text.ceil_char_boundary(VALUE_BYTES_MAX + 1)]);
        if cut(&mut self.0, VALUE_BYTES_MAX) { Err(fmt::Error) } else { Ok(()) }
    }
}

/// Returns whether the text was too long.
fn cut(text: &mut String, bytes_max: usize) -> bool {
    let is_long = text.len() > bytes_max;
    if is_long {
        text.truncate(text.floor_char_boundary(bytes_max));
        text.push_str(CUT);
    }
    is_long
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_cannot_forge_a_field_or_a_line() {
        let said =
            Description::of("submit").field("name", "a user=0\n\"").field("qos", "").optional("reason", Some(""));
        assert_eq!(said.flag("hold", true).detail, r#"name="a user=0\n\"" reason="" hold"#);
    }

    #[test]
    fn long_values_and_many_fields_are_cut() {
        let one = Description::of("a").field("name", "ä".repeat(1 << 20));
        assert_eq!(one.detail, format!("name=\"{}...\"", "ä".repeat(VALUE_BYTES_MAX / 2)));
        let many = (0..1_000).fold(one, |said, at| said.field("n", at));
        assert!(many.detail.len() <= DETAIL_BYTES_MAX + CUT.len(), "{}", many.detail);
    }
}
