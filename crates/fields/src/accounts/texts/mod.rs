//! What Slurm prints about a change before it asks. The texts follow from the change, and from the effects that the
//! cluster has planned for it.

pub mod account;
pub mod association;
pub mod limits;
pub mod qos;
pub mod settings;
pub mod user;

use muster_proto::durable::AccountingEffect;
use muster_proto::durable::accounting_effect::Kind;

pub const NOTHING_MODIFIED: &str = "  Nothing modified";

/// What a change would do.
pub struct Effects {
    pub cluster: String,
    pub all: Vec<AccountingEffect>,
}

impl Effects {
    /// Names of what is changed, of one kind.
    pub fn names(&self, kind: Kind) -> Vec<String> {
        self.of(kind).map(|effect| effect.name.clone()).collect()
    }

    pub fn deleted_wckeys(&self) -> Vec<String> {
        self.of(Kind::Wckey)
            .map(|it| format!("C = {:<10} W = {:<20} U = {:<9}", self.cluster, it.name, it.user))
            .collect()
    }

    pub fn of(&self, kind: Kind) -> impl Iterator<Item = &AccountingEffect> {
        self.all.iter().filter(move |effect| effect.kind() == kind)
    }
}

/// Names, one on a line.
pub fn lines(names: &[String]) -> String {
    names.iter().map(|name| format!("  {name}\n")).collect()
}
