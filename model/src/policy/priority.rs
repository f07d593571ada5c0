//! Priorities are integers: higher ones first.
//!
//! With `priority/basic`, new jobs get descending numbers, so that they start in the order of submission.
//!
//! With `priority/multifactor`, the priority is the sum of weighted factors and the site factor, minus the nice value.
//! Most factors are the same for all jobs of a class, fair share for all jobs of an association. Only age changes with
//! time, and for all jobs alike. So nothing is written when factors change, and the scheduler's queue stays in order.

use std::sync::Arc;

use muster_dialect::tres::TresName;

use crate::accounting::{AccountPriorities, ONE};
use crate::inventory::{Inventory, InventoryPartition, PriorityRules};
use crate::policy::limit::Demand;
use crate::resources::JobClass;

/// Ages count from here on, seconds since the epoch, so that the products below fit.
const REFERENCE_S: i64 = 1_700_000_000;

/// The value of a job for which running jobs were preempted: it is first in the queue.
pub const CLAIM: i64 = i64::MAX / 2;

/// One factor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Factor {
    /// In units of 2⁻³². Mostly at most 1; more with `NO_NORMAL_…`.
    pub value: u128,
    /// Its whole part, times the weight.
    pub weighted: u64,
}

impl Factor {
    /// `part` / `whole`. Rounded up, so that a third of 3000 is 1000.
    fn new(weight: u32, part: u128, whole: u128) -> Self {
        let value =
            (part << 32).checked_add(whole.saturating_sub(1)).and_then(|sum| sum.checked_div(whole)).unwrap_or(0);
        Self { value, weighted: u64::try_from((value * u128::from(weight)) >> 32).unwrap_or(u64::MAX) }
    }

    /// Only the number itself, if it is `raw`.
    fn of(weight: u32, part: u64, whole: u64, raw: bool) -> Self {
        Self::new(weight, part.into(), if raw { 1 } else { whole.into() })
    }
}

/// The factors that all jobs of a class have.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClassPriority {
    /// Of the association.
    pub association: Factor,
    /// Of the association.
    pub fair_share: Factor,
    /// Nodes and CPUs.
    pub job_size: Factor,
    /// `PriorityJobFactor`
    pub partition: Factor,
    /// Of the QOS.
    pub qos: Factor,
    /// Each resource with a weight.
    pub tres: Vec<(TresName, Factor)>,
}

impl ClassPriority {
    /// The sum without fair share.
    pub fn sum(&self) -> i64 {
        let factors = [self.association, self.job_size, self.partition, self.qos];
        let all = factors.iter().chain(self.tres.iter().map(|(_, factor)| factor));
        all.fold(0_i64, |sum, factor| sum.saturating_add_unsigned(factor.weighted))
    }
}

/// How the priority of a job changes with time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Course {
    /// The job gains age.
    Rising = 0,
    /// It does not, or has its full age.
    #[default]
    Steady = 1,
    /// An administrator set the priority, or it is basic: fair share does not count.
    Fixed = 2,
}

/// A priority in a form that stays valid while time passes: jobs of the same course are always in the same order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueuePriority {
    /// How it changes.
    pub course: Course,
    /// Without fair share, times [`Priorities::scale`]. A rising one as it would have been at the reference time.
    pub value: i64,
    /// When a rising one becomes steady, ms since the epoch.
    pub steady_at_ms: u64,
}

/// What belongs to the job itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OwnPriority {
    /// As stored.
    pub stored: u32,
    /// An administrator set it.
    pub is_fixed: bool,
    /// `--nice`
    pub nice: i32,
    /// `SiteFactor`
    pub site: i32,
    /// `INCR_ONLY`: its own fair share, which takes the place of that of its class.
    pub kept_share: Option<Factor>,
    /// Running jobs were preempted for it: it comes first.
    pub has_claim: bool,
    /// Since when the job gains age, ms since the epoch; 0: it does not.
    pub accrue_ms: u64,
}

impl OwnPriority {
    /// What the job adds to the factors of its class, besides age.
    fn offset(&self) -> i64 {
        (i64::from(self.site) - i64::from(self.nice))
            .saturating_add_unsigned(self.kept_share.map_or(0, |it| it.weighted))
    }
}

/// Everything that priorities depend on, besides the job.
#[derive(Clone, Debug, Default)]
pub struct Priorities {
    /// Weights, partitions and nodes.
    pub inventory: Arc<Inventory>,
    /// Associations and QOS.
    pub accounts: Arc<AccountPriorities>,
}

impl Priorities {
    /// The factors of a class. `None`: `priority/basic`, or no partition is left.
    pub fn of_class(&self, class: &JobClass) -> Option<ClassPriority> {
        class.partitions.iter().find_map(|name| self.of_class_in(class, name))
    }

    /// The same in one of its partitions. `None`: `priority/basic`, or there is no such partition.
    pub fn of_class_in(&self, class: &JobClass, partition: &str) -> Option<ClassPriority> {
        let rules = self.inventory.priority.as_ref()?;
        let partition = self.inventory.partitions.get(partition)?;
        let demand = Demand::least(class, partition, &self.inventory);
        let tres = rules.tres.iter().map(|(name, weight)| {
            let (own, all) = (demand.tres.amount(name), partition.total.amount(name));
            (name.clone(), Factor::of(*weight, own, all, rules.raw_tres))
        });
        let of_qos = self.accounts.accounting.qos.get(&class.qos).map_or(0, |qos| qos.row.priority);
        Some(ClassPriority {
            association: self.of_association(rules, class, partition),
            fair_share: self.fair_share(class),
            job_size: self.job_size(rules, &demand),
            partition: Factor::of(
                rules.partition,
                partition.rules.priority_job_factor.into(),
                rules.job_factor_max.into(),
                rules.raw_partition,
            ),
            qos: Factor::of(rules.qos, of_qos.into(), self.accounts.qos_max.into(), rules.raw_qos),
            tres: tres.collect(),
        })
    }

    fn of_association(&self, rules: &PriorityRules, class: &JobClass, partition: &InventoryPartition) -> Factor {
        if self.accounts.association_max == 0 {
            return Factor::default();
        }
        let accounting = &self.accounts.accounting;
        let own = accounting
            .association_of(&class.user_name, &class.account, &partition.rules.name)
            .and_then(|own| accounting.lineage(own).map(|it| it.row.priority).find(|priority| *priority != 0));
        Factor::of(
            rules.association,
            own.unwrap_or(0).into(),
            self.accounts.association_max.into(),
            rules.raw_association,
        )
    }

    /// The fair share of the association of these jobs. With `INCR_ONLY` none: each job has its own.
    pub fn fair_share(&self, class: &JobClass) -> Factor {
        let rules = self.inventory.priority.as_ref().filter(|rules| !rules.only_rises);
        let share = self.association(class).and_then(|id| self.accounts.fair_shares.get(&id));
        Factor::of(rules.map_or(0, |rules| rules.fair_share), share.map_or(0, |it| it.factor), ONE, false)
    }

    /// `INCR_ONLY`: the highest fair share since a job was submitted.
    pub fn kept_share(&self, class: &JobClass, submit_ms: u64) -> Option<Factor> {
        let rules = self.inventory.priority.as_ref().filter(|rules| rules.only_rises)?;
        let peaks = self.association(class).and_then(|id| self.accounts.peaks.get(&id));
        Some(Factor::of(rules.fair_share, peaks.map_or(0, |it| it.since(submit_ms)), ONE, false))
    }

    fn association(&self, class: &JobClass) -> Option<u32> {
        let partition = class.partitions.first().map_or("", String::as_str);
        Some(self.accounts.accounting.association_of(&class.user_name, &class.account, partition)?.row.association)
    }

    /// Nodes and CPUs as parts of the whole site, in the middle; or the larger part, for each minute of the time limit.
    fn job_size(&self, rules: &PriorityRules, demand: &Demand) -> Factor {
        let (own, all) = (&demand.tres, &self.inventory.total);
        let (nodes, cpus) =
            (u128::from(own.nodes) * u128::from(all.cpus), u128::from(own.cpus) * u128::from(all.nodes));
        let whole = u128::from(all.nodes) * u128::from(all.cpus);
        let (part, whole) = match rules.relative_to_time {
            true => (nodes.max(cpus), whole * u128::from(demand.time_limit_s.div_ceil(60).max(1))),
            false => (nodes + cpus, whole * 2),
        };
        Factor::new(rules.job_size, if rules.favors_small { whole.saturating_sub(part) } else { part }, whole)
    }

    /// The age of a job at `now_ms`.
    pub fn age(&self, accrue_ms: u64, now_ms: u64) -> Factor {
        let Some(rules) = self.inventory.priority.as_ref().filter(|_| accrue_ms != 0) else { return Factor::default() };
        let (age_s, max_s) = (now_ms.saturating_sub(accrue_ms) / 1_000, u64::from(rules.max_age_s));
        Factor::of(rules.age, age_s.min(max_s), max_s, false)
    }

    /// The priority of a job that is not held, as users see it: at least 1.
    pub fn total(&self, class: &ClassPriority, own: OwnPriority, now_ms: u64) -> u32 {
        let parts = class.fair_share.weighted.saturating_add(self.age(own.accrue_ms, now_ms).weighted);
        let sum = class.sum().saturating_add_unsigned(parts).saturating_add(own.offset());
        u32::try_from(sum.max(1)).unwrap_or(u32::MAX)
    }

    /// The unit of [`QueuePriority::value`].
    pub fn scale(&self) -> i64 {
        self.inventory.priority.as_ref().map_or(1, |rules| rules.max_age_s.into())
    }

    /// The fair share of a class in the same unit.
    pub fn bonus(&self, class: &JobClass) -> i64 {
        i64::try_from(self.fair_share(class).weighted).unwrap_or(i64::MAX).saturating_mul(self.scale())
    }

    /// The factors of a class without fair share, in the same unit. It leaves room for all that a queue adds to it.
    pub fn base(&self, class: &JobClass) -> i64 {
        self.of_class(class).map_or(0, |it| it.sum()).saturating_mul(self.scale()).min(i64::MAX / 4)
    }

    /// Whether each job has the same [`QueuePriority`] under both, apart from what its class adds and from `INCR_ONLY`.
    pub(crate) fn orders_jobs_as(&self, other: &Self) -> bool {
        let of_jobs = |it: &PriorityRules| (it.age, it.max_age_s, it.accrues_always, it.only_rises);
        self.inventory.priority.as_ref().map(of_jobs) == other.inventory.priority.as_ref().map(of_jobs)
    }

    /// How much higher the priority of a class is in this partition than in its first, in the same unit.
    pub fn offset_in(&self, class: &JobClass, partition: &str) -> i64 {
        let sum = |factors: Option<ClassPriority>| factors.map_or(0, |it| it.sum().min(u32::MAX.into()));
        (sum(self.of_class_in(class, partition)) - sum(self.of_class(class))).saturating_mul(self.scale())
    }

    /// What rising priorities have gained since the reference time, in the same unit.
    pub fn risen(&self, now_ms: u64) -> i64 {
        let weight = self.inventory.priority.as_ref().map_or(0, |rules| rules.age);
        i64::from(weight).saturating_mul((now_ms / 1_000) as i64 - REFERENCE_S)
    }

    /// The priority in a form for queues. `base`: see [`Priorities::base`], or 0 if the queue adds that.
    pub fn queued(&self, base: i64, own: OwnPriority, now_ms: u64) -> QueuePriority {
        if own.has_claim {
            return QueuePriority { course: Course::Fixed, value: CLAIM, steady_at_ms: 0 };
        }
        let (Some(rules), false) = (&self.inventory.priority, own.is_fixed) else {
            let nice = if own.is_fixed { 0 } else { i64::from(own.nice) };
            let value = (i64::from(own.stored) - nice).max(1).saturating_mul(self.scale());
            return QueuePriority { course: Course::Fixed, value, steady_at_ms: 0 };
        };
        let base = base.saturating_add(own.offset().saturating_mul(self.scale()));
        let steady_at_ms = own.accrue_ms.saturating_add(u64::from(rules.max_age_s) * 1_000);
        if own.accrue_ms == 0 || rules.age == 0 {
            return QueuePriority { course: Course::Steady, value: base, steady_at_ms: 0 };
        }
        if steady_at_ms <= now_ms {
            let full = i64::from(rules.age).saturating_mul(self.scale());
            return QueuePriority { course: Course::Steady, value: base.saturating_add(full), steady_at_ms: 0 };
        }
        let value = base.saturating_sub(self.risen(own.accrue_ms));
        QueuePriority { course: Course::Rising, value, steady_at_ms }
    }
}

#[cfg(test)]
mod tests {
    //! Factors as Slurm 22.05.8 showed them.

    use muster_proto::durable::{AssociationRow, QosRow};

    use super::*;
    use crate::accounting::Accounting;
    use crate::sched::testing::{World, class};

    const SITE: &str = "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\nGresTypes=gpu\nDefMemPerCPU=100\n\
        AccountingStorageTRES=gres/gpu\nPriorityType=priority/multifactor\nPriorityMaxAge=1-0\nPriorityWeightAge=86400\n\
        NodeName=n[1-4] Sockets=1 CoresPerSocket=8 ThreadsPerCore=1 RealMemory=8000 Gres=gpu:2\n";
    const NORMAL: &str = "PriorityWeightAssoc=1000\nPriorityWeightFairshare=100000\nPriorityWeightJobSize=3200\n\
        PriorityWeightPartition=4000\nPriorityWeightQOS=5000\nPriorityWeightTRES=CPU=3200,Mem=3200,GRES/gpu=800\n";
    const PARTITIONS: [&str; 2] = ["main Nodes=ALL PriorityJobFactor=10", "high Nodes=ALL PriorityJobFactor=40"];

    fn priorities(globals: &str) -> Priorities {
        let mut accounting = Accounting::default();
        for (qos, name, priority) in [(1, "normal", 0), (2, "q1", 50), (3, "q2", 100)] {
            accounting.put_qos(QosRow { qos, name: name.to_owned(), priority, ..QosRow::default() });
        }
        let own = AssociationRow { association: 1, account: "pa".to_owned(), priority: 4, ..AssociationRow::default() };
        accounting.put_association(own.clone());
        accounting.put_association(AssociationRow { association: 2, user: "alice".to_owned(), priority: 0, ..own });
        let accounts = Arc::new(AccountPriorities::new(Arc::new(accounting), Arc::default()));
        Priorities { inventory: World::of(&format!("{SITE}{globals}"), &PARTITIONS).inventory, accounts }
    }

    /// Association, size, partition, QOS, and TRES in the order of the weights.
    fn shown(globals: &str, flags: &str, partition: &str, qos: &str) -> (u64, u64, u64, u64, Vec<u64>) {
        let job = JobClass {
            partitions: vec![partition.to_owned()],
            account: "pa".to_owned(),
            user_name: "alice".to_owned(),
            qos: qos.to_owned(),
            ..class(flags)
        };
        let it = priorities(globals).of_class(&job).unwrap();
        let tres = it.tres.iter().map(|(_, factor)| factor.weighted).collect();
        (it.association.weighted, it.job_size.weighted, it.partition.weighted, it.qos.weighted, tres)
    }

    #[test]
    fn factors_are_parts_of_the_site() {
        assert_eq!(shown(NORMAL, "-n1", "main", "q1"), (1000, 450, 1000, 2500, vec![100, 10, 0]));
        assert_eq!(shown(NORMAL, "-n1 --gres=gpu:1", "high", "q2"), (1000, 450, 4000, 5000, vec![100, 10, 100]));
    }

    #[test]
    fn factors_that_are_not_normalised_are_the_numbers_themselves() {
        let raw = "PriorityFlags=NO_NORMAL_ALL,SMALL_RELATIVE_TO_TIME\nPriorityWeightAssoc=10\nPriorityWeightJobSize=3200\n\
            PriorityWeightPartition=100\nPriorityWeightQOS=1000\nPriorityWeightTRES=CPU=10,Mem=1,GRES/gpu=30\n";
        assert_eq!(shown(raw, "-n2 -t60", "main", "normal"), (40, 800, 1000, 0, vec![20, 200, 0]));
        assert_eq!(shown(raw, "-n2 -t600", "main", "normal"), (40, 80, 1000, 0, vec![20, 200, 0]));
        assert_eq!(shown(raw, "-n16 -t60", "main", "normal"), (40, 1600, 1000, 0, vec![160, 1600, 0]));
        assert_eq!(shown(raw, "-n1 -t60 --gres=gpu:1", "high", "q1"), (40, 800, 4000, 50_000, vec![10, 100, 30]));
    }

    #[test]
    fn small_jobs_may_be_favoured() {
        let small = "PriorityWeightJobSize=3200\nPriorityFavorSmall=YES\n";
        let size = |flags| shown(small, flags, "main", "normal").1;
        assert_eq!([size("-n1"), size("-n2"), size("-N2 -n8"), size("-N4 -n32")], [2750, 2700, 2000, 0]);
    }

    /// The order in the queue is that of the priorities, whatever the time.
    #[test]
    fn the_queue_is_in_the_order_of_the_priorities() {
        let priorities = priorities(NORMAL);
        let now_ms = 1_800_000_000_000;
        let job = |nice: i32, accrue_ms: u64| OwnPriority { stored: 1, nice, accrue_ms, ..OwnPriority::default() };
        let day = 86_400_000;
        let jobs =
            [job(0, now_ms - 5_000), job(7, now_ms - 9_000), job(0, now_ms - 2 * day), job(0, 0), job(-9, now_ms)];
        let class = priorities.of_class(&class("-n1")).unwrap();
        for later_ms in [0, 3_000, day / 2, 3 * day] {
            let at_ms = now_ms + later_ms;
            for own in jobs {
                let queued = priorities.queued(class.sum() * priorities.scale(), own, at_ms);
                let risen = if queued.course == Course::Rising { priorities.risen(at_ms) } else { 0 };
                let now = (queued.value + risen) / priorities.scale();
                let shown = i64::from(priorities.total(&class, own, at_ms));
                assert!((now - shown).abs() <= 1, "{own:?} after {later_ms} ms: {now}, {shown}");
            }
        }
    }
}
