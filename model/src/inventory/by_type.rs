//! A value for each node type, at a cost that grows with the shapes and not with the types.
//!
//! Nodes that report their own memory, or have a feature for their rack, make about as many types as there are nodes. What a job
//! gets of an idle node grows with its memory in few steps. So it is computed for the smallest and the largest type of each
//! shape, and a bisection finds the steps between them.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use crate::inventory::{Inventory, NodeType};
use crate::resources::BitSet;

/// What a job requests of a node besides cores, devices and memory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct TypeFilter {
    /// `--constraint`
    pub(crate) features: String,
    /// Whether inactive features count.
    pub(crate) may_change_features: bool,
    pub(crate) tmp_disk_mib: u64,
}

/// The node types that pass a filter.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TypeSet {
    has: BitSet,
    /// Those of each shape, ascending. None of these lists is empty.
    shapes: Vec<Vec<u32>>,
    filter: TypeFilter,
}

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ByType<T> {
    types: Arc<TypeSet>,
    /// Each value with the first type that has it, ascending.
    steps: Vec<(u32, Option<T>)>,
}

impl Inventory {
    /// The types that `pass` the filter. That is asked only once for equal filters.
    pub(crate) fn types_that(&self, filter: &TypeFilter, pass: impl Fn(&NodeType) -> bool) -> Arc<TypeSet> {
        self.type_sets.get(filter, || {
            let all: Vec<u32> = (0..).zip(&self.node_types).filter(|(_, it)| pass(it)).map(|(at, _)| at).collect();
            let shape = |at: &u32| self.node_types[*at as usize].shape;
            let shapes = all.chunk_by(|one, next| shape(one) == shape(next)).map(<[u32]>::to_vec).collect();
            Arc::new(TypeSet { has: all.into_iter().collect(), shapes, filter: filter.clone() })
        })
    }
}

impl<T: Copy + PartialEq> ByType<T> {
    /// Within a shape, `value` must depend only on the memory, and never return to an earlier value as that grows.
    pub(crate) fn new(types: Arc<TypeSet>, value: impl Fn(u32) -> Option<T>) -> Self {
        let mut steps = Vec::with_capacity(types.shapes.len());
        for shape in &types.shapes {
            let first = value(shape[0]);
            steps.push((shape[0], first));
            if let [_, .., largest] = shape[..] {
                add_steps(&mut steps, shape, (first, value(largest)), &value);
            }
        }
        Self { types, steps }
    }

    /// Other values for the same types.
    pub(crate) fn with<U: Copy + PartialEq>(&self, value: impl Fn(u32) -> Option<U>) -> ByType<U> {
        ByType::new(self.types.clone(), value)
    }

    /// `None`: the type does not pass the filter, or has no value.
    #[inline]
    pub(crate) fn get(&self, node_type: u32) -> Option<T> {
        if !self.types.has.contains(node_type) {
            return None;
        }
        self.steps[self.steps.partition_point(|(first, _)| *first <= node_type) - 1].1
    }

    /// Each value that a type has, at least once.
    pub(crate) fn values(&self) -> impl Iterator<Item = T> {
        self.steps.iter().filter_map(|(_, value)| *value)
    }

    /// Of each shape, `value` for the smallest type that has one. All larger types must have one too.
    pub(crate) fn of_smallest<U>(&self, value: impl Fn(u32) -> Option<U>) -> impl Iterator<Item = U> {
        self.types.shapes.iter().filter_map(move |shape| {
            let larger = &shape[1..];
            value(shape[0]).or_else(|| value(*larger.get(larger.partition_point(|it| value(*it).is_none()))?))
        })
    }

    /// If it is equal for two, the same nodes have a value. That also holds between inventories whose nodes differ only in
    /// features that the filter does not name.
    pub(crate) fn fingerprint(&self, inventory: &Inventory) -> u64 {
        let (mut hasher, mut last_shape) = (DefaultHasher::new(), None);
        self.types.filter.hash(&mut hasher);
        for (first, _) in self.steps.iter().filter(|(_, value)| value.is_some()) {
            let NodeType { shape, total, .. } = &inventory.node_types[*first as usize];
            if last_shape.replace(shape) != Some(shape) {
                (shape, total.mem_mib).hash(&mut hasher);
            }
        }
        hasher.finish()
    }
}

/// Adds the steps behind the first of `types`. `ends`: the values of the first and the last one.
fn add_steps<T: Copy + PartialEq>(
    steps: &mut Vec<(u32, Option<T>)>,
    types: &[u32],
    ends: (Option<T>, Option<T>),
    value: &impl Fn(u32) -> Option<T>,
) {
    if ends.0 == ends.1 {
        return;
    }
    if let [_, last] = types {
        return steps.push((*last, ends.1));
    }
    let middle = types.len() / 2;
    let between = value(types[middle]);
    add_steps(steps, &types[..=middle], (ends.0, between), value);
    add_steps(steps, &types[middle..], (between, ends.1), value);
}
