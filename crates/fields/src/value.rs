//! The value of a field, before it becomes text. JSON needs the number, a column its format, and sorting its order.

use std::borrow::Cow;

use muster_dialect::exit_code::ExitCode;
use muster_dialect::hostlist;
use muster_dialect::time::TimeLimit;
use muster_dialect::tres::sorted_by_name;
use muster_proto::wire::JobInfo;

/// A field's value.
#[derive(Debug, Clone, PartialEq)]
pub enum Value<'a> {
    /// No value. Each field has its own text for that.
    Absent,
    Text(Cow<'a, str>),
    Number(i64),
    /// 1 or 0.
    Flag(bool),
    /// A text that is sorted by a number: a state, a job's id.
    Ranked(u64, Cow<'a, str>),
    /// A part of the largest 32-bit number.
    Share(u32),
    /// In units of 2⁻³², and how many digits are shown after the point.
    Fraction(u64, usize),
    /// Milliseconds since the epoch.
    Time(u64),
    /// A duration, seconds; negative: a job past its end.
    Seconds(i64),
    Limit(TimeLimit),
    /// Microseconds on processors.
    CpuTime(u64),
    Mib(u64),
    /// A measured size.
    Bytes(u64),
    /// Bytes that were read or written, which are shown in MiB.
    Transferred(u64),
    Joules(u64),
    /// Amounts of resources: `cpu=2,mem=4G`.
    Tres(Vec<(String, Value<'static>)>),
    /// What only JSON has a form for.
    Tree(serde_json::Value),
    /// Only for JSON too.
    Allocation(Allocation<'a>),
}

/// The nodes and cores of a job. As a tree, those of a wide job would take a gigabyte.
#[derive(Debug, Clone, PartialEq)]
pub struct Allocation<'a> {
    pub(crate) info: &'a JobInfo,
    pub(crate) select_type: &'a str,
    /// 0: the job has not said.
    pub(crate) threads_per_core: u32,
}

/// A text; an empty one counts as no value.
pub(crate) fn text(text: &str) -> Value<'_> {
    if text.is_empty() { Value::Absent } else { Value::Text(text.into()) }
}

/// The same of a text that was made for the listing.
pub(crate) fn made(text: String) -> Value<'static> {
    if text.is_empty() { Value::Absent } else { Value::Text(text.into()) }
}

/// A host list, sorted by name. The cluster has nodes in the order in which they were added.
pub(crate) fn sorted_hosts(list: &str) -> Value<'_> {
    // Most lists are one name or one range, and a listing may have very many of them.
    if !list.contains(',') {
        return text(list);
    }
    hostlist::parse(list).map_or_else(|_| text(list), |names| made(hostlist::fold_sorted(&names)))
}

/// The words whose condition holds, with commas between them.
pub(crate) fn words<'a>(all: impl IntoIterator<Item = (bool, &'a str)>) -> Value<'static> {
    made(all.into_iter().filter_map(|(holds, word)| holds.then_some(word)).collect::<Vec<_>>().join(","))
}

/// Any number.
pub(crate) fn number(number: impl TryInto<i64>) -> Value<'static> {
    Value::Number(number.try_into().unwrap_or(i64::MAX))
}

/// A number, of which 0 means that nothing was asked for.
pub(crate) fn asked(number: u32) -> Value<'static> {
    if number == 0 { Value::Absent } else { Value::Number(number.into()) }
}

/// Milliseconds since the epoch; 0: not known.
pub(crate) fn time(ms: u64) -> Value<'static> {
    if ms == 0 { Value::Absent } else { Value::Time(ms) }
}

/// A duration.
pub(crate) fn seconds(seconds: u64) -> Value<'static> {
    Value::Seconds(seconds.try_into().unwrap_or(i64::MAX))
}

/// A limit as messages have it.
pub(crate) fn limit(seconds: u32) -> Value<'static> {
    Value::Limit(TimeLimit::from_field(seconds))
}

/// A list of resources, sorted by name. Its memory, `mem_mib`, is printed like other sizes.
pub(crate) fn tres(list: &str, mem_mib: u64) -> Value<'static> {
    let item = |(name, amount): (&str, &str)| match name {
        "mem" => (name.to_owned(), Value::Mib(mem_mib)),
        _ => (name.to_owned(), made(amount.to_owned())),
    };
    Value::Tres(sorted_by_name(list).split(',').filter_map(|it| it.split_once('=')).map(item).collect())
}

/// wait(2)'s status as `code:signal`.
pub(crate) fn exit_code(wait_status: u32) -> Value<'static> {
    Value::Ranked(wait_status.into(), ExitCode::from_wait_status(wait_status.cast_signed()).to_string().into())
}

impl Value<'_> {
    /// Adds bytes that sort as the value does: numbers and times by what they are, texts by their letters. What is not
    /// known comes after numbers, and before texts. No key is the beginning of another one.
    pub(crate) fn add_sort_key(&self, key: &mut Vec<u8>) {
        if let Self::Text(text) = self {
            key.extend(text.bytes().map(|byte| byte.max(1)));
        }
        key.push(0);
        match u64::try_from(self.rank()) {
            Ok(number) => {
                let zeros = number.leading_zeros() as usize / 8;
                key.push(9 - zeros as u8);
                key.extend_from_slice(&number.to_be_bytes()[zeros..]);
            }
            Err(_) if self.rank() > 0 => key.push(u8::MAX),
            Err(_) => key.extend([0].into_iter().chain((self.rank() as i64).to_be_bytes())),
        }
    }

    fn rank(&self) -> i128 {
        match self {
            Self::Absent | Self::Text(_) | Self::Tres(_) | Self::Tree(_) | Self::Allocation(_) => i128::MAX,
            Self::Number(number) | Self::Seconds(number) => i128::from(*number),
            Self::Flag(flag) => i128::from(*flag),
            Self::Share(share) => i128::from(*share),
            Self::Ranked(size, _)
            | Self::Fraction(size, _)
            | Self::Time(size)
            | Self::CpuTime(size)
            | Self::Mib(size)
            | Self::Bytes(size)
            | Self::Joules(size)
            | Self::Transferred(size) => i128::from(*size),
            Self::Limit(limit) => limit.seconds().map_or(i128::from(i64::MAX), i128::from),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cmp::Ordering;

    use super::*;

    #[test]
    fn what_is_not_known_is_sorted_last_and_an_empty_text_first() {
        let key = |value: Value| {
            let mut key = Vec::new();
            value.add_sort_key(&mut key);
            key
        };
        let order = |a: Value, b: Value| key(a).cmp(&key(b));
        assert!(
            [i64::MIN, -256, -1, 0, 255, 256, i64::MAX].map(|it| key(Value::Number(it))).is_sorted_by(|a, b| a < b)
        );
        assert_eq!(order(text("a"), text("ab")), Ordering::Less);
        assert_eq!(order(time(5), Value::Absent), Ordering::Less);
        assert_eq!(order(Value::Seconds(90), Value::Limit(TimeLimit::Unlimited)), Ordering::Less);
        assert_eq!(order(Value::Absent, text("a")), Ordering::Less);
        assert_eq!(order(Value::Ranked(9, "a".into()), Value::Ranked(10, "b".into())), Ordering::Less);
    }
}
