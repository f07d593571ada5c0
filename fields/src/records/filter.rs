//! Filters for jobs that the request to the cluster does not have.

use muster_dialect::hostlist;
use muster_dialect::state::StateFilter;

use super::job::Job;

/// A job is listed if each of these lists is empty or names it.
#[derive(Debug, Default)]
pub struct JobFilter {
    pub accounts: Vec<String>,
    pub names: Vec<String>,
    pub partitions: Vec<String>,
    pub qos: Vec<String>,
    pub licenses: Vec<String>,
    pub reservations: Vec<String>,
    pub nodes: Vec<String>,
    pub states: Vec<StateFilter>,
}

impl JobFilter {
    pub fn takes(&self, job: &Job) -> bool {
        let license = |word| str::split(word, [':', '*']).next().unwrap_or(word);
        let on_a_node = || hostlist::parse(&job.info.nodes).unwrap_or_default().iter().any(|n| self.nodes.contains(n));
        one_of(&self.accounts, [job.spec.policy.account.as_str()])
            && one_of(&self.names, [job.spec.name.as_str()])
            && one_of(&self.partitions, job.info.effective_partition.split(','))
            && one_of(&self.qos, [job.spec.policy.qos.as_str()])
            && one_of(&self.reservations, job.reservations().split(','))
            && one_of(&self.licenses, job.spec.request.licenses.split(',').map(license))
            && (self.states.is_empty() || self.states.iter().any(|filter| filter.matches(job.status())))
            && (self.nodes.is_empty() || on_a_node())
    }
}

fn one_of<'a>(wanted: &[String], names: impl IntoIterator<Item = &'a str>) -> bool {
    wanted.is_empty() || names.into_iter().any(|name| wanted.iter().any(|wanted| wanted == name))
}
