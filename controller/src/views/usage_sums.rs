//! Adds up rows of usage by their subject. A report may read millions, so only a new sum of the answer takes memory.

use std::collections::BTreeMap;

use muster_model::accounting::Period;
use muster_proto::durable::{UsageRow, UsageSubject};
use muster_proto::wire::UsageTotal;
use prost::Message;
use prost::encoding::decode_varint;

/// The tag of field 1 with a length: `UsageRow.tres_seconds`, and the name in an entry of that map.
const FIRST_FIELD: u8 = 0x0a;

/// The memory of a sum beside its subject and its amounts: two vectors in a half-full node of the map, and two
/// allocations that are rounded up.
const SUM_BYTES: usize = 4 * size_of::<Vec<u8>>() + 32;

/// See the module.
#[derive(Default)]
pub(super) struct UsageSums {
    /// The resources that were seen.
    names: Vec<Vec<u8>>,
    /// By the encoded subject, in the order of `names`.
    amounts: BTreeMap<Vec<u8>, Vec<u64>>,
    /// Each row uses these two buffers for its subject.
    subject: UsageSubject,
    encoded: Vec<u8>,
}

impl UsageSums {
    /// Adds a stored row to the sum of what `reduce` leaves of its subject, unless that returns `false`. Returns the
    /// bytes of memory that this took. `None`: the row is damaged.
    pub(super) fn add(
        &mut self,
        key: &[u8],
        mut value: &[u8],
        reduce: impl Fn(&mut UsageSubject) -> bool,
    ) -> Option<usize> {
        self.subject.clear();
        self.subject.merge(Period::subject_bytes(key)).ok()?;
        if !reduce(&mut self.subject) {
            return Some(0);
        }
        self.encoded.clear();
        self.subject.encode(&mut self.encoded).expect("a vector grows");
        let (sums, bytes) = match self.amounts.get_mut(&self.encoded) {
            Some(sums) => (sums, 0),
            None => (self.amounts.entry(self.encoded.clone()).or_default(), SUM_BYTES + self.encoded.len()),
        };
        let capacity = sums.capacity();
        while value.first() == Some(&FIRST_FIELD) {
            let (name, amount) = next_amount(&mut value)?;
            let at = self.names.iter().position(|known| known == name).unwrap_or_else(|| {
                self.names.push(name.to_vec());
                self.names.len() - 1
            });
            add_at(sums, at, amount);
        }
        // The other fields are not added up.
        UsageRow::decode(value).ok()?;
        Some(bytes + (sums.capacity() - capacity) * size_of::<u64>())
    }

    pub(super) fn subjects(&self) -> impl Iterator<Item = UsageSubject> {
        self.amounts.keys().map(|subject| decoded(subject))
    }

    pub(super) fn totals(self) -> impl Iterator<Item = UsageTotal> {
        self.amounts.into_iter().map(move |(subject, amounts)| UsageTotal {
            subject: Some(decoded(&subject)),
            tres_seconds: by_name(&self.names, &amounts),
        })
    }
}

fn decoded(subject: &[u8]) -> UsageSubject {
    UsageSubject::decode(subject).expect("it was encoded here")
}

fn add_at(sums: &mut Vec<u64>, at: usize, amount: u64) {
    sums.resize(sums.len().max(at + 1), 0);
    sums[at] = sums[at].saturating_add(amount);
}

/// `gres/gpu:a100` counts for `gres/gpu` too.
fn by_name(names: &[Vec<u8>], amounts: &[u64]) -> BTreeMap<String, u64> {
    let mut sums: BTreeMap<String, u64> = BTreeMap::new();
    for (name, amount) in names.iter().zip(amounts).filter(|(_, amount)| **amount != 0) {
        let name = String::from_utf8_lossy(name);
        for name in name.split_once(':').map(|(any_type, _)| any_type).into_iter().chain([&*name]) {
            let sum = sums.entry(name.to_owned()).or_default();
            *sum = sum.saturating_add(*amount);
        }
    }
    sums
}

/// Takes the next entry of `tres_seconds` from an encoded `UsageRow`.
fn next_amount<'a>(row: &mut &'a [u8]) -> Option<(&'a [u8], u64)> {
    let mut entry = take_first_field(row)?;
    // An empty name and an amount of 0 are not encoded.
    let name = if entry.first() == Some(&FIRST_FIELD) { take_first_field(&mut entry)? } else { &[] };
    let Some(mut amount) = entry.get(1..) else { return Some((name, 0)) };
    Some((name, decode_varint(&mut amount).ok()?))
}

fn take_first_field<'a>(message: &mut &'a [u8]) -> Option<&'a [u8]> {
    *message = message.strip_prefix(&[FIRST_FIELD])?;
    let length = usize::try_from(decode_varint(message).ok()?).ok()?;
    message.split_off(..length)
}

#[cfg(test)]
mod tests {
    use muster_model::accounting::Span;

    use super::*;

    fn without_size(subject: &mut UsageSubject) -> bool {
        subject.cpus = 0;
        subject.user.is_empty()
    }

    #[test]
    fn a_longer_period_with_the_same_answer_takes_no_more_memory() {
        let row = UsageRow { tres_seconds: [("cpu".to_owned(), 1)].into(), ..UsageRow::default() }.encode_to_vec();
        let bytes_of = |months: u32| {
            let mut sums = UsageSums::default();
            let mut bytes = 0;
            for month in 0..months {
                let of_new_size = UsageSubject { cpus: month, ..UsageSubject::default() };
                let hidden = UsageSubject { user: format!("user{month}"), ..UsageSubject::default() };
                for subject in [of_new_size, hidden] {
                    let key = Period { span: Span::Month, start: month.into() }.key(&subject);
                    bytes += sums.add(&key, &row, without_size).unwrap();
                }
            }
            assert_eq!(sums.totals().map(|it| it.tres_seconds["cpu"]).collect::<Vec<_>>(), [u64::from(months)]);
            bytes
        };
        assert_eq!(bytes_of(60), bytes_of(1));
    }

    #[test]
    fn rows_add_up_by_group_and_typed_devices_count_for_their_name_too() {
        let amounts = |list: &[(&str, u64)]| list.iter().map(|(name, amount)| ((*name).to_owned(), *amount)).collect();
        let mut sums = UsageSums::default();
        for (start, cpus, list) in [
            (1, 1, [("cpu", 300), ("gres/gpu", 1)]),
            (2, 1, [("billing", 0), ("cpu", 5)]),
            (2, 8, [("cpu", 1 << 40), ("gres/gpu:a100", 7)]),
        ] {
            let key = Period { span: Span::Day, start }.key(&UsageSubject { cpus, ..UsageSubject::default() });
            let row = UsageRow { tres_seconds: amounts(&list), wall_s: 9, ..UsageRow::default() }.encode_to_vec();
            assert!(sums.add(&key, &row, without_size).is_some());
            assert_eq!(UsageSums::default().add(&key, &row[..4], without_size), None, "a row that is cut off");
        }
        let totals: Vec<_> = sums.totals().map(|it| it.tres_seconds).collect();
        assert_eq!(totals, [amounts(&[("cpu", (1 << 40) + 305), ("gres/gpu", 8), ("gres/gpu:a100", 7)])]);
    }
}
