//! Writes OpenMetrics text. Slurm's pages have whole numbers, and labels with names that users choose.

use std::fmt::{Display, Write};

/// A page that is being written.
#[derive(Default)]
pub(super) struct Text(String);

impl Text {
    /// A gauge without labels.
    pub(super) fn gauge(&mut self, name: &str, help: &str, value: u64) {
        self.family(name, "gauge", help);
        self.sample(name, &[], value);
    }

    /// A gauge with a sample for each value of one label.
    pub(super) fn gauges<'a>(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        rows: impl Iterator<Item = (&'a str, u64)>,
    ) {
        self.family(name, "gauge", help);
        rows.for_each(|(of, value)| self.sample(name, &[(label, of)], value));
    }

    pub(super) fn family(&mut self, name: &str, of_type: &str, help: &str) {
        let _ = write!(self.0, "# HELP {name} {help}\n# TYPE {name} {of_type}\n");
    }

    pub(super) fn sample(&mut self, name: &str, labels: &[(&str, &str)], value: impl Display) {
        self.0.push_str(name);
        for (at, (label, text)) in labels.iter().enumerate() {
            self.0.extend([if at == 0 { "{" } else { "," }, label, "=\""]);
            for letter in text.chars() {
                match letter {
                    '\\' => self.0.push_str("\\\\"),
                    '"' => self.0.push_str("\\\""),
                    '\n' => self.0.push_str("\\n"),
                    '\0' => self.0.push_str("\\\\0"),
                    _ => self.0.push(letter),
                }
            }
            self.0.push('"');
        }
        let _ = writeln!(self.0, "{} {value}", if labels.is_empty() { "" } else { "}" });
    }

    pub(super) fn finish(self) -> String {
        self.0 + "# EOF\n"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_forge_a_sample() {
        let mut text = Text::default();
        text.sample("jobs", &[("account", "a\"} 1\nup{b=\\"), ("state", "idle")], 2);
        assert_eq!(text.finish(), "jobs{account=\"a\\\"} 1\\nup{b=\\\\\",state=\"idle\"} 2\n# EOF\n");
    }
}
