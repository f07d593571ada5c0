//! Functions in a host list, such as `feature{gpu}`. Only the cluster knows which nodes they stand for.

use std::collections::BTreeSet;

use super::{fold_sorted, parse};

/// Functions in one list. Each costs a search of all nodes.
const FUNCTIONS_MAX: usize = 256;

/// Splits `feature{gpu}` into `feature` and `gpu`. `None`: the item is a plain name.
#[must_use]
pub fn function(item: &str) -> Option<(&str, &str)> {
    item.strip_suffix('}')?.split_once('{')
}

/// The sorted list, with the nodes that `nodes_of` returns for each function. `None`: the list has no function, is not
/// valid, or `nodes_of` does not know one.
pub fn replace_functions(list: &str, nodes_of: impl Fn(&str) -> Option<Vec<String>>) -> Option<String> {
    if !list.contains('{') {
        return None;
    }
    let (functions, mut names): (BTreeSet<String>, BTreeSet<String>) =
        parse(list).ok()?.into_iter().partition(|item| function(item).is_some());
    if !(1..=FUNCTIONS_MAX).contains(&functions.len()) {
        return None;
    }
    for item in &functions {
        names.extend(nodes_of(item)?);
    }
    Some(fold_sorted(&Vec::from_iter(names)))
}
