//! Filters for jobs that the request to the cluster does not have.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use muster_dialect::hostlist;
use muster_dialect::job_conditions::{JobConditions, JobProperties};
use muster_dialect::state::{JobFlags, JobState, JobStatus, StateFilter};

use super::job::Job;
use super::job_values::{requested_licenses, requested_qos};
use super::step::Step;

/// A job is listed if each of these lists is empty or names it.
#[derive(Debug, Default)]
pub struct JobFilter {
    pub accounts: Vec<String>,
    pub names: Vec<String>,
    /// A part of the name, in small letters. Any case matches.
    pub name_part: String,
    pub partitions: Vec<String>,
    pub qos: Vec<String>,
    pub licenses: Vec<String>,
    pub reservations: Vec<String>,
    pub nodes: BTreeSet<String>,
    pub states: Vec<StateFilter>,
    /// `--notme`
    pub not_of_user: Option<u32>,
    /// `--running-over` and `--running-under`, seconds.
    pub running_s: Option<RangeInclusive<u64>>,
}

impl JobFilter {
    /// Whether it may take a job that is in a final state and has no flag.
    pub fn takes_finished(&self) -> bool {
        let finished = || JobState::ALL.into_iter().filter(|state| state.is_finished());
        let takes =
            |filter: &StateFilter| finished().any(|state| filter.matches(JobStatus::new(state, JobFlags::NONE)));
        self.states.is_empty() || self.states.iter().any(takes)
    }

    pub fn takes(&self, job: &Job) -> bool {
        let license = |word| str::split(word, [':', '*']).next().unwrap_or(word);
        in_any_case(&self.accounts, &job.spec.policy.account)
            && one_of(&self.names, [job.spec.name.as_str()])
            && (self.name_part.is_empty() || job.spec.name.to_lowercase().contains(&self.name_part))
            && one_of(&self.partitions, job.info.effective_partition.split(','))
            && listed_qos(job).split(',').any(|name| in_any_case(&self.qos, name))
            && one_of(&self.reservations, job.reservations().split(','))
            && one_of(&self.licenses, requested_licenses(job).split([',', '|']).map(license))
            && (self.states.is_empty() || self.states.iter().any(|filter| filter.matches(job.status())))
            && self.not_of_user != Some(job.spec.identity.uid)
            && self
                .running_s
                .as_ref()
                .is_none_or(|range| !job.is_pending() && range.contains(&(job.info.run_ms / 1_000)))
            && self.takes_nodes(&job.info.nodes)
    }

    /// As in Slurm, only the partitions and the nodes select steps.
    pub fn takes_step(&self, step: &Step) -> bool {
        one_of(&self.partitions, [step.info.partition.as_str()]) && self.takes_nodes(&step.info.nodes)
    }

    fn takes_nodes(&self, list: &str) -> bool {
        self.nodes.is_empty() || hostlist::parse(list).unwrap_or_default().iter().any(|node| self.nodes.contains(node))
    }
}

impl Job {
    /// Whether a cancel with these conditions selects it.
    pub fn meets(&self, conditions: &JobConditions) -> bool {
        let properties = JobProperties {
            user: self.spec.identity.uid,
            state: self.status().base,
            account: &self.spec.policy.account,
            name: &self.spec.name,
            partitions: &self.info.effective_partition,
            qos: listed_qos(self),
            reservations: self.used_reservation().unwrap_or(&self.spec.policy.reservation),
            wckey: &self.spec.policy.wckey,
        };
        conditions.select(&properties, |wanted| {
            let own = hostlist::parse(&self.info.nodes).unwrap_or_default();
            hostlist::parse(wanted).unwrap_or_default().iter().any(|node| own.contains(node))
        })
    }
}

fn listed_qos(job: &Job) -> &str {
    if job.is_pending() { requested_qos(job) } else { &job.spec.policy.qos }
}

fn one_of<'a>(wanted: &[String], names: impl IntoIterator<Item = &'a str>) -> bool {
    wanted.is_empty() || names.into_iter().any(|name| wanted.iter().any(|wanted| wanted == name))
}

fn in_any_case(wanted: &[String], name: &str) -> bool {
    wanted.is_empty() || wanted.iter().any(|wanted| wanted.to_lowercase() == name.to_lowercase())
}
