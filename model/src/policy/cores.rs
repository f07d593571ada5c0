//! Which cores a job may take although other jobs have them: it shares them (`OverSubscribe`), or it suspends the other
//! jobs (`PreemptMode=SUSPEND`). Memory, devices and licenses are never given twice.

use std::collections::BTreeMap;

use muster_dialect::conf::OverSubscribe;
use muster_proto::durable::{Request, Sharing};

use crate::config::{Partition, PreemptMode};
use crate::policy::preemption::{Party, PreemptRules};
use crate::resources::BitSet;

/// How many other jobs may have each core of such a job. See slurm.conf(5), `OverSubscribe`.
pub fn core_mates(request: &Request, rules: &Partition) -> u32 {
    let is_asked = request.sharing() == Sharing::Shared || matches!(rules.oversubscribe, OverSubscribe::Force(_));
    // An external job could not take turns. A test job must not make others take turns.
    if is_asked && !request.external && !request.is_test { most_core_mates(rules) } else { 0 }
}

/// The same for a job with `--oversubscribe`.
pub fn most_core_mates(rules: &Partition) -> u32 {
    match rules.oversubscribe {
        _ if rules.exclusive_topo => 0,
        OverSubscribe::No | OverSubscribe::Exclusive => 0,
        OverSubscribe::Yes(jobs) | OverSubscribe::Force(jobs) => u32::from(jobs).saturating_sub(1),
    }
}

/// Whether jobs that share cores do so with those of other partitions too. Each partition then counts only its own jobs.
pub(crate) fn shares_across(rules: PreemptRules<'_>) -> bool {
    !rules.settings.is_on() && !rules.settings.words.gang
}

/// A job that has cores of the node.
#[derive(Clone, Copy, Debug)]
pub struct Tenant<'a> {
    /// `None`: its partition does not exist any more.
    pub party: Option<Party<'a>>,
    /// Bitmap.
    pub cores: &'a [u8],
    /// See [`core_mates`], as at its start.
    pub mates: u32,
    /// Id of the reservation in which it runs; 0: none.
    pub reservation: u32,
    /// It is suspended, or could be: it is neither starting nor ending.
    pub can_wait: bool,
}

/// A job that looks for cores.
#[derive(Clone, Copy, Debug)]
pub struct Newcomer<'a> {
    /// The rules of the site.
    pub rules: PreemptRules<'a>,
    /// The job.
    pub party: Party<'a>,
    /// See [`core_mates`].
    pub mates: u32,
    /// Id of the reservation that it uses; 0: none.
    pub reservation: u32,
}

impl Newcomer<'_> {
    /// The cores of `tenants` that it may take. `tenants` are all jobs on one node.
    pub fn open_cores<'t>(&self, tenants: impl Iterator<Item = Tenant<'t>>) -> BitSet {
        let (mut open, mut closed) = (BitSet::default(), BitSet::default());
        if self.mates == 0 && !self.rules.settings.is_on() {
            return open;
        }
        let mut shared = CoreLoads::default();
        for tenant in tenants {
            let cores = BitSet::from_bytes(tenant.cores);
            open.add(&cores);
            match () {
                () if self.suspends(&tenant) => {}
                () if self.shares_with(&tenant) && self.has_partition_of(&tenant) => shared.add(&cores),
                () if self.shares_with(&tenant) && shares_across(self.rules) => {}
                () => closed.add(&cores),
            }
        }
        open.subtract(&closed);
        open.subtract(&shared.above(self.mates));
        open
    }

    fn suspends(&self, tenant: &Tenant<'_>) -> bool {
        tenant.can_wait
            && tenant.reservation == self.reservation
            && tenant.party.is_some_and(|party| self.rules.mode(self.party, party) == PreemptMode::Suspend)
    }

    fn shares_with(&self, tenant: &Tenant<'_>) -> bool {
        self.mates.min(tenant.mates) > 0 && tenant.reservation == self.reservation
    }

    fn has_partition_of(&self, tenant: &Tenant<'_>) -> bool {
        tenant.party.is_some_and(|party| party.partition.name == self.party.partition.name)
    }
}

/// The number of jobs on each core of a node.
#[derive(Clone, Debug, Default)]
pub struct CoreLoads(BTreeMap<u32, u32>);

impl CoreLoads {
    /// Adds a job.
    pub fn add(&mut self, cores: &BitSet) {
        cores.iter().for_each(|core| *self.0.entry(core).or_default() += 1);
    }

    /// Jobs on one core.
    pub fn of(&self, core: u32) -> u32 {
        self.0.get(&core).copied().unwrap_or(0)
    }

    /// The cores with more than so many jobs.
    pub fn above(&self, jobs: u32) -> BitSet {
        self.0.iter().filter(|(_, load)| **load > jobs).map(|(core, _)| *core).collect()
    }
}
