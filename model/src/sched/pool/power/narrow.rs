//! Repeats a search for nodes with fewer of them, until its result fits the budgets.
//!
//! The chosen nodes stay as far as their watts are free, and the others are replaced, for example by nodes of another
//! rack. If that fails, the search begins again without the nodes that draw most.

use std::ops::Range;

use crate::policy::watts::{Consumer, Share};
use crate::resources::BitSet;
use crate::sched::pool::Pool;
use crate::sched::timeline::Time;

/// Searches for one start within the power budgets. Then the job waits until more watts are free.
const SEARCHES_MAX: usize = 32;

/// The result of a search, and what it takes of each node.
pub(super) type Choice<T> = (T, Vec<Share>);

/// What the budgets leave to one job.
#[derive(Clone)]
pub(super) struct Headroom<'a> {
    pool: &'a Pool,
    job: Consumer<'a>,
    span: Range<Time>,
    /// By the index of the budget. Computed on first use.
    left: Vec<Option<u64>>,
}

impl<'a> Headroom<'a> {
    pub(super) fn new(pool: &'a Pool, job: Consumer<'a>, span: Range<Time>) -> Self {
        Self { pool, job, span, left: vec![None; pool.inventory.power.budgets.len()] }
    }

    pub(super) fn has(&mut self, share: Share) -> bool {
        let (job, watts) = (self.job, self.job.watts(share));
        job.budgets(share.position).all(|budget| watts <= *self.left(budget))
    }

    /// `first` is the choice among all `nodes`. `search` gets the positions that it must leave out.
    pub(super) fn narrow<T>(
        &self,
        nodes: &[u32],
        first: Choice<T>,
        search: impl Fn(&BitSet) -> Option<Choice<T>>,
    ) -> Option<T> {
        let (mut choice, mut without, mut costly) = (Some(first), BitSet::default(), BitSet::default());
        let mut highest = None;
        for _ in 0..SEARCHES_MAX {
            if let Some((result, shares)) = choice {
                let Some(unfit) = self.clone().unfit(nodes, &shares) else { return Some(result) };
                highest = highest.or_else(|| shares.into_iter().max_by_key(|share| self.job.watts(*share)));
                without.add(&unfit);
            } else {
                let highest: Share = highest.take()?;
                let is_costly = |at: &u32| self.job.watts(highest.on(*at)) >= self.job.watts(highest);
                costly.add(&nodes.iter().copied().filter(is_costly).collect());
                without.clone_from(&costly);
            }
            // A job that names its nodes gets them in any case.
            choice = search(&without).filter(|(_, shares)| !shares.iter().any(|it| without.contains(it.position)));
        }
        None
    }

    /// `None`: all shares fit. Else the nodes that have no watts for a missing share, beside the shares that fit.
    fn unfit(mut self, nodes: &[u32], shares: &[Share]) -> Option<BitSet> {
        let (kept, missing): (Vec<Share>, Vec<Share>) = shares.iter().copied().partition(|share| self.take(*share));
        let (missing, kept) = (*missing.first()?, kept.iter().map(|share| share.position).collect::<BitSet>());
        let others = nodes.iter().copied().filter(|at| !kept.contains(*at) && !self.has(missing.on(*at)));
        Some(others.chain([missing.position]).collect())
    }

    fn take(&mut self, share: Share) -> bool {
        let (job, fits) = (self.job, self.has(share));
        if fits {
            job.budgets(share.position).for_each(|budget| *self.left(budget) -= job.watts(share));
        }
        fits
    }

    fn left(&mut self, budget: usize) -> &mut u64 {
        self.left[budget].get_or_insert_with(|| self.pool.watts_left(budget, &self.span))
    }
}
