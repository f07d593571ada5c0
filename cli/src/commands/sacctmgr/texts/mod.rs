//! What Slurm prints about a change before it asks. The texts follow from the change, and from the effects that the
//! cluster has planned for it.

pub(super) mod account;
pub(super) mod association;
mod limits;
pub(super) mod qos;
pub(super) mod settings;
pub(super) mod user;

use muster_proto::durable::AccountingEffect;
use muster_proto::durable::accounting_effect::Kind;

pub(super) const NOTHING_MODIFIED: &str = "  Nothing modified";

/// What a change would do.
pub(super) struct Effects {
    pub(super) cluster: String,
    pub(super) all: Vec<AccountingEffect>,
}

impl Effects {
    /// Names of what is changed, of one kind.
    pub(super) fn names(&self, kind: Kind) -> Vec<String> {
        self.of(kind).map(|effect| effect.name.clone()).collect()
    }

    pub(super) fn of(&self, kind: Kind) -> impl Iterator<Item = &AccountingEffect> {
        self.all.iter().filter(move |effect| effect.kind() == kind)
    }
}

/// Names, one on a line.
pub(super) fn lines(names: &[String]) -> String {
    names.iter().map(|name| format!("  {name}\n")).collect()
}
