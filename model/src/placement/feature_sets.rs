//! Expressions that name a feature of helpers.conf, as sets of features. All nodes of a job have the same set active.
//!
//! In such an expression `&` binds tighter than `|`, and counts and square brackets are not valid. Source: sbatch(1).

use muster_dialect::conf::FeatureHelpers;

use crate::placement::features::{Features, Operator};

/// Sets of features that one expression stands for. Each costs two searches for nodes.
const FEATURE_SETS_MAX: usize = 64;

/// Alternatives in the order of the expression. Each names a feature once.
pub(crate) type FeatureSets = Vec<Vec<String>>;

/// Empty: it names no changeable feature. `None`: it has too many sets, or one with features that exclude each other.
pub(crate) fn of(expression: &Features, helpers: &FeatureHelpers) -> Option<FeatureSets> {
    if !expression.names().into_iter().any(|name| helpers.changeable.contains(name)) {
        return Some(Vec::new());
    }
    expand(expression).filter(|sets| sets.iter().all(|set| helpers.are_compatible(set)))
}

/// The sets that satisfy both `--prefer` and the sets of `--constraint`.
pub(crate) fn preferred(prefer: &Features, required: &[Vec<String>], helpers: &FeatureHelpers) -> Option<FeatureSets> {
    let mut sets = if required.is_empty() { of(prefer, helpers)? } else { product(&expand(prefer)?, required)? };
    sets.retain(|set| helpers.are_compatible(set));
    Some(sets)
}

fn expand(expression: &Features) -> Option<FeatureSets> {
    let (first, rest) = match expression {
        Features::Any => return Some(Vec::new()),
        Features::Has(name) => return Some(vec![vec![name.clone()]]),
        Features::Chain(first, rest) => (first, rest),
    };
    let (mut sets, mut term) = (Vec::new(), expand(first)?);
    for (operator, next) in rest {
        match operator {
            Operator::And => term = product(&term, &expand(next)?)?,
            Operator::Or => sets.extend(std::mem::replace(&mut term, expand(next)?)),
        }
    }
    sets.extend(term);
    (sets.len() <= FEATURE_SETS_MAX).then_some(sets)
}

fn product(left: &[Vec<String>], right: &[Vec<String>]) -> Option<FeatureSets> {
    let union = |a: &[String], b: &[String]| a.iter().chain(b.iter().filter(|it| !a.contains(it))).cloned().collect();
    let all = left.iter().flat_map(|a| right.iter().map(move |b| union(a, b)));
    (left.len() * right.len() <= FEATURE_SETS_MAX).then(|| all.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn and_binds_tighter_and_the_sets_are_limited() {
        let sets = |text: &str| expand(&Features::parse(text).unwrap());
        assert_eq!(sets("a|b&(c|b)").unwrap(), [vec!["a"], vec!["b", "c"], vec!["b"]]);
        assert_eq!([6, 7].map(|count| sets(&vec!["(a|b)"; count].join("&")).is_some()), [true, false]);
    }
}
