//! `SchedulerParameters=extra_constraints`: a job's `--extra` chooses nodes by the JSON in their `Extra`.
//!
//! Source: Slurm's guide "Extra Constraints". A blank is a part of a key or a value.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use crate::loose::Loose;

/// Brackets within brackets.
const DEPTH_MAX: usize = 16;
/// Comparisons of one constraint. Each is made for each node.
const COMPARISONS_MAX: usize = 128;
/// Two numbers that differ by less are equal.
const TOLERANCE: f64 = 0.000_01;
/// No key and no value has these.
const SIGNS: [char; 9] = [',', '&', '|', '<', '>', '=', '!', '(', ')'];

/// Each operator with the orders of the node's value and the requested one that it accepts. Longer ones come first.
const OPERATORS: [(&str, &[Ordering]); 6] = [
    ("!=", &[Ordering::Less, Ordering::Greater]),
    ("<=", &[Ordering::Less, Ordering::Equal]),
    (">=", &[Ordering::Greater, Ordering::Equal]),
    ("=", &[Ordering::Equal]),
    ("<", &[Ordering::Less]),
    (">", &[Ordering::Greater]),
];

/// The `Extra` of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeExtra(BTreeMap<String, Loose>);

impl NodeExtra {
    /// `None`: the text is no object of JSON. An empty text has no keys.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        if text.is_empty() {
            return Some(Self::default());
        }
        match Loose::parse(text)? {
            Loose::Members(members) if text.trim_start().starts_with('{') => Some(Self(members)),
            _ => None,
        }
    }
}

/// The `--extra` of a job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExtraConstraint<'a> {
    Comparison { key: &'a str, accepted: &'static [Ordering], value: &'a str },
    All(Vec<Self>),
    Any(Vec<Self>),
}

impl<'a> ExtraConstraint<'a> {
    /// `None`: the text is not valid.
    #[must_use]
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut reader = Reader { rest: text, comparisons: 0 };
        let constraint = reader.list(0)?;
        reader.rest.is_empty().then_some(constraint)
    }

    /// A comparison with a key that the node lacks is false, also with `!=`.
    #[must_use]
    pub fn matches(&self, node: &NodeExtra) -> bool {
        match self {
            Self::Comparison { key, accepted, value } => {
                let order = node.0.get(*key).and_then(|own| compare(own, value));
                order.is_some_and(|order| accepted.contains(&order))
            }
            Self::All(parts) => parts.iter().all(|part| part.matches(node)),
            Self::Any(parts) => parts.iter().any(|part| part.matches(node)),
        }
    }
}

/// The type of the node's value decides how the requested one is read. `None`: they cannot be compared.
fn compare(own: &Loose, requested: &str) -> Option<Ordering> {
    match own {
        Loose::Text(text) => Some(text.as_str().cmp(requested)),
        Loose::Flag(flag) => Some(flag.cmp(&is_true(requested))),
        Loose::Number(number) => {
            let difference = number.0 - requested.parse::<f64>().ok()?;
            if difference.abs() < TOLERANCE { Some(Ordering::Equal) } else { difference.partial_cmp(&0.0) }
        }
        Loose::Null | Loose::List(_) | Loose::Members(_) => None,
    }
}

fn is_true(text: &str) -> bool {
    let is_no = ["false", "no", "off"].iter().any(|word| word.eq_ignore_ascii_case(text));
    !is_no && text.parse::<f64>() != Ok(0.0)
}

struct Reader<'a> {
    rest: &'a str,
    comparisons: usize,
}

impl<'a> Reader<'a> {
    /// One level of brackets has either `&` and `,`, or `|`.
    fn list(&mut self, depth: usize) -> Option<ExtraConstraint<'a>> {
        let mut parts = vec![self.part(depth)?];
        let is_any = self.rest.starts_with('|');
        let joiners: &[char] = if is_any { &['|'] } else { &['&', ','] };
        while let Some(rest) = self.rest.strip_prefix(joiners) {
            self.rest = rest;
            parts.push(self.part(depth)?);
        }
        Some(if is_any { ExtraConstraint::Any(parts) } else { ExtraConstraint::All(parts) })
    }

    fn part(&mut self, depth: usize) -> Option<ExtraConstraint<'a>> {
        let Some(inner) = self.rest.strip_prefix('(') else { return self.comparison() };
        self.rest = inner;
        let list = if depth < DEPTH_MAX { self.list(depth + 1)? } else { return None };
        self.rest = self.rest.strip_prefix(')')?;
        Some(list)
    }

    fn comparison(&mut self) -> Option<ExtraConstraint<'a>> {
        let key = self.word()?;
        let (sign, accepted) = OPERATORS.into_iter().find(|(sign, _)| self.rest.starts_with(sign))?;
        self.rest = &self.rest[sign.len()..];
        let value = self.word()?;
        self.comparisons += 1;
        (self.comparisons <= COMPARISONS_MAX).then_some(ExtraConstraint::Comparison { key, accepted, value })
    }

    fn word(&mut self) -> Option<&'a str> {
        let (word, rest) = self.rest.split_at(self.rest.find(SIGNS).unwrap_or(self.rest.len()));
        self.rest = rest;
        (!word.is_empty()).then_some(word)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_constraint_is_met_as_in_slurm() {
        let node = NodeExtra::parse(r#"{"load": 1.5, "up": true, "zero": 0, "pod": "12", "list": [1]}"#).unwrap();
        let is_met = |text| ExtraConstraint::parse(text).unwrap().matches(&node);
        let met = "load=1.500001 load!=2 load>=1.5,zero<1 up=200 up=yes up>0 pod=12 pod<2 (load<1&up=true)|zero=0";
        for text in met.split(' ') {
            assert!(is_met(text), "{text}");
        }
        for text in "load>1.5 load!=high up=false up=0 pod=12.0 other!=1 list=1 (load<1|up=no)&zero=0".split(' ') {
            assert!(!is_met(text), "{text}");
        }
    }

    #[test]
    fn other_text_is_refused() {
        let deep = format!("{}a=1{}", "(".repeat(DEPTH_MAX + 1), ")".repeat(DEPTH_MAX + 1));
        let long = vec!["a=1"; COMPARISONS_MAX + 1].join("|");
        let texts =
            ["", "plain", "a==1", "a<=6<=", "a=5&&b=5", "a=5&()", "a=1&b=2|c=3", "(a=1)(b=2)", " (a=b)", "(a=1"];
        for text in texts.into_iter().chain([&*deep, &*long]) {
            assert_eq!(ExtraConstraint::parse(text), None, "{text}");
        }
        assert_eq!(NodeExtra::parse("plain"), None);
    }
}
