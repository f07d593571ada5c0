//! Limits of a scheduling cycle, from `SchedulerType` and `SchedulerParameters`.

use muster_dialect::conf::{SchedulerType, parameters};

use crate::config::InForce;
use crate::sched::plan_shares::ShareLimits;

/// How long shorter jobs may pass a job, if `bf_shortest_first` has no value: a week.
const PASSED_MINUTES: u32 = 7 * 1_440;

/// Limits of one scheduling cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// `bf_interval`: how often starts are estimated and reasons found at least, seconds.
    pub bf_interval_s: u32,
    /// Without backfill: jobs that a cycle considers (`default_queue_depth`).
    pub max_jobs_main: u32,
    /// Jobs that get a planned start or an estimate of it (`bf_max_job_test`); 0: no backfill (`sched/builtin`).
    pub max_jobs_backfill: u32,
    /// Jobs of each partition that no later job may delay (`bf_job_part_count_reserve`).
    pub reserved: u32,
    /// Planned starts of each user, association and partition.
    pub shares: ShareLimits,
    /// Nodes are kept free only for jobs with at least this priority (`bf_min_prio_reserve`).
    pub reserve_priority: u32,
    /// How far ahead backfill plans, seconds (`bf_window`).
    pub bf_window_s: u32,
    /// Starts that are closer to each other are treated as equal, seconds (`bf_resolution`).
    pub bf_resolution_s: u32,
    /// `bf_shortest_first`: free nodes take the job with the shortest time limit first. It passes only jobs that have
    /// waited for less than this, seconds. `None`: off.
    pub shortest_first_s: Option<u32>,
    /// `assoc_limit_stop`: nodes are also kept free for jobs that wait for a limit.
    pub stops_at_limits: bool,
    /// Placements of one plan.
    pub max_placements: usize,
    /// Reasons in one plan why jobs wait. Applying them blocks all other commands, so the rest follows in the next plan.
    pub max_waiting_jobs: usize,
    /// Whether starts are planned and estimated even if no job can start now.
    pub estimates: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            bf_interval_s: 30,
            max_jobs_main: 1_000,
            max_jobs_backfill: 100,
            reserved: 1,
            shares: ShareLimits::NONE,
            reserve_priority: 0,
            bf_window_s: 24 * 3600,
            bf_resolution_s: 60,
            shortest_first_s: None,
            stops_at_limits: false,
            max_placements: 1_000,
            max_waiting_jobs: 1_000,
            estimates: true,
        }
    }
}

impl Limits {
    /// From the configuration in force: `default_queue_depth`, `bf_max_job_test`, `bf_job_part_count_reserve` (0: all),
    /// `bf_window` (minutes), `bf_resolution` (seconds). Values that are not valid are ignored.
    pub fn of(config: &InForce) -> Self {
        let number = |word| config.conf.word_number::<u32>(word);
        let default = Self::default();
        let backfills = config.conf.scheduler_type == SchedulerType::Backfill;
        let window_min = number(&parameters::BF_WINDOW).map(|minutes| minutes.max(1).saturating_mul(60));
        Self {
            max_jobs_main: number(&parameters::QUEUE_DEPTH).unwrap_or(default.max_jobs_main).max(1),
            max_jobs_backfill: if backfills {
                number(&parameters::BF_JOBS_TESTED).unwrap_or(default.max_jobs_backfill)
            } else {
                0
            },
            reserved: match number(&parameters::BF_RESERVE_COUNT) {
                Some(0) => u32::MAX,
                count => count.unwrap_or(default.reserved),
            },
            shares: ShareLimits::of(&config.conf),
            reserve_priority: number(&parameters::BF_RESERVE_PRIORITY).unwrap_or(0),
            bf_interval_s: number(&parameters::BF_INTERVAL).unwrap_or(default.bf_interval_s).max(1),
            bf_window_s: window_min.unwrap_or(default.bf_window_s),
            bf_resolution_s: number(&parameters::BF_RESOLUTION).unwrap_or(default.bf_resolution_s).max(1),
            shortest_first_s: config
                .conf
                .scheduler_parameters
                .get("bf_shortest_first")
                .map(|minutes| minutes.parse().unwrap_or(PASSED_MINUTES).saturating_mul(60)),
            stops_at_limits: config.conf.has_word(&parameters::ASSOC_LIMIT_STOP),
            ..default
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use muster_proto::durable::{ConfigFile, ConfigFiles};

    fn limits(conf: &str) -> Limits {
        let text = format!("ClusterName=test\nSlurmctldHost=c1\nNodeName=a\nPartitionName=p Nodes=a\n{conf}");
        let files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text }] };
        Limits::of(&InForce::parse(1, &files).unwrap())
    }

    #[test]
    fn scheduler_parameters_bound_a_pass() {
        let asked =
            limits("SchedulerParameters=bf_window=60,bf_max_job_test=7,bf_resolution=30,default_queue_depth=50");
        assert_eq!((asked.bf_window_s, asked.max_jobs_backfill, asked.bf_resolution_s), (3600, 7, 30));
        assert_eq!(asked.max_jobs_main, 50);
        assert_eq!(limits("SchedulerType=sched/builtin").max_jobs_backfill, 0);
        assert_eq!(limits("SchedulerParameters=bf_shortest_first").shortest_first_s, Some(7 * 86_400));
        assert_eq!(limits("SchedulerParameters=bf_shortest_first=90").shortest_first_s, Some(5_400));
        assert_eq!(limits("SchedulerParameters=bf_job_part_count_reserve=3").reserved, 3);
        assert_eq!(limits("SchedulerParameters=bf_job_part_count_reserve=0").reserved, u32::MAX);
        assert_eq!(limits(""), Limits::default());
    }
}
