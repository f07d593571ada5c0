//! Prints a record for `scontrol show`, from a template that looks like the output.
//!
//! - `{Name}` is a field's value. `{Name:none}` sets another text for a missing value. `{}` is empty.
//! - `<Key={Name}>` is left out if the field has no value. `<A|B>` is the first part that has one.
//! - A line that begins with `+` is only for `--details`. An empty line is left out.
//! - The line `*` stands for the fields that name their own key.

use std::fmt::Write;

use jiff::tz::TimeZone;
use muster_dialect::date::TimeFormat;
use muster_dialect::printable::printable;

use super::printer::{Durations, FieldPrinter, Sizes};
use crate::field::{Field, Record};
use crate::value::{Value, time};

/// How records are printed.
#[derive(Clone, Debug)]
pub struct Form {
    /// `--oneliner`
    pub one_line: bool,
    /// `--details`
    pub details: bool,
    pub printer: FieldPrinter,
}

impl Form {
    /// Without options.
    pub fn new(now_ms: u64, zone: TimeZone, times: TimeFormat) -> Self {
        let printer = FieldPrinter { now_ms, zone, times, durations: Durations::Long, sizes: Sizes::Exact };
        Self { one_line: false, details: false, printer }
    }

    /// `2026-11-21T22:33:06`, or `absent` for 0.
    pub fn date(&self, ms: u64, absent: &str) -> String {
        self.printer.text(time(ms), absent).into_owned()
    }

    /// A record that has one template, with its line ends.
    pub(super) fn print<R: Record>(&self, template: &Template<R>, record: &R) -> String {
        let mut text = String::new();
        template.add_lines(&mut text, record, self);
        self.end(text)
    }

    /// What stands between two lines of a record.
    pub(super) fn gap(&self) -> &'static str {
        if self.one_line { " " } else { "\n   " }
    }

    pub(super) fn end(&self, text: String) -> String {
        text + if self.one_line { "\n" } else { "\n\n" }
    }
}

/// A template whose names are looked up.
pub(super) struct Template<R: Record>(Vec<TemplateLine<R>>);

struct TemplateLine<R: Record> {
    is_detail: bool,
    parts: Vec<Part<R>>,
}

enum Part<R: Record> {
    Text(&'static str),
    /// With its text for a missing value. `None`: the choice around it is left out then.
    Field(R::Take, Option<&'static str>),
    Choices(Vec<Vec<Part<R>>>),
}

impl<R: Record> Template<R> {
    pub(super) fn new(text: &'static str, tables: &[&'static [Field<R>]]) -> Self {
        let fields = || tables.iter().copied().flatten();
        let find = |name: &str| fields().find(|field| field.name == name).expect("a test reads each template");
        let mut lines = Vec::new();
        for line in text.lines() {
            if line == "*" {
                let keyed = |field: &Field<R>| {
                    let own = vec![Part::Text(field.shown?), Part::Text("="), Part::Field(field.take, None)];
                    Some(TemplateLine { is_detail: false, parts: vec![Part::Choices(vec![own])] })
                };
                lines.extend(fields().filter_map(keyed));
                continue;
            }
            let mut parts = Vec::new();
            for (at, piece) in line.trim_start_matches('+').split(['<', '>']).enumerate() {
                match at % 2 {
                    0 => parts.extend(plain_parts(piece, &find, false)),
                    _ => parts.push(Part::Choices(piece.split('|').map(|it| plain_parts(it, &find, true)).collect())),
                }
            }
            lines.push(TemplateLine { is_detail: line.starts_with('+'), parts });
        }
        Self(lines)
    }

    /// `out`: the record so far.
    pub(super) fn add_lines(&self, out: &mut String, record: &R, form: &Form) {
        for line in self.0.iter().filter(|line| form.details || !line.is_detail) {
            let before = out.len();
            if before != 0 {
                out.push_str(form.gap());
            }
            let start = out.len();
            add_parts(out, &line.parts, record, form);
            if out.len() == start {
                out.truncate(before);
            }
        }
    }
}

fn plain_parts<R: Record>(
    text: &'static str,
    find: &impl Fn(&str) -> &'static Field<R>,
    is_choice: bool,
) -> Vec<Part<R>> {
    let part = |(at, piece): (usize, &'static str)| match piece.split_once(':') {
        _ if at % 2 == 0 => Part::Text(piece),
        Some((name, none)) => Part::Field(find(name).take, Some(none)),
        None => Part::Field(find(piece).take, (!is_choice).then_some(find(piece).absent)),
    };
    text.split(['{', '}']).enumerate().filter(|(_, piece)| !piece.is_empty()).map(part).collect()
}

/// Returns false, and adds nothing, if a field lacks the value that it needs.
fn add_parts<R: Record>(out: &mut String, parts: &[Part<R>], record: &R, form: &Form) -> bool {
    let start = out.len();
    for part in parts {
        match part {
            Part::Text(text) => out.push_str(text),
            Part::Field(take, none) => match (record.value(*take), none) {
                (Value::Absent, None) => {
                    out.truncate(start);
                    return false;
                }
                // Most fields are one of these three, which need no text of their own and no check.
                (Value::Absent, Some(none)) => out.push_str(none),
                (Value::Number(number), _) => _ = write!(out, "{number}"),
                (Value::Flag(flag), _) => out.push(if flag { '1' } else { '0' }),
                (value, none) => out.push_str(&printable(&form.printer.text(value, none.unwrap_or_default()))),
            },
            Part::Choices(choices) => _ = choices.iter().any(|parts| add_parts(out, parts, record, form)),
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::records::{JOBS, Job};

    #[test]
    fn parts_without_a_value_are_left_out_or_replaced() {
        let mut job = Job::default();
        (job.row.job_id, job.spec.request.tres_per_node) = (1, "gres:gpu:2".into());
        let form = Form::new(0, TimeZone::UTC, TimeFormat::Standard);
        let told = |text| form.print(&Template::new(text, &[JOBS.fields]), &job).trim_end_matches('\n').to_owned();
        assert_eq!(told("a={JobID} b={QOS} c={QOS:N/A} {}"), "a=1 b=(null) c=N/A ");
        assert_eq!(told("x< b={QOS}>< a={JobID}>"), "x a=1");
        assert_eq!(told("<b={QOS}|a={JobID}> <b={QOS}|c={QOS:0}>"), "a=1 c=0");
        assert_eq!(told("x\n<b={QOS}>\n+details\n*"), "x\n   TresPerNode=gres/gpu:2");
    }
}
