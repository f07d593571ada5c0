//! The limits of an association or a QOS.

use std::collections::BTreeMap;

use muster_dialect::tres::{TresList, TresName, split_sign};
use muster_proto::durable::{Limit, LimitKind};

/// The value that removes a limit.
pub const NO_LIMIT: u64 = u64::MAX;
/// The highest result of `+=`, by sacctmgr(1).
const RELATIVE_MAX: u64 = 18_446_744_073_709_551_600;

/// Whether a limit holds for an account as a whole (`Grp…`). All others are inherited by what is below the account.
pub fn is_of_group(kind: LimitKind) -> bool {
    matches!(
        kind,
        LimitKind::GrpJobs
            | LimitKind::GrpJobsAccrue
            | LimitKind::GrpSubmitJobs
            | LimitKind::GrpTres
            | LimitKind::GrpTresMins
            | LimitKind::GrpTresRunMins
            | LimitKind::GrpWall
    )
}

/// By kind. Times are in minutes, memory in MiB.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Limits of jobs, times and priorities.
    numbers: BTreeMap<LimitKind, u64>,
    /// Limits of resources.
    tres: BTreeMap<LimitKind, TresList>,
}

impl Limits {
    /// From a row. Leaves out resources that this version does not know.
    pub(crate) fn of(rows: &[Limit]) -> Self {
        let mut limits = Self::default();
        for row in rows {
            match TresName::parse(&row.tres) {
                None if row.tres.is_empty() => _ = limits.numbers.insert(row.kind(), row.value),
                None => {}
                Some(name) => _ = limits.tres.entry(row.kind()).or_default().0.insert(name, row.value),
            }
        }
        limits
    }

    /// A limit of jobs, times or priorities.
    pub fn number(&self, kind: LimitKind) -> Option<u64> {
        self.numbers.get(&kind).copied()
    }

    /// Limits of resources.
    pub fn tres(&self, kind: LimitKind) -> impl Iterator<Item = (&TresName, u64)> {
        self.tres.get(&kind).into_iter().flat_map(|list| list.0.iter()).map(|(name, value)| (name, *value))
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.numbers.is_empty() && self.tres.is_empty()
    }
}

/// Replaces, adds and removes limits. The result is in order of kind and resource.
pub(crate) fn merge(rows: &mut Vec<Limit>, changes: &[Limit]) {
    for change in changes {
        let new = absolute(rows, change);
        rows.retain(|row| (row.kind, &row.tres) != (new.kind, &new.tres));
        if new.value != NO_LIMIT {
            rows.push(new);
        }
    }
    rows.sort_by(|one, other| (one.kind, &one.tres).cmp(&(other.kind, &other.tres)));
}

/// What `change` makes of the limit in `rows`. For `+=` and `-=`, a missing limit counts as 0.
fn absolute(rows: &[Limit], change: &Limit) -> Limit {
    let Some((sign, tres)) = split_sign(&change.tres) else { return change.clone() };
    let present = rows.iter().find(|row| row.kind == change.kind && row.tres == tres).map_or(0, |row| row.value);
    let value = if sign == '+' { present.saturating_add(change.value) } else { present.saturating_sub(change.value) };
    Limit { kind: change.kind, tres: tres.to_owned(), value: value.min(RELATIVE_MAX) }
}
