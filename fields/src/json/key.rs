//! From the values of fields to JSON.

use muster_dialect::exit_code::ExitCode;
use muster_dialect::hostlist;
use muster_dialect::time::TimeLimit;
use serde_json::{Value as Json, json};

use crate::field::{Field, Record};
use crate::value::Value;

/// The ids of the resources that every cluster has, from 1.
const TRES: [&str; 8] = ["cpu", "mem", "energy", "node", "billing", "fs/disk", "vmem", "pages"];

/// A path such as `time/start`, the name of a field, and the shape of its value.
pub(crate) type Key = (&'static str, &'static str, Shape);

/// Times are seconds since the epoch, limits are minutes, and memory is MiB.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Shape {
    Text,
    Number,
    /// `{"set": true, "infinite": false, "number": 5}`
    Optional,
    /// The same, always set. 0 is a time that is not known.
    Set,
    Flag,
    /// A list, from a text with commas.
    Words,
    /// A list of names, from a host list.
    Hosts,
    Exit,
    Tres,
    CpuTime,
}

/// A function that makes the object of a record. The names are looked up once.
pub(crate) fn objects<R: Record>(keys: &[Key], tables: &[&'static [Field<R>]]) -> impl Fn(&R) -> Json + use<R> {
    let take = |name: &str| tables.iter().copied().flatten().find(|field| field.name == name).map(|field| field.take);
    let resolve = |&(path, name, shape): &Key| (path, take(name).expect("a test resolves each table of keys"), shape);
    let keys: Vec<_> = keys.iter().map(resolve).collect();
    move |record| {
        let mut object = Json::Null;
        keys.iter().for_each(|(path, take, shape)| put(&mut object, path, shape.of(&record.value(*take))));
        object
    }
}

pub(crate) fn put(object: &mut Json, path: &str, value: impl Into<Json>) {
    *path.split('/').fold(object, |object, name| &mut object[name]) = value.into();
}

pub fn optional(number: Option<i64>, infinite: bool) -> Json {
    json!({ "set": number.is_some(), "infinite": infinite, "number": number.unwrap_or(0) })
}

impl Shape {
    pub(crate) fn of(self, value: &Value<'_>) -> Json {
        let text = if let Value::Text(text) | Value::Ranked(_, text) = value { &**text } else { "" };
        let whole = number(value).unwrap_or(0);
        match self {
            Self::Text => text.into(),
            Self::Number => whole.into(),
            Self::Optional => {
                optional(number(value), *value == Value::Limit(TimeLimit::Unlimited) || text == "UNLIMITED")
            }
            Self::Set => optional(Some(whole), false),
            Self::Flag => (whole != 0).into(),
            Self::Words => text.split_terminator(',').collect(),
            Self::Hosts => hostlist::parse(text).unwrap_or_default().into(),
            Self::Exit => exit(ExitCode::from_wait_status(whole as i32)),
            Self::Tres => match value {
                Value::Tres(items) => items.iter().map(|(name, amount)| tres(name, amount)).collect(),
                _ => json!([]),
            },
            Self::CpuTime => json!({ "seconds": whole / 1_000_000, "microseconds": whole % 1_000_000 }),
        }
    }
}

fn number(value: &Value<'_>) -> Option<i64> {
    match value {
        Value::Absent | Value::Fraction(..) | Value::Tres(_) | Value::Limit(TimeLimit::Unlimited) => None,
        Value::Text(text) => text.parse().ok(),
        Value::Number(number) | Value::Seconds(number) => Some(*number),
        Value::Flag(flag) => Some((*flag).into()),
        Value::Share(number) | Value::Limit(TimeLimit::Minutes(number)) => Some((*number).into()),
        Value::Time(ms) => (ms / 1_000).try_into().ok(),
        Value::Ranked(size, _)
        | Value::CpuTime(size)
        | Value::Mib(size)
        | Value::Bytes(size)
        | Value::Transferred(size) => (*size).try_into().ok(),
    }
}

fn exit(ExitCode { code, signal }: ExitCode) -> Json {
    let status = match (code, signal) {
        (0, 0) => "SUCCESS",
        (_, 0) => "ERROR",
        _ => "SIGNALED",
    };
    let name =
        nix::sys::signal::Signal::try_from(i32::from(signal)).map_or("", |it| it.as_str().trim_start_matches("SIG"));
    json!({
        "status": [status],
        "return_code": optional((signal == 0).then_some(code.into()), false),
        "signal": { "id": optional((signal != 0).then_some(signal.into()), false), "name": name },
    })
}

/// Used processor time is counted in milliseconds. The site's own resources have the id 0.
fn tres(full_name: &str, amount: &Value<'_>) -> Json {
    let (kind, name) = full_name.split_once('/').unwrap_or((full_name, ""));
    let id = TRES.iter().position(|known| *known == full_name).map_or(0, |at| at + 1);
    let count = number(amount).unwrap_or(0) * if matches!(amount, Value::Seconds(_)) { 1_000 } else { 1 };
    json!({ "type": kind, "name": name, "id": id, "count": count })
}

#[cfg(test)]
mod tests {
    use super::super::*;

    #[test]
    fn each_key_names_a_field() {
        let of_jobs = jobs(&[]).chain(steps(&[])).chain(runs(&[]));
        assert_eq!(of_jobs.chain(nodes(Vec::new())).chain(lines(&[])).chain(reservations(&[])).count(), 0);
    }
}
