//! `PreemptType`, `PreemptMode`, `PreemptExemptTime`, `PreemptParameters` and `SchedulerTimeSlice`.

use muster_dialect::conf::Config;

/// A higher `reorder_count` counts as this one, because each round is a search for nodes.
const REORDER_COUNT_MAX: u32 = 10;

/// Which jobs may take resources from running ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PreemptType {
    /// `preempt/none`
    #[default]
    None,
    /// `preempt/qos`: those whose QOS names that of the running job.
    Qos,
    /// `preempt/partition_prio`: those in a partition with a higher `PriorityTier`.
    PartitionPriority,
}

/// What happens to the running job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PreemptMode {
    /// It goes on.
    #[default]
    Off,
    /// It ends.
    Cancel,
    /// It ends and waits again, if it may.
    Requeue,
    /// Its processes stop while the other job has its cores.
    Suspend,
}

/// The words of a `PreemptMode`: that of the cluster, of a partition or of a QOS.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PreemptWords {
    /// `None`: they name none.
    pub mode: Option<PreemptMode>,
    /// `GANG`: jobs of a partition that have the same cores take turns. Counts only for the cluster.
    pub gang: bool,
    /// `PRIORITY`: only a job with a higher priority preempts.
    pub priority: bool,
    /// `WITHIN`: a job preempts those of its own QOS that have a lower priority.
    pub within: bool,
}

impl PreemptWords {
    /// From a list with commas, in any case. `None`: a word is not known.
    pub fn parse(text: &str) -> Option<Self> {
        let mut words = Self::default();
        for word in text.split(',').filter(|word| !word.is_empty()) {
            let is = |name: &str| word.eq_ignore_ascii_case(name);
            match () {
                () if is("OFF") => words.mode = Some(PreemptMode::Off),
                () if is("CANCEL") => words.mode = Some(PreemptMode::Cancel),
                () if is("REQUEUE") => words.mode = Some(PreemptMode::Requeue),
                () if is("SUSPEND") => words.mode = Some(PreemptMode::Suspend),
                () if is("GANG") => words.gang = true,
                () if is("PRIORITY") => words.priority = true,
                () if is("WITHIN") => words.within = true,
                () => return None,
            }
        }
        Some(words)
    }

    /// From words that were checked when slurm.conf was read.
    pub(super) fn of(words: &[String]) -> Self {
        Self::parse(&words.join(",")).unwrap_or_default()
    }
}

impl std::fmt::Display for PreemptWords {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mode = match self.mode.unwrap_or_default() {
            PreemptMode::Off => (!self.gang, "OFF"),
            PreemptMode::Cancel => (true, "CANCEL"),
            PreemptMode::Requeue => (true, "REQUEUE"),
            PreemptMode::Suspend => (true, "SUSPEND"),
        };
        let all = [(self.gang, "GANG"), (self.priority, "PRIORITY"), (self.within, "WITHIN"), mode];
        let set: Vec<&str> = all.into_iter().filter_map(|(is_set, word)| is_set.then_some(word)).collect();
        f.write_str(&set.join(","))
    }
}

/// The settings of the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Preemption {
    /// Who may preempt.
    pub kind: PreemptType,
    /// Unless the QOS or partition of the running job says otherwise.
    pub words: PreemptWords,
    /// A job runs at least so long before it is ended for another one, seconds.
    pub exempt_s: u32,
    /// `SchedulerTimeSlice`, seconds.
    pub slice_s: u32,
    /// `min_exempt_priority`: only jobs with a lower priority are preempted.
    pub exempt_priority: Option<u32>,
    /// `reclaim_licenses`: jobs are also ended for their licenses.
    pub reclaims_licenses: bool,
    /// `reorder_count`: how often the victims are put in another order to find fewer.
    pub reorder_count: u32,
    /// `send_user_signal`: a victim gets its `--signal` first.
    pub sends_user_signal: bool,
    /// `strict_order`: victims on the chosen nodes are not preferred to those with a lower rank.
    pub strict_order: bool,
    /// `youngest_first`: the jobs that started last are preempted first.
    pub youngest_first: bool,
}

impl Preemption {
    pub(super) fn of(config: &Config) -> Self {
        let kind = match config.preempt_type.as_str() {
            "preempt/qos" => PreemptType::Qos,
            "preempt/partition_prio" => PreemptType::PartitionPriority,
            _ => PreemptType::None,
        };
        let has = |name| parameter(config, name).is_some();
        let number = |name| parameter(config, name)?.parse::<u32>().ok();
        Self {
            kind,
            words: PreemptWords::of(&config.preempt_mode),
            // slurm.conf(5): -1 is the same as 0.
            exempt_s: if config.preempt_exempt_s == u32::MAX { 0 } else { config.preempt_exempt_s },
            slice_s: config.time_slice_s,
            exempt_priority: number("min_exempt_priority"),
            reclaims_licenses: has("reclaim_licenses"),
            reorder_count: number("reorder_count").unwrap_or(1).min(REORDER_COUNT_MAX),
            sends_user_signal: has("send_user_signal"),
            strict_order: has("strict_order"),
            youngest_first: has("youngest_first"),
        }
    }

    /// Whether any job may preempt another one.
    pub fn is_on(&self) -> bool {
        self.kind != PreemptType::None
    }
}

/// A word of `PreemptParameters`, or the same in the form of Slurm 22.05.
fn parameter<'a>(config: &'a Config, name: &str) -> Option<&'a String> {
    let older = format!("preempt_{name}");
    let older = config.scheduler_parameters.get(&older).or(config.slurmctld_parameters.get(&older));
    config.preempt_parameters.get(name).or(older)
}
