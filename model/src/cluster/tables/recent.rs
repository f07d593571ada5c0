//! The records that changed last, for a reader that keeps a form of its own.

use std::collections::VecDeque;
use std::sync::Arc;

/// Changes that are kept. Who has missed more has to read everything again.
const KEPT_MAX: usize = 100_000;

/// A record that changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Changed {
    /// A job, by sluid.
    Job(u64),
    /// A node, or the resources that jobs have on it, by index.
    Node(u32),
}

/// See the module. Not part of the state.
#[derive(Clone, Debug, Default)]
pub struct Recent {
    end: RecentMark,
    list: VecDeque<Changed>,
}

/// The changes that a reader knows.
#[derive(Clone, Debug, Default)]
pub struct RecentMark {
    /// Its address tells apart the lists of two states, as before and after a snapshot is installed.
    list: Arc<()>,
    count: u64,
}

impl Recent {
    pub(super) fn push(&mut self, changed: Changed) {
        self.end.count += 1;
        if self.list.len() == KEPT_MAX {
            self.list.pop_front();
        }
        self.list.push_back(changed);
    }

    /// Any record may have another meaning, so every reader has to read everything again.
    pub(crate) fn forget(&mut self) {
        *self = Self::default();
    }

    /// All changes so far.
    pub fn mark(&self) -> RecentMark {
        self.end.clone()
    }

    /// The changes after the `known` ones. `None`: they are not kept any more.
    pub fn since(&self, known: &RecentMark) -> Option<impl Iterator<Item = Changed> + use<'_>> {
        let new = self.end.count.checked_sub(known.count).filter(|_| Arc::ptr_eq(&self.end.list, &known.list))?;
        let skipped = self.list.len().checked_sub(usize::try_from(new).ok()?)?;
        Some(self.list.iter().skip(skipped).copied())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count_since(recent: &Recent, known: &RecentMark) -> Option<usize> {
        recent.since(known).map(Iterator::count)
    }

    #[test]
    fn who_has_missed_too_many_is_told_so() {
        let mut recent = Recent::default();
        let empty = recent.mark();
        assert_eq!(count_since(&recent, &empty), Some(0));
        recent.push(Changed::Node(0));
        let one = recent.mark();
        (1..=KEPT_MAX as u64).for_each(|sluid| recent.push(Changed::Job(sluid)));
        assert_eq!((count_since(&recent, &empty), count_since(&recent, &one)), (None, Some(KEPT_MAX)));
        assert_eq!(recent.since(&one).unwrap().last(), Some(Changed::Job(KEPT_MAX as u64)));
    }

    #[test]
    fn the_mark_of_another_state_means_nothing() {
        assert_eq!(count_since(&Recent::default(), &Recent::default().mark()), None);
    }
}
