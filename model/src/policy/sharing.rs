//! Which jobs may share a node.

use muster_proto::durable::{Allocation, Request, Sharing};

use crate::config::Partition;
use crate::inventory::{Select, Unit};
use crate::resources::BitSet;

/// Whether a job gets whole nodes: `--exclusive`, `OverSubscribe=EXCLUSIVE`, `select/linear`. Also with
/// specialised cores, as in Slurm.
pub fn takes_whole_nodes(request: &Request, rules: &Partition, select: Select) -> bool {
    request.sharing() == Sharing::Exclusive
        || rules.gives_whole_nodes()
        || select.unit == Unit::Node
        || request.has_spec_resources()
}

/// Whether only jobs of the same user may be on its nodes: `--exclusive=user`, `ExclusiveUser`.
pub fn takes_user_nodes(request: &Request, rules: &Partition) -> bool {
    request.sharing() == Sharing::User || rules.exclusive_user
}

/// The same for a job that runs. Decided at its start, because its partition may have changed since.
pub fn has_user_nodes(request: &Request, allocation: &Allocation) -> bool {
    request.sharing() == Sharing::User || allocation.user_nodes
}

/// The jobs on a node, as far as they decide which other jobs may start there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Occupants {
    users: Users,
    /// The only user who may use the node (`--exclusive=user`).
    owner: Option<u32>,
    /// The most that one job has.
    extent: Extent,
}

/// How much of a node a job keeps from another one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Extent {
    /// No core: it is suspended, or the other job may have its cores too.
    #[default]
    Nothing,
    /// Its cores.
    Cores,
    /// The whole node, including resources that were added to it since.
    Node,
}

impl Extent {
    /// Of a job with `cores`, if the other job may take the cores `open`.
    pub fn of(cores: &[u8], whole_node: bool, open: &BitSet) -> Self {
        let (keeps_none, keeps_all) = if open.is_empty() {
            (cores.is_empty(), true)
        } else {
            let cores = BitSet::from_bytes(cores);
            (cores.is_subset(open), !cores.intersects(open))
        };
        match () {
            () if keeps_none => Self::Nothing,
            () if whole_node && keeps_all => Self::Node,
            () => Self::Cores,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Users {
    #[default]
    Nobody,
    One(u32),
    Several,
}

impl Occupants {
    /// Adds a job of `user`. Takes the values from its start, because its partition may have changed since.
    pub fn add(&mut self, user: u32, user_exclusive: bool, extent: Extent) {
        self.users = match self.users {
            Users::Nobody => Users::One(user),
            Users::One(other) if other == user => Users::One(user),
            Users::One(_) | Users::Several => Users::Several,
        };
        if user_exclusive {
            self.owner = Some(user);
        }
        self.extent = self.extent.max(extent);
    }

    /// Whether the node has no job, not even a suspended one.
    pub fn is_empty(&self) -> bool {
        self.users == Users::Nobody
    }

    /// Whether the other users on the node allow a job of `user`.
    pub fn admit_user(&self, user: u32, user_exclusive: bool) -> bool {
        let alone = matches!(self.users, Users::Nobody) || self.users == Users::One(user);
        self.owner.is_none_or(|owner| owner == user) && (alone || !user_exclusive)
    }

    /// Whether exclusive jobs on the node allow another job.
    pub fn admit_beside(&self, whole_node: bool) -> bool {
        self.extent <= if whole_node { Extent::Nothing } else { Extent::Cores }
    }
}
