//! What associations and QOS have used. Stored, and reduced with time.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use muster_dialect::tres::TresName;
use muster_proto::durable::UsageRow;

use crate::accounting::{Accounting, Group, Peaks};
use crate::resources::{GresKind, Tres};

/// Its amounts are watt-seconds, so they are stored like the seconds of other resources.
const ENERGY: &str = "energy";
/// 1 in the factors of a QOS.
pub(super) const FACTOR_ONE: u64 = 1_000_000;

/// An amount times a factor of a QOS, which is in millionths.
pub(crate) fn scaled(amount: u64, factor: u64) -> u64 {
    u64::try_from(u128::from(amount) * u128::from(factor) / u128::from(FACTOR_ONE)).unwrap_or(u64::MAX)
}

impl Accounting {
    /// The `UsageFactor` of a QOS, in millionths.
    pub(crate) fn usage_factor(&self, qos: &str) -> u64 {
        self.qos.get(qos).and_then(|qos| qos.row.usage_factor).unwrap_or(FACTOR_ONE)
    }

    /// Times the `UsageFactor` of a QOS.
    pub(crate) fn charged(&self, qos: &str, mut tres: Tres) -> Tres {
        let factor = self.usage_factor(qos);
        tres.each(|amount| scaled(amount, factor));
        tres
    }
}

/// Past usage of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Seconds of each resource, times `UsageFactor`.
    pub tres: Tres,
    /// Wall time of all jobs, seconds.
    pub wall_s: u64,
    /// The parts of both that `muster import` has brought: resources, and wall time.
    pub imported: (Tres, u64),
    /// The billing when fair share was computed; `None`: not yet.
    pub counted: Option<u64>,
    /// Only with `INCR_ONLY`.
    pub peaks: Peaks,
    /// Energy. Only reports count it.
    pub joules: u64,
}

impl Usage {
    /// Adds what a job has used.
    pub(crate) fn add(&mut self, other: &Self) {
        self.tres.add(&other.tres);
        self.wall_s = self.wall_s.saturating_add(other.wall_s);
        self.joules = self.joules.saturating_add(other.joules);
    }

    /// Subtracts usage, for example of an association that starts again from zero.
    pub(crate) fn subtract(&mut self, other: &Self) {
        self.tres.subtract(&other.tres);
        self.wall_s = self.wall_s.saturating_sub(other.wall_s);
        self.imported.0.subtract(&other.imported.0);
        self.imported.1 = self.imported.1.saturating_sub(other.imported.1);
    }

    /// Takes the usage at another site, in place of what is left of its earlier usage there.
    pub(crate) fn replace_imported(&mut self, tres: Tres, wall_s: u64) {
        self.tres.subtract(&self.imported.0);
        self.tres.add(&tres);
        self.wall_s = self.wall_s.saturating_sub(self.imported.1).saturating_add(wall_s);
        self.imported = (tres, wall_s);
    }

    /// Leaves `factor` / 2³² of it.
    pub(crate) fn decay(&mut self, factor: u64) {
        let left = |amount: u64| ((u128::from(amount) * u128::from(factor)) >> 32) as u64;
        self.tres.each(left);
        self.wall_s = left(self.wall_s);
        self.imported.0.each(left);
        self.imported.1 = left(self.imported.1);
    }

    pub(crate) fn row(&self) -> UsageRow {
        let mut tres_seconds = by_name(&self.tres);
        tres_seconds.extend((self.joules != 0).then(|| (ENERGY.to_owned(), self.joules)));
        UsageRow {
            tres_seconds,
            wall_s: self.wall_s,
            imported_seconds: by_name(&self.imported.0),
            imported_wall_s: self.imported.1,
            counted: self.counted,
            peaks: self.peaks.0.clone(),
        }
    }

    pub(crate) fn of(row: &UsageRow) -> Self {
        let (tres, imported) = (of_names(&row.tres_seconds), (of_names(&row.imported_seconds), row.imported_wall_s));
        let joules = row.tres_seconds.get(ENERGY).copied().unwrap_or(0);
        Self { tres, joules, wall_s: row.wall_s, imported, counted: row.counted, peaks: Peaks(row.peaks.clone()) }
    }
}

fn by_name(tres: &Tres) -> BTreeMap<String, u64> {
    let Tres { cpus, mem_mib, nodes, billing, gres, licenses } = tres;
    let fixed = [("cpu", cpus), ("mem", mem_mib), ("node", nodes), ("billing", billing)];
    let fixed = fixed.into_iter().map(|(name, amount)| (name.to_owned(), *amount));
    let gres = gres.iter().map(|(of, amount)| {
        let kind = Some(of.kind.clone()).filter(|kind| !kind.is_empty());
        (TresName::Gres { name: of.name.clone(), kind }.to_string(), *amount)
    });
    let licenses = licenses.iter().map(|(name, amount)| (TresName::License(name.clone()).to_string(), *amount));
    fixed.chain(gres).chain(licenses).filter(|(_, amount)| *amount != 0).collect()
}

fn of_names(amounts: &BTreeMap<String, u64>) -> Tres {
    let mut tres = Tres::default();
    for (name, amount) in amounts {
        match TresName::parse(name) {
            Some(TresName::Cpu) => tres.cpus = *amount,
            Some(TresName::Mem) => tres.mem_mib = *amount,
            Some(TresName::Node) => tres.nodes = *amount,
            Some(TresName::Billing) => tres.billing = *amount,
            Some(TresName::Gres { name, kind }) => {
                _ = tres.gres.insert(GresKind { name, kind: kind.unwrap_or_default() }, *amount);
            }
            Some(TresName::License(name)) => _ = tres.licenses.insert(name, *amount),
            _ => {}
        }
    }
    tres
}

/// By group: associations and QOS.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Usages(pub(crate) BTreeMap<Group, Usage>);

impl Usages {
    /// The usage of a group.
    pub fn get(&self, group: Group) -> &Usage {
        static NONE: LazyLock<Usage> = LazyLock::new(Usage::default);
        self.0.get(&group).unwrap_or(&NONE)
    }

    /// All groups that have used something.
    pub(crate) fn groups(&self) -> impl Iterator<Item = Group> {
        self.0.keys().copied()
    }

    /// The peaks of the associations that have any.
    pub(crate) fn peaks(&self) -> BTreeMap<u32, Peaks> {
        let of = |(group, usage): (&Group, &Usage)| match group {
            Group::Association(id) if !usage.peaks.0.is_empty() => Some((*id, usage.peaks.clone())),
            _ => None,
        };
        self.0.iter().filter_map(of).collect()
    }

    /// What each association had used when fair share was computed.
    pub(crate) fn counted(&self) -> BTreeMap<u32, u64> {
        let of = |(group, usage): (&Group, &Usage)| match group {
            Group::Association(id) => Some((*id, usage.counted?)),
            _ => None,
        };
        self.0.iter().filter_map(of).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usage_is_stored_and_halved() {
        let gres = [("gpu", "a100", 8), ("gpu", "", 2)];
        let gres = gres.map(|(name, kind, count)| (GresKind { name: name.into(), kind: kind.into() }, count)).into();
        let licenses = [("matlab".to_owned(), 4)].into();
        let tres = Tres { cpus: 100, mem_mib: 1 << 60, nodes: 10, billing: 0, gres, licenses };
        let mut usage = Usage { tres, wall_s: 7, counted: Some(3), ..Usage::default() };
        assert_eq!(Usage::of(&usage.row()), usage);
        usage.decay(1 << 31);
        assert_eq!((usage.tres.cpus, usage.tres.mem_mib, usage.wall_s), (50, 1 << 59, 3));
    }
}
