//! Finds cores that a job shares with others (`OverSubscribe`). As in Slurm, those with the fewest jobs come first.
//!
//! Planned starts count cores, and do not name them. So a job shares only nodes on which nothing is planned while it runs.

use std::collections::BTreeMap;

use crate::policy::cores::core_mates;
use crate::resources::BitSet;
use crate::sched::contender::{Contender, ContenderKey, LOOKS_PER_WORK};
use crate::sched::pool::{Fate, Pool, Trial};
use crate::sched::start_now::Found;

/// Up to so many jobs on a core, each number is tried. After that it is doubled.
const MATES_TRIED_EACH: u32 = 4;

/// The trials of one cycle, by the number of jobs that a core may have already. Each has the number of changes of the pool
/// that it knows.
#[derive(Default)]
pub(super) struct SharedCores(BTreeMap<(ContenderKey, u32), (Option<u64>, Trial)>);

impl SharedCores {
    /// `withheld`: nodes that an earlier job waits for, without a planned start. Adds its cost to `work`.
    pub(super) fn find(&mut self, pool: &mut Pool, job: &Contender<'_>, withheld: &BitSet, work: &mut usize) -> Found {
        let most = core_mates(&job.prepared.class.request, &job.partition.rules);
        if most == 0 {
            return Found::TooFew(job.demand.nothing());
        }
        let until = pool.now.saturating_add(job.prepared.time_limit_s);
        let is_open =
            |at: &u32| !withheld.contains(*at) && !job.prepared.availability(pool, *at).is_planned_before(until);
        if !job.prepared.request.required.iter().all(is_open) {
            return Found::None;
        }
        let among: Vec<u32> = job.partition.positions.iter().copied().filter(is_open).collect();
        let mut beside = |mates| {
            *work += 1 + job.partition.positions.len() / LOOKS_PER_WORK;
            let trial = self.trial(pool, job, mates, work);
            let mut found = job.find(pool, trial, &among);
            if let Found::Nodes(allocation) = &mut found {
                job.prefer_idle_cores(pool, trial, allocation);
            }
            found
        };
        let fullest = beside(most);
        if !matches!(fullest, Found::Nodes(_)) {
            return fullest;
        }
        let fewer =
            std::iter::successors(Some(1), |mates| Some(if *mates < MATES_TRIED_EACH { mates + 1 } else { mates * 2 }));
        fewer.take_while(|mates| *mates < most).map(beside).find(|it| matches!(it, Found::Nodes(_))).unwrap_or(fullest)
    }

    /// Makes the trial, or brings it up to date.
    fn trial(&mut self, pool: &Pool, job: &Contender<'_>, mates: u32, work: &mut usize) -> &mut Trial {
        let (known, trial) = self.0.entry((job.key(), mates)).or_default();
        let changed = known.replace(pool.change_count()).and_then(|known| pool.changed_since(known));
        let positions = changed.unwrap_or(&job.partition.positions);
        *work += positions.len();
        trial.extend(positions.iter().map(|at| (*at, pool.try_node(*at, &job.newcomer(mates), None, |_| Fate::Waits))));
        trial
    }
}
