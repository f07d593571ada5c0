//! Adds up rows of usage by their subject. A report may read millions, so a known subject costs no allocation.

use std::collections::BTreeMap;

use muster_model::accounting::Period;
use muster_proto::durable::{UsageRow, UsageSubject};
use muster_proto::wire::UsageTotal;
use prost::Message;
use prost::encoding::decode_varint;

/// The tag of field 1 with a length: `UsageRow.tres_seconds`, and the name in an entry of that map.
const FIRST_FIELD: u8 = 0x0a;

/// See the module.
#[derive(Default)]
pub(super) struct UsageSums {
    /// The resources that were seen.
    names: Vec<Vec<u8>>,
    /// By the encoded subject, in the order of `names`.
    amounts: BTreeMap<Vec<u8>, Vec<u64>>,
}

impl UsageSums {
    /// Adds a row as it is stored. Returns the bytes of memory that this took. `None`: the row is damaged.
    pub(super) fn add(&mut self, key: &[u8], mut value: &[u8]) -> Option<usize> {
        let subject = Period::subject_bytes(key);
        let (sums, bytes) = match self.amounts.get_mut(subject) {
            Some(sums) => (sums, 0),
            None => {
                UsageSubject::decode(subject).ok()?;
                (self.amounts.entry(subject.to_vec()).or_default(), key.len() + value.len())
            }
        };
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
        Some(bytes)
    }

    /// The sums by what `group` makes of each subject. `None` leaves it out.
    pub(super) fn totals(
        self,
        group: impl Fn(UsageSubject) -> Option<UsageSubject>,
    ) -> impl Iterator<Item = UsageTotal> {
        let mut groups: BTreeMap<Vec<u8>, Vec<u64>> = BTreeMap::new();
        for (subject, amounts) in self.amounts {
            let Some(subject) = UsageSubject::decode(&subject[..]).ok().and_then(&group) else { continue };
            let sums = groups.entry(subject.encode_to_vec()).or_default();
            amounts.into_iter().enumerate().for_each(|(at, amount)| add_at(sums, at, amount));
        }
        groups.into_iter().map(move |(subject, amounts)| UsageTotal {
            subject: UsageSubject::decode(&subject[..]).ok(),
            tres_seconds: by_name(&self.names, &amounts),
        })
    }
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
            assert!(sums.add(&key, &row).is_some());
            assert_eq!(UsageSums::default().add(&key, &row[..4]), None, "a row that is cut off");
        }
        let totals: Vec<_> = sums.totals(|it| Some(UsageSubject { cpus: 0, ..it })).map(|it| it.tres_seconds).collect();
        assert_eq!(totals, [amounts(&[("cpu", (1 << 40) + 305), ("gres/gpu", 8), ("gres/gpu:a100", 7)])]);
    }
}
