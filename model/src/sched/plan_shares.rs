//! `bf_max_job_user` and the like: the jobs of one owner get only so many planned starts, so that others get some too.
//!
//! Further jobs of that owner keep no nodes free. They still start where they delay no planned start.

use std::collections::BTreeMap;

use muster_dialect::conf::{Config, parameters};

use crate::resources::JobClass;

/// The most planned starts of each kind of owner. 0: no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShareLimits {
    pub user: u32,
    pub association: u32,
    pub partition: u32,
    pub user_in_partition: u32,
}

impl ShareLimits {
    pub const NONE: Self = Self { user: 0, association: 0, partition: 0, user_in_partition: 0 };

    pub(super) fn of(config: &Config) -> Self {
        let number = |word| config.word_number(word).unwrap_or(0);
        Self {
            user: number(&parameters::BF_JOBS_OF_USER),
            association: number(&parameters::BF_JOBS_OF_ASSOCIATION),
            partition: number(&parameters::BF_JOBS_OF_PARTITION),
            user_in_partition: number(&parameters::BF_JOBS_OF_USER_IN_PARTITION),
        }
    }

    /// The owners of a job that have a limit, each with its limit.
    fn owners(self, class: &JobClass, partition: &str) -> Vec<(Owner, u32)> {
        if self == Self::NONE {
            return Vec::new();
        }
        let mut owners = vec![
            (Owner::User(class.user), self.user),
            (Owner::Association(class.user, class.account.clone()), self.association),
            (Owner::Partition(partition.to_owned()), self.partition),
            (Owner::UserInPartition(class.user, partition.to_owned()), self.user_in_partition),
        ];
        owners.retain(|(_, limit)| *limit != 0);
        owners
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    User(u32),
    Association(u32, String),
    Partition(String),
    UserInPartition(u32, String),
}

/// The number of planned starts that each owner has.
#[derive(Clone, Debug, Default)]
pub(super) struct PlanShares(BTreeMap<Owner, u32>);

impl PlanShares {
    pub(super) fn add(&mut self, limits: ShareLimits, class: &JobClass, partition: &str) {
        for (owner, _) in limits.owners(class, partition) {
            *self.0.entry(owner).or_default() += 1;
        }
    }

    pub(super) fn is_used_up(&self, limits: ShareLimits, class: &JobClass, partition: &str) -> bool {
        let owners = limits.owners(class, partition);
        owners.iter().any(|(owner, limit)| self.0.get(owner).is_some_and(|count| count >= limit))
    }
}
