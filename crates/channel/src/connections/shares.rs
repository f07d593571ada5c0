//! Fair shares of a limited resource: connections, requests, bytes.
//!
//! There is one rule: **a holder may have no more than is left for others.** One holder alone can take half, two can take a third each, and
//! there is always room for another one. So the heaviest user reaches a limit first, without any configuration.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The holder of a part of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Holder {
    /// root, SlurmUser, a node or a controller. They have a reserve, and no limit except the total.
    Trusted,
    /// A user with a valid credential.
    User(u32),
    /// An address without a valid credential so far.
    Address(IpAddr),
}

/// A resource that is divided among holders. Clones share it.
#[derive(Clone, Debug)]
pub struct Shares {
    total: usize,
    reserved: usize,
    taken: Arc<Mutex<Taken>>,
}

#[derive(Debug, Default)]
struct Taken {
    by_trusted: usize,
    by_others: usize,
    /// Without [`Holder::Trusted`], and without holders that have nothing.
    each: BTreeMap<Holder, usize>,
}

/// A part of the resource. Dropping it returns it.
#[derive(Debug)]
pub struct Share {
    shares: Shares,
    holder: Holder,
    amount: usize,
}

impl Shares {
    /// Divides `total`, of which `reserved` is only for [`Holder::Trusted`].
    pub fn new(total: usize, reserved: usize) -> Self {
        Self { total, reserved: reserved.min(total), taken: Arc::default() }
    }

    /// `None` if the holder has its share already, or nothing is left.
    pub fn take(&self, holder: Holder, amount: usize) -> Option<Share> {
        let mut taken = self.taken();
        if amount > self.room(&taken, holder) {
            return None;
        }
        if holder == Holder::Trusted {
            taken.by_trusted += amount;
        } else {
            taken.by_others += amount;
            *taken.each.entry(holder).or_default() += amount;
        }
        drop(taken);
        Some(Share { shares: self.clone(), holder, amount })
    }

    /// How much `holder` could take now.
    pub fn room_for(&self, holder: Holder) -> usize {
        self.room(&self.taken(), holder)
    }

    /// The sum of what all holders have.
    pub fn in_use(&self) -> usize {
        let taken = self.taken();
        taken.by_trusted + taken.by_others
    }

    fn room(&self, taken: &Taken, holder: Holder) -> usize {
        if holder == Holder::Trusted {
            return self.total.saturating_sub(taken.by_trusted + taken.by_others);
        }
        let for_others = self.total - self.reserved.max(taken.by_trusted).min(self.total);
        let free = for_others.saturating_sub(taken.by_others);
        let own = taken.each.get(&holder).copied().unwrap_or(0);
        // After taking x, the holder has own + x, and free - x is left. Rounded up, so that the last unit can be used.
        free.saturating_sub(own).div_ceil(2)
    }

    fn taken(&self) -> MutexGuard<'_, Taken> {
        // A panic cannot leave these counts inconsistent.
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut taken = self.shares.taken();
        if self.holder == Holder::Trusted {
            taken.by_trusted -= self.amount;
            return;
        }
        taken.by_others -= self.amount;
        if let Some(own) = taken.each.get_mut(&self.holder) {
            *own -= self.amount;
            if *own == 0 {
                taken.each.remove(&self.holder);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes units one by one until it is refused.
    fn fill(shares: &Shares, holder: Holder) -> Vec<Share> {
        std::iter::from_fn(|| shares.take(holder, 1)).collect()
    }

    #[test]
    fn the_heaviest_holder_reaches_its_limit_first_and_others_find_room() {
        let shares = Shares::new(1_000, 0);
        let first = fill(&shares, Holder::User(1));
        assert_eq!(first.len(), 500);
        let second = fill(&shares, Holder::User(2));
        assert_eq!(second.len(), 250);
        assert!(shares.take(Holder::User(1), 1).is_none());
        for uid in 3..9 {
            assert!(shares.take(Holder::User(uid), 1).is_some(), "user {uid} has nothing yet");
        }
        drop(first);
        assert_eq!(shares.room_for(Holder::User(2)), 250);
        drop(second);
        assert_eq!((shares.in_use(), shares.taken().each.len()), (0, 0));
    }

    #[test]
    fn users_cannot_take_the_reserve() {
        let shares = Shares::new(100, 40);
        let _users: Vec<_> = (0..50).map(|uid| fill(&shares, Holder::User(uid))).collect();
        assert_eq!(shares.in_use(), 60);
        assert_eq!(fill(&shares, Holder::Trusted).len(), 40);
        assert!(Shares::new(100, 40).take(Holder::Trusted, 100).is_some());
        assert!(Shares::new(100, 40).take(Holder::User(1), 31).is_none());
    }
}
