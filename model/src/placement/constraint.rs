//! `--constraint`: what each node of a job must have, and what its nodes must have together. Source: sbatch(1).

use crate::inventory::{Inventory, NodeType};
use crate::placement::feature_sets::{self, FeatureSets};
use crate::placement::features::Features;

/// Counts, or alternatives in square brackets, in one constraint. Each costs a search for nodes.
const TERMS_MAX: usize = 64;

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Constraint {
    /// As it was given.
    pub(crate) text: String,
    /// Every node matches this.
    pub(crate) each: Features,
    /// `[a|b]`: all nodes match the same one of these.
    pub(crate) alternatives: Vec<Features>,
    /// `[a*1&b*2]`: so many nodes match each, at least. A node counts once.
    pub(crate) counts: Vec<(Features, u32)>,
    /// If it names a feature of helpers.conf: all nodes have one of these sets. The other fields are empty then.
    pub(crate) sets: FeatureSets,
}

impl Constraint {
    /// `None`: it is not valid with the changeable features of this cluster.
    pub(crate) fn of(text: &str, inventory: &Inventory) -> Option<Self> {
        let plain = Self::parse(text)?;
        let helpers = inventory.helpers.as_ref().filter(|it| plain.names().any(|name| it.changeable.contains(name)));
        let Some(helpers) = helpers else { return Some(plain) };
        Some(Self { each: Features::Any, sets: feature_sets::of(&Features::parse(text).ok()?, helpers)?, ..plain })
    }

    /// `None`: the syntax is not valid.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (alternatives, counts, sets) = (Vec::new(), Vec::new(), Vec::new());
        let mut found = Self { text: text.to_owned(), each: Features::Any, alternatives, counts, sets };
        if !text.contains(['[', '*']) {
            return Some(Self { each: Features::parse(text).ok()?, ..found });
        }
        let mut plain = Vec::new();
        for term in split(text.trim(), &['&', ',']) {
            match term.strip_prefix('[').and_then(|term| term.strip_suffix(']')) {
                Some(inner) if inner.contains('*') => {
                    found.counts.extend(split(inner, &['&', ',']).map(counted).collect::<Option<Vec<_>>>()?);
                }
                Some(inner) if found.alternatives.is_empty() => {
                    found.alternatives = split(inner, &['|']).map(operand).collect::<Option<_>>()?;
                }
                None if term.contains('*') => found.counts.push(counted(term)?),
                None if !term.is_empty() => plain.push(term),
                Some(_) | None => return None,
            }
        }
        found.each = Features::parse(&plain.join("&")).ok()?;
        (found.counts.len().max(1) * found.alternatives.len().max(1) <= TERMS_MAX).then_some(found)
    }

    /// Whether a node with these features can be one of the job's nodes.
    pub(crate) fn admits(&self, has: &[String]) -> bool {
        self.each.matches(has) && (self.alternatives.is_empty() || self.alternatives.iter().any(|it| it.matches(has)))
    }

    /// Whether nodes of these types can be the job's nodes together, perhaps after they have activated features.
    pub(crate) fn holds_on(&self, nodes: &[&NodeType]) -> bool {
        let matching = |features: &Features| nodes.iter().filter(|node| features.matches(&node.features)).count();
        let all_match = |features: &Features| matching(features) == nodes.len();
        all_match(&self.each)
            && (self.alternatives.is_empty() || self.alternatives.iter().any(all_match))
            && self.counts.iter().all(|(features, count)| matching(features) >= *count as usize)
            && (self.sets.is_empty() || self.sets.iter().any(|set| nodes.iter().all(|node| node.offers(set))))
    }

    /// Whether it matters which nodes are taken together.
    pub(crate) fn is_about_sets(&self) -> bool {
        self.alternatives.len() > 1 || self.sets.len() > 1 || !self.counts.is_empty()
    }

    /// The sum of the counts.
    pub(crate) fn least_nodes(&self) -> u32 {
        self.counts.iter().fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }

    /// All features that it names.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let counted = self.counts.iter().map(|(features, _)| features);
        let plain = std::iter::once(&self.each).chain(&self.alternatives).chain(counted).flat_map(Features::names);
        plain.chain(self.sets.iter().flatten().map(String::as_str))
    }
}

/// Splits outside of brackets.
fn split<'a>(text: &'a str, signs: &'a [char]) -> impl Iterator<Item = &'a str> {
    let mut depth = 0;
    text.split(move |letter| {
        depth += i32::from(matches!(letter, '(' | '[')) - i32::from(matches!(letter, ')' | ']'));
        depth == 0 && signs.contains(&letter)
    })
}

/// A name, or an expression in round brackets.
fn operand(text: &str) -> Option<Features> {
    Features::parse(text).ok().filter(|it| *it != Features::Any && split(text, &['&', ',', '|']).count() == 1)
}

fn counted(text: &str) -> Option<(Features, u32)> {
    let (features, count) = text.rsplit_once('*')?;
    operand(features).zip(count.parse().ok().filter(|count| *count != 0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_texts_are_refused() {
        for text in ["[a&b]", "[a|b]&[c|d]", "a|[b|c]", "a*0", "a*", "*2", "a*2|b", "[a*1|b*1]", "[]", "[a", "[a]&"] {
            assert_eq!(Constraint::parse(text), None, "{text}");
        }
    }
}
