//! Steps of attempts that are over, before they are written to the history.
//!
//! When an attempt ends, is requeued or purged, its steps are only moved here as a whole. Each later command then
//! writes a few of them to the history, so that no command has to handle all steps of a job.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;

use muster_proto::durable::{StepProgress, StepRecord};

use crate::cluster::tables::step::{Step, Steps};

/// Steps that are remembered after they were moved: more than one write to disk can contain.
const MOVED_KEPT_MAX: usize = 4_096;

/// Key of a step's rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StepKey {
    pub(crate) sluid: u64,
    pub(crate) attempt: u32,
    pub(crate) step: u32,
}

impl StepKey {
    pub(crate) fn bytes(self) -> Vec<u8> {
        [&self.sluid.to_be_bytes()[..], &self.attempt.to_be_bytes(), &self.step.to_be_bytes()].concat()
    }

    pub(crate) fn parse(key: &[u8]) -> Option<Self> {
        let (sluid, rest) = key.split_first_chunk::<8>()?;
        let (attempt, step) = rest.split_first_chunk::<4>()?;
        let (sluid, attempt) = (u64::from_be_bytes(*sluid), u32::from_be_bytes(*attempt));
        Some(Self { sluid, attempt, step: u32::from_be_bytes(step.try_into().ok()?) })
    }
}

/// Both rows of a step, as far as they are loaded.
type LoadedStep = (Option<StepRecord>, Option<StepProgress>);

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct PastSteps {
    /// By job and attempt.
    aside: BTreeMap<(u64, u32), Arc<Steps>>,
    /// The steps that were moved last. Their rows may not be on disk yet. Not part of the state.
    moved: VecDeque<(StepKey, Arc<Step>)>,
    /// Only while rows are loaded.
    loading: BTreeMap<StepKey, LoadedStep>,
}

impl PartialEq for PastSteps {
    fn eq(&self, other: &Self) -> bool {
        self.aside == other.aside
    }
}

impl PastSteps {
    pub(super) fn set_aside(&mut self, sluid: u64, attempt: u32, steps: Arc<Steps>) {
        self.aside.insert((sluid, attempt), steps);
    }

    /// A step that is not in the history yet.
    pub(super) fn get(&self, key: StepKey) -> Option<&Arc<Step>> {
        self.aside.get(&(key.sluid, key.attempt))?.get(key.step)
    }

    /// Removes and returns the next step for the history.
    pub(super) fn take_next(&mut self) -> Option<(StepKey, Arc<Step>)> {
        let mut entry = self.aside.first_entry()?;
        let (sluid, attempt) = *entry.key();
        let first = entry.get().all().next().map(|step| step.id());
        let step = first.and_then(|id| Arc::make_mut(entry.get_mut()).remove(id));
        if entry.get().is_empty() {
            entry.remove();
        }
        step.map(|step| (StepKey { sluid, attempt, step: step.id() }, step))
    }

    pub(super) fn note_moved(&mut self, key: StepKey, step: Arc<Step>) {
        self.moved.push_back((key, step));
        if self.moved.len() > MOVED_KEPT_MAX {
            self.moved.pop_front();
        }
    }

    /// Whether steps of this attempt are not in the history yet.
    pub(crate) fn has_aside(&self, sluid: u64, attempt: u32) -> bool {
        self.aside.contains_key(&(sluid, attempt))
    }

    /// These steps were deleted from the history.
    pub(crate) fn forget_moved(&mut self, deleted: &BTreeSet<StepKey>) {
        self.moved.retain(|(key, _)| !deleted.contains(key));
    }

    /// Steps of one attempt, including those that were moved last.
    pub fn of_attempt(&self, sluid: u64, attempt: u32) -> impl Iterator<Item = &Arc<Step>> {
        let moved = self.moved.iter().filter(move |(key, _)| (key.sluid, key.attempt) == (sluid, attempt));
        let left = self.aside.get(&(sluid, attempt)).into_iter().flat_map(|steps| steps.all());
        left.chain(moved.map(|(_, step)| step))
    }

    /// The lowest and the highest SLUID for which [`PastSteps::of_attempt`] may have steps.
    pub fn sluids(&self) -> Option<RangeInclusive<u64>> {
        let aside = [self.aside.first_key_value(), self.aside.last_key_value()].into_iter().flatten();
        let sluids = aside.map(|((sluid, _), _)| *sluid).chain(self.moved.iter().map(|(key, _)| key.sluid));
        Some(sluids.clone().min()?..=sluids.max()?)
    }

    /// All steps that are not in the history yet, by job and attempt.
    pub(super) fn iter(&self) -> impl Iterator<Item = ((u64, u32), &Steps)> {
        self.aside.iter().map(|(key, steps)| (*key, &**steps))
    }

    #[cfg(test)]
    pub(crate) fn count(&self) -> usize {
        self.aside.values().map(|steps| steps.all().count()).sum()
    }

    /// Loads a row of either table. The other row and the job may be loaded later.
    pub(super) fn load(&mut self, key: StepKey, made: Option<StepRecord>, progress: Option<StepProgress>) {
        let loaded = self.loading.entry(key).or_default();
        loaded.0 = made.or(loaded.0.take());
        loaded.1 = progress.or(loaded.1.take());
    }

    pub(super) fn take_loaded(&mut self) -> BTreeMap<StepKey, LoadedStep> {
        std::mem::take(&mut self.loading)
    }

    pub(super) fn add(&mut self, key: StepKey, step: Arc<Step>) {
        Arc::make_mut(self.aside.entry((key.sluid, key.attempt)).or_default()).add(step);
    }
}
