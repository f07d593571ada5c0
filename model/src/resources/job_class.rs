//! Jobs with the same request form a class. All of them fit on a node or none does, so the scheduler plans for classes.

use muster_proto::durable::{Granted, JobSpec, Request, Timing};
use prost::Message as _;

/// The request that all jobs of a class share.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct JobClass {
    /// Requested resources.
    pub request: Request,
    /// Partitions to try.
    pub partitions: Vec<String>,
    /// Seconds; `None`: the partition's default; `u32::MAX`: unlimited. With `--time-min`: the least.
    pub time_limit_s: Option<u32>,
    /// With `--time-min`: the most, seconds. Else 0.
    pub time_max_s: u32,
    /// Empty: none.
    pub reservation: String,
    /// For `AllowAccounts`.
    pub account: String,
    /// For `AllowQos`.
    pub qos: String,
    /// For rules such as `--exclusive=user` and `RootOnly`.
    pub user: u32,
    /// The user's name, for associations.
    pub user_name: String,
    /// Names of the user's groups, for `AllowGroups`.
    pub groups: Vec<String>,
    /// The values for which the site's limits do not hold.
    pub granted: Granted,
    /// `--delay-boot` has not passed, so no node changes its features. Only copies in the scheduler have it.
    pub delays_boot: bool,
}

impl JobClass {
    /// The class of an accepted job.
    pub fn of(spec: &JobSpec) -> Self {
        let names = spec.policy.partitions.split(',').map(str::trim).filter(|name| !name.is_empty());
        let partitions = names.map(String::from).collect();
        let groups = std::iter::once(&spec.identity.group_name).chain(&spec.identity.group_names);
        let is_by_partition =
            spec.defaults.is_some_and(|it| it.follows_limits && it.limit_by_partition) && spec.timing.time_min_s == 0;
        Self {
            request: spec.request.clone(),
            groups: groups.cloned().collect(),
            partitions,
            time_limit_s: Self::least_time_s(&spec.timing).filter(|_| !is_by_partition),
            time_max_s: spec
                .timing
                .time_limit_s
                .filter(|most| Some(*most) != Self::least_time_s(&spec.timing))
                .unwrap_or(0),
            reservation: spec.policy.reservation.clone(),
            account: spec.policy.account.clone(),
            qos: spec.policy.qos.clone(),
            user: spec.identity.uid,
            user_name: spec.identity.user_name.clone(),
            granted: spec.policy.granted.unwrap_or_default(),
            delays_boot: false,
        }
    }

    /// The shortest time limit with which a job may start.
    pub(crate) fn least_time_s(timing: &Timing) -> Option<u32> {
        timing.time_limit_s.map(|limit_s| if timing.time_min_s == 0 { limit_s } else { limit_s.min(timing.time_min_s) })
    }

    /// The class of a job with `--time-min` whose limit was chosen.
    pub(crate) fn limited_to(&self, limit_s: u32) -> Self {
        Self { time_limit_s: Some(limit_s), time_max_s: limit_s, ..self.clone() }
    }

    pub(crate) fn granted_key(&self) -> [bool; 4] {
        [self.granted.time, self.granted.cpus, self.granted.memory, self.granted.qos]
    }

    /// Two classes are equal if their keys are.
    pub(crate) fn key(&self) -> Vec<u8> {
        let mut key = self.request.encode_length_delimited_to_vec();
        key.extend(self.user.to_le_bytes());
        key.extend(u64::from(self.time_limit_s.unwrap_or(0)).to_le_bytes());
        key.push(u8::from(self.time_limit_s.is_some()));
        key.extend(self.time_max_s.to_le_bytes());
        key.extend(self.granted_key().map(u8::from));
        key.extend((self.partitions.len() as u64).to_le_bytes());
        let names = [&self.reservation, &self.account, &self.qos, &self.user_name];
        for text in self.partitions.iter().chain(names).chain(&self.groups) {
            key.extend((text.len() as u64).to_le_bytes());
            key.extend(text.as_bytes());
        }
        key
    }
}
