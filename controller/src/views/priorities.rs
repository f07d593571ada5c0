//! The factors of the priorities of jobs, as `sprio` lists them.

use muster_dialect::state::JobState;
use muster_model::cluster::Job;
use muster_model::inventory::PriorityRules;
use muster_model::policy::priority::{ClassPriority, Factor, Priorities};
use muster_proto::durable::JobTarget;
use muster_proto::wire::{ListPriorities, PriorityFactor, PriorityInfo, PriorityList, PriorityWeights};

use super::walk;
use crate::context::ReplicaContext;
use crate::request::Visibility;

/// Jobs that wait and could run, once in each of their partitions. Returns the rows, and the list without them.
pub(crate) async fn priorities(
    member: &ReplicaContext,
    visibility: &Visibility,
    request: &ListPriorities,
) -> (impl Iterator<Item = PriorityInfo>, PriorityList) {
    let target = |job_id: &u32| JobTarget { job_id: *job_id, ..JobTarget::default() };
    let targets: Vec<JobTarget> = request.jobs.iter().map(target).collect();
    let priorities = member.local.read(|cluster| cluster.priorities());
    let weights = priorities.inventory.priority.as_ref().map(|rules| weights(member, rules));
    let records = match weights {
        Some(_) => walk::records(member, visibility, &targets, &request.users).await,
        // `priority/basic` has no factors.
        None => Vec::new(),
    };
    let view = PriorityView { priorities, now_ms: member.now_ms() };
    let rows = records.into_iter().flat_map(move |job| view.rows(&job));
    let jobs_wait = member.local.read(|cluster| cluster.jobs.startable().next().is_some());
    (rows, PriorityList { priorities: Vec::new(), weights, jobs_wait })
}

fn weights(member: &ReplicaContext, rules: &PriorityRules) -> PriorityWeights {
    let config = member.config();
    let written = config.iter().flat_map(|config| &config.conf.priority.weight_tres);
    PriorityWeights {
        age: rules.age,
        association: rules.association,
        fair_share: rules.fair_share,
        job_size: rules.job_size,
        partition: rules.partition,
        qos: rules.qos,
        tres: written.map(|(name, weight)| format!("{name}={weight}")).collect::<Vec<_>>().join(","),
    }
}

struct PriorityView {
    priorities: Priorities,
    now_ms: u64,
}

impl PriorityView {
    fn rows(&self, job: &Job) -> Vec<PriorityInfo> {
        let partitions = match job.live_attempt().and_then(|attempt| attempt.allocation.as_ref()) {
            Some(allocation) => std::slice::from_ref(&allocation.partition),
            None => &job.interned().class.partitions[..],
        };
        let row = |name: &String| Some(self.row(job, name, &self.priorities.of_class_in(&job.interned().class, name)?));
        if self.lists(job) { partitions.iter().filter_map(row).collect() } else { Vec::new() }
    }

    /// With `ACCRUE_ALWAYS` also jobs that wait for a time or another job.
    fn lists(&self, job: &Job) -> bool {
        let Some(rules) = &self.priorities.inventory.priority else { return false };
        let is_eligible = job.row.eligible_ms != 0 && job.row.eligible_ms <= self.now_ms;
        match job.state() {
            JobState::Pending => job.is_startable() && !job.is_held() && (is_eligible || rules.accrues_always),
            JobState::Running | JobState::Suspended => rules.includes_running,
            _ => false,
        }
    }

    fn row(&self, job: &Job, partition: &str, class: &ClassPriority) -> PriorityInfo {
        let (spec, own) = (job.spec(), job.own_priority(&self.priorities));
        let job_itself = PriorityInfo {
            job_id: job.row.job_id,
            partition: partition.to_owned(),
            user: spec.identity.uid,
            user_name: spec.identity.user_name.clone(),
            account: spec.policy.account.clone(),
            qos_name: spec.policy.qos.clone(),
            ..PriorityInfo::default()
        };
        if own.is_fixed {
            return PriorityInfo { priority: own.stored, ..job_itself };
        }
        let tres = class.tres.iter().filter(|(_, factor)| factor.value != 0);
        PriorityInfo {
            priority: self.priorities.total(class, own, self.now_ms),
            nice: own.nice,
            site: own.site,
            age: factor(self.priorities.age(own.accrue_ms, self.now_ms)),
            association: factor(class.association),
            fair_share: factor(own.kept_share.unwrap_or(class.fair_share)),
            job_size: factor(class.job_size),
            partition_factor: factor(class.partition),
            qos: factor(class.qos),
            tres: tres
                .filter_map(|(name, of_tres)| Some(PriorityFactor { tres: name.to_string(), ..factor(*of_tres)? }))
                .collect(),
            ..job_itself
        }
    }
}

fn factor(factor: Factor) -> Option<PriorityFactor> {
    let value = u64::try_from(factor.value).unwrap_or(u64::MAX);
    Some(PriorityFactor { value, weighted: factor.weighted, tres: String::new() })
}
