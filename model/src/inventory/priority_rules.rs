//! `PriorityWeight…` and `PriorityFlags` of the multifactor priority.

use muster_dialect::conf::PriorityType;
use muster_dialect::tres::TresName;

use crate::accounting::{Formula, UsageReset};
use crate::config::InForce;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PriorityRules {
    /// `PriorityWeightAge`
    pub age: u32,
    /// `PriorityWeightAssoc`
    pub association: u32,
    /// `PriorityWeightFairshare`
    pub fair_share: u32,
    /// `PriorityWeightJobSize`
    pub job_size: u32,
    /// `PriorityWeightPartition`
    pub partition: u32,
    /// `PriorityWeightQOS`
    pub qos: u32,
    /// `PriorityWeightTRES`
    pub tres: Vec<(TresName, u32)>,
    /// `PriorityMaxAge`, seconds; at least 1.
    pub max_age_s: u32,
    /// `PriorityFavorSmall`
    pub favors_small: bool,
    /// `SMALL_RELATIVE_TO_TIME`: the size counts for each minute of the time limit.
    pub relative_to_time: bool,
    /// `ACCRUE_ALWAYS`: jobs gain age from their submission on.
    pub accrues_always: bool,
    /// How fair share is computed.
    pub formula: Formula,
    /// `INCR_ONLY`: a job keeps the highest fair share that it ever had.
    pub only_rises: bool,
    /// `PriorityUsageResetPeriod`
    pub usage_reset: UsageReset,
    /// `CALCULATE_RUNNING`: `sprio` lists running jobs too.
    pub includes_running: bool,
    /// `NO_NORMAL_ASSOC`
    pub raw_association: bool,
    /// `NO_NORMAL_PART`
    pub raw_partition: bool,
    /// `NO_NORMAL_QOS`
    pub raw_qos: bool,
    /// `NO_NORMAL_TRES`
    pub raw_tres: bool,
    /// The highest `PriorityJobFactor`.
    pub job_factor_max: u32,
}

impl PriorityRules {
    /// `None`: `priority/basic`.
    pub(super) fn of(config: &InForce) -> Option<Self> {
        let own = &config.conf.priority;
        let has = |flag: &str| own.flags.iter().any(|known| known == flag);
        let raw = |flag: &str| has(flag) || has("NO_NORMAL_ALL");
        let tres = own.weight_tres.iter().filter_map(|(name, weight)| {
            let whole = weight.split('.').next().unwrap_or_default();
            Some((TresName::parse(name)?, whole.parse().ok()?))
        });
        (own.priority_type == PriorityType::Multifactor).then(|| Self {
            age: own.weight_age,
            association: own.weight_assoc,
            fair_share: own.weight_fairshare,
            job_size: own.weight_job_size,
            partition: own.weight_partition,
            qos: own.weight_qos,
            tres: tres.collect(),
            max_age_s: own.max_age.to_field().max(1),
            favors_small: own.favor_small,
            relative_to_time: has("SMALL_RELATIVE_TO_TIME"),
            accrues_always: has("ACCRUE_ALWAYS"),
            formula: match own.dampening.max(1) {
                dampening if has("DEPTH_OBLIVIOUS") => Formula::DepthOblivious(dampening),
                dampening if has("NO_FAIR_TREE") => Formula::Classic(dampening),
                _ => Formula::Tree,
            },
            only_rises: has("INCR_ONLY"),
            usage_reset: UsageReset::parse(&own.usage_reset_period),
            includes_running: has("CALCULATE_RUNNING"),
            raw_association: raw("NO_NORMAL_ASSOC"),
            raw_partition: raw("NO_NORMAL_PART"),
            raw_qos: raw("NO_NORMAL_QOS"),
            raw_tres: raw("NO_NORMAL_TRES"),
            job_factor_max: 0,
        })
    }
}
