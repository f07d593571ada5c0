//! Prints a record for `scontrol show`, from a template that looks like the output.
//!
//! - `{Name}` is a field's value. `{Name:none}` sets another text for a missing value. `{}` is empty.
//! - `<Key={Name}>` is left out if the field has no value. `<A|B>` is the first part that has one.
//! - A line that begins with `+` is only for `--details`. An empty line is left out.

use muster_dialect::date::TimeFormat;
use muster_dialect::printable::printable;

use super::printer::{Durations, FieldPrinter, Sizes};
use crate::field::{Field, Record};
use crate::value::{Value, time};
use jiff::tz::TimeZone;

/// How records are printed.
#[derive(Clone, Debug)]
pub struct Form {
    /// `--oneliner`
    pub one_line: bool,
    /// `--details`
    pub details: bool,
    /// Time zone for times.
    pub zone: TimeZone,
}

impl Form {
    fn printer(&self) -> FieldPrinter {
        let (zone, times) = (self.zone.clone(), TimeFormat::Standard);
        FieldPrinter { now_ms: 0, zone, times, durations: Durations::Long, sizes: Sizes::Exact }
    }

    /// `2026-11-21T22:33:06`, or `absent` for 0.
    pub fn date(&self, ms: u64, absent: &str) -> String {
        self.printer().text(time(ms), absent)
    }

    /// A record with its line ends.
    pub(crate) fn print(&self, lines: &[String]) -> String {
        if self.one_line { lines.join(" ") + "\n" } else { lines.join("\n   ") + "\n\n" }
    }

    /// The lines that `template` gives for `record`. A name that is no field's is looked up with `other`.
    pub(crate) fn fill<'a, R: Record>(
        &self,
        template: &str,
        record: &'a R,
        fields: &[&'static [Field<R>]],
        other: impl Fn(&str) -> Value<'a>,
    ) -> Vec<String> {
        let printer = self.printer();
        let value = |name: &str, none: Option<&str>| {
            let field = fields.iter().flat_map(|fields| fields.iter()).find(|field| field.name == name);
            let value = field.map_or_else(|| other(name), |field| record.value(field.take));
            match (value, none) {
                (Value::Absent, None) => Err(field.map_or("", |field| field.absent)),
                (value, none) => Ok(printable(&printer.text(value, none.unwrap_or_default())).into_owned()),
            }
        };
        let shown = template.lines().filter_map(|line| match line.strip_prefix('+') {
            Some(line) => self.details.then_some(line),
            None => Some(line),
        });
        shown
            .map(|line| (line, expand(line, &value)))
            .filter(|(from, to)| from.is_empty() || !to.is_empty())
            .map(|(_, to)| to)
            .collect()
    }
}

/// The value of a name as text, or the field's own text for a missing value.
type Lookup<'a> = dyn Fn(&str, Option<&str>) -> Result<String, &'static str> + 'a;

fn expand(line: &str, value: &Lookup<'_>) -> String {
    let mut out = String::new();
    for (at, part) in line.split(['<', '>']).enumerate() {
        if at % 2 == 0 {
            out += &names(part, &|name, none| value(name, none).or_else(|absent| Ok(absent.to_owned())))
                .unwrap_or_default();
        } else {
            out += &part.split('|').find_map(|part| names(part, value).ok()).unwrap_or_default();
        }
    }
    out
}

/// Replaces each `{Name}`; an error where one has no value.
fn names(part: &str, value: &Lookup<'_>) -> Result<String, &'static str> {
    let mut out = String::new();
    for (at, piece) in part.split(['{', '}']).enumerate() {
        match piece.split_once(':') {
            _ if at % 2 == 0 => out += piece,
            _ if piece.is_empty() => {}
            Some((name, none)) => out += &value(name, Some(none))?,
            None => out += &value(piece, None)?,
        }
    }
    Ok(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_without_a_value_are_left_out_or_replaced() {
        let value = |name: &str, none: Option<&str>| match (name, none) {
            ("A", _) => Ok("1".to_owned()),
            (_, Some(none)) => Ok(none.to_owned()),
            (_, None) => Err("(null)"),
        };
        let told = |line| expand(line, &value);
        assert_eq!(told("a={A} b={B} c={B:N/A} {}"), "a=1 b=(null) c=N/A ");
        assert_eq!(told("x< b={B}>< a={A}>"), "x a=1");
        assert_eq!(told("<b={B}|a={A}> <b={B}|c={B:0}>"), "a=1 c=0");
        assert_eq!(told("<b={B}>"), "");
    }
}
