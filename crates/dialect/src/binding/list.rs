//! Lists that give each task its processors or NUMA nodes: numbers (`0,4*2`) or masks (`0x3,0xc*2`).

use std::fmt;

use thiserror::Error;

/// Processors and NUMA nodes have lower numbers than this, the largest `NR_CPUS` of Linux.
const BIND_NUMBERS_MAX: u32 = 8_192;

/// With Slurm's texts. The first field is the name of the option.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum BindError {
    #[error("unrecognized --{0} argument \"{1}\"")]
    Unknown(&'static str, String),
    #[error("missing list for \"--{0}={1}:<list>\"")]
    NoList(&'static str, String),
    #[error("Failed to validate number: {0}")]
    Number(String),
}

/// It is never empty, and begins again if there are more tasks than items.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BindList {
    pub is_mask: bool,
    /// The numbers of each item, and for how many tasks it holds.
    items: Vec<(Vec<u32>, u32)>,
}

impl BindList {
    /// `name` is the word before the list, such as `map_cpu` or `mask_mem`.
    pub(super) fn parse(option: &'static str, name: &str, text: &str) -> Result<Self, BindError> {
        if text.is_empty() {
            return Err(BindError::NoList(option, name.to_owned()));
        }
        let is_mask = name.starts_with("mask");
        let items = text.split(',').map(|text| item(text, is_mask).ok_or_else(|| BindError::Number(text.to_owned())));
        Ok(Self { is_mask, items: items.collect::<Result<_, _>>()? })
    }

    /// The numbers for the task with this position on its node.
    #[must_use]
    pub fn of_task(&self, local: usize) -> &[u32] {
        let mut rest = local as u64 % self.items.iter().map(|(_, times)| u64::from(*times)).sum::<u64>();
        for (numbers, times) in &self.items {
            match rest.checked_sub(u64::from(*times)) {
                Some(less) => rest = less,
                None => return numbers,
            }
        }
        &[]
    }
}

/// Masks have no `0x` here, as in Slurm's variables.
impl fmt::Display for BindList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let item = |(numbers, times): &(Vec<u32>, u32)| {
            let value = if self.is_mask { mask_text(numbers, 1) } else { numbers[0].to_string() };
            if *times == 1 { value } else { format!("{value}*{times}") }
        };
        f.write_str(&self.items.iter().map(item).collect::<Vec<_>>().join(","))
    }
}

fn item(text: &str, is_mask: bool) -> Option<(Vec<u32>, u32)> {
    let (value, times) = text.split_once('*').unwrap_or((text, "1"));
    let numbers = match (is_mask, value.strip_prefix("0x")) {
        (true, digits) => mask(digits.unwrap_or(value))?,
        (false, Some(digits)) => vec![u32::from_str_radix(digits, 16).ok()?],
        (false, None) => vec![value.parse().ok()?],
    };
    let times = times.parse().ok().filter(|times| *times > 0)?;
    numbers.iter().all(|number| *number < BIND_NUMBERS_MAX).then_some((numbers, times))
}

fn mask(digits: &str) -> Option<Vec<u32>> {
    let mut numbers = Vec::new();
    for (place, digit) in (0..).zip(digits.chars().rev()) {
        let bits = digit.to_digit(16)?;
        numbers.extend((0..4).filter(|bit| bits >> bit & 1 == 1).map(|bit: u32| 4 * place + bit));
    }
    (!digits.is_empty()).then_some(numbers)
}

/// Hexadecimal in lower case, without `0x`, with at least `width` digits.
#[must_use]
pub fn mask_text(numbers: &[u32], width: usize) -> String {
    let mut digits = vec![0; numbers.iter().map(|number| *number as usize / 4 + 1).fold(width, usize::max)];
    numbers.iter().for_each(|number| digits[*number as usize / 4] |= 1 << (number % 4));
    digits.into_iter().rev().filter_map(|digit| char::from_digit(digit, 16)).collect()
}

/// The words of an option in lower case, each with its list. Commas separate both words and items.
pub(super) fn words(text: &str) -> Vec<(String, String)> {
    let mut words: Vec<(String, String)> = Vec::new();
    for part in text.to_ascii_lowercase().split(',').filter(|part| !part.is_empty()) {
        let is_item = part.chars().all(|c| c.is_ascii_hexdigit() || matches!(c, 'x' | '*'));
        match words.last_mut() {
            Some((_, list)) if is_item && !list.is_empty() => list.extend([",", part]),
            _ => {
                let (name, list) = part.split_once([':', '=']).unwrap_or((part, ""));
                words.push((name.to_owned(), list.to_owned()));
            }
        }
    }
    words
}

/// The word for both values of `verbose`.
pub(super) fn verbosity(is_verbose: bool) -> &'static str {
    if is_verbose { "verbose" } else { "quiet" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_repeat_and_the_list_begins_again() {
        let list = BindList::parse("cpu-bind", "mask_cpu", "0x3*2,10000000000000000").unwrap();
        assert_eq!([0, 1, 2, 3].map(|task| list.of_task(task)), [&[0, 1][..], &[0, 1], &[64], &[0, 1]]);
        assert_eq!(list.to_string(), "3*2,10000000000000000");
    }

    #[test]
    fn numbers_are_bounded() {
        for text in ["8192", "1*0", "x", "0x", "-1"] {
            assert_eq!(BindList::parse("cpu-bind", "map_cpu", text), Err(BindError::Number(text.into())));
        }
    }
}
