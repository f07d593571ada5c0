//! Writes the value of a field in its shape.

use std::collections::BTreeMap;

use muster_dialect::exit_code::ExitCode;
use muster_dialect::time::TimeLimit;
use muster_dialect::{hostlist, signal};
use serde_json::{Value as Json, json};

use super::allocation;
use super::selection::{Cell, Fields};
use super::writer::Writer;
use crate::key::Shape;
use crate::value::Value;

/// Every site has this many resources, with ids from 1.
const BUILT_IN_TRES: usize = 8;
/// The id of the first resource that a site adds.
const FIRST_OWN_TRES: usize = 1_001;

impl Shape {
    pub(super) fn write(self, out: &mut Writer<'_>, value: &Value<'_>) {
        let text = text(value);
        let whole = || number(value).unwrap_or(0);
        match (self, value) {
            (Self::Text, _) => out.text(text),
            (Self::Number, _) => out.number(whole()),
            (Self::Optional, _) => out.optional(number(value), is_unlimited(value)),
            (Self::Set, _) => out.optional(Some(whole()), false),
            (Self::Bound, _) => out.optional(number(value), number(value).is_none()),
            (Self::Flag, _) => out.flag(whole() != 0),
            (Self::Words, _) => out.list(text.split_terminator(','), Writer::text),
            (Self::Hosts, _) => out.list(&hostlist::parse(text).unwrap_or_default(), |out, name| out.text(name)),
            (Self::Exit, _) => exit(out, ExitCode::from_wait_status(whole() as i32)),
            (Self::Tres, Value::Tres(items)) => {
                let amounts = items.iter().map(|(name, amount)| (name.as_str(), count(amount)));
                out.tree(&tres_of_run(out.tres, out.tres_of_run.as_ref(), amounts));
            }
            (Self::Tres, _) => out.tree(&json!([])),
            (Self::CpuTime, _) => out.object(|out| {
                out.key("seconds").number(whole() / 1_000_000);
                out.key("microseconds").number(whole() % 1_000_000);
            }),
            (Self::Tree, Value::Tree(tree)) => out.tree(tree),
            (Self::Tree, Value::Allocation(it)) => allocation::write(out, it, &Fields::default(), true),
            (Self::Tree, _) => out.tree(&Json::Null),
        }
    }

    /// The value that a reader of the JSON would find at `path` below it. The usual shapes need no JSON for that.
    pub(super) fn cell(self, out: &Writer<'_>, value: &Value<'_>, path: &str) -> Cell {
        let real = || number(value).map(|number| number as f64);
        match (self, path) {
            (Self::Text, "") => Cell::Text(text(value).to_owned()),
            (Self::Words, "") => {
                Cell::List(text(value).split_terminator(',').map(|it| Cell::Text(it.to_owned())).collect())
            }
            (Self::Number | Self::Set, "") => Cell::optional(real().or(Some(0.0)), false),
            (Self::Optional, "") => Cell::optional(real(), is_unlimited(value)),
            _ => {
                let tree = out.to_tree(|out| match value {
                    Value::Allocation(it) => allocation::write(out, it, &Fields::only(path), false),
                    _ => self.write(out, value),
                });
                Cell::at(&tree, path)
            }
        }
    }

    /// Only the `wanted` members of the value.
    pub(super) fn write_part(self, out: &mut Writer<'_>, value: &Value<'_>, wanted: &Fields) {
        match value {
            Value::Allocation(it) => allocation::write(out, it, wanted, true),
            _ => out.part(out.to_tree(|out| self.write(out, value)), wanted),
        }
    }
}

fn text<'a>(value: &'a Value<'_>) -> &'a str {
    if let Value::Text(text) | Value::Ranked(_, text) = value { text } else { "" }
}

fn is_unlimited(value: &Value<'_>) -> bool {
    matches!(value, Value::Limit(TimeLimit::Unlimited)) || text(value) == "UNLIMITED"
}

fn number(value: &Value<'_>) -> Option<i64> {
    match value {
        Value::Absent
        | Value::Fraction(..)
        | Value::Tres(_)
        | Value::Tree(_)
        | Value::Allocation(_)
        | Value::Limit(TimeLimit::Unlimited) => None,
        Value::Text(text) => text.parse().ok(),
        Value::Number(number) | Value::Seconds(number) => Some(*number),
        Value::Flag(flag) => Some((*flag).into()),
        Value::Share(number) | Value::Limit(TimeLimit::Minutes(number)) => Some((*number).into()),
        Value::Time(ms) => (ms / 1_000).try_into().ok(),
        Value::Ranked(size, _)
        | Value::CpuTime(size)
        | Value::Mib(size)
        | Value::Bytes(size)
        | Value::Joules(size)
        | Value::Transferred(size) => (*size).try_into().ok(),
    }
}

fn exit(out: &mut Writer<'_>, ExitCode { code, signal }: ExitCode) {
    let status = match (code, signal) {
        (0, 0) => "SUCCESS",
        (_, 0) => "ERROR",
        _ => "SIGNALED",
    };
    out.object(|out| {
        out.key("status").list([status], Writer::text);
        out.key("return_code").optional((signal == 0).then_some(code.into()), false);
        out.key("signal").object(|out| {
            out.key("id").optional((signal != 0).then_some(signal.into()), false);
            out.key("name").text(signal::name(signal).filter(|_| signal != 0).unwrap_or_default());
        });
    });
}

/// Used processor time is counted in milliseconds.
fn count(amount: &Value<'_>) -> i64 {
    number(amount).unwrap_or(0) * if matches!(amount, Value::Seconds(_)) { 1_000 } else { 1 }
}

/// Amounts of resources, by id. One that is not in `tracked` has the id 0.
pub(crate) fn tres<'a>(tracked: &[String], amounts: impl Iterator<Item = (&'a str, i64)>) -> Json {
    tres_of_run(tracked, None, amounts)
}

/// Like [`tres`], but the site's own resources have the positions that a run has `stored`.
fn tres_of_run<'a>(
    tracked: &[String],
    stored: Option<&BTreeMap<String, u32>>,
    amounts: impl Iterator<Item = (&'a str, i64)>,
) -> Json {
    let id = |name: &str| match (tracked.iter().position(|known| known == name), stored) {
        (Some(at), _) if at < BUILT_IN_TRES => at + 1,
        (_, Some(stored)) => match stored.get(name) {
            None | Some(0) => 0,
            Some(position) => *position as usize - 1 + FIRST_OWN_TRES,
        },
        (Some(at), None) => at - BUILT_IN_TRES + FIRST_OWN_TRES,
        (None, None) => 0,
    };
    let mut all: Vec<_> = amounts.map(|(name, count)| (id(name), name, count)).collect();
    all.sort_unstable();
    let item = |(id, full_name, count): (usize, &str, i64)| {
        let (kind, name) = full_name.split_once('/').unwrap_or((full_name, ""));
        json!({ "type": kind, "name": name, "id": id, "count": count })
    };
    all.into_iter().map(item).collect()
}

/// [`Shape::Optional`] in a tree.
pub(super) fn optional(number: Option<impl Into<Json>>) -> Json {
    json!({ "set": number.is_some(), "infinite": false, "number": number.map_or(0.into(), Into::into) })
}

/// [`Shape::Bound`] in a tree.
pub(super) fn bound(number: Option<impl Into<Json>>) -> Json {
    number.map_or_else(|| json!({ "set": false, "infinite": true, "number": 0 }), |number| optional(Some(number)))
}
