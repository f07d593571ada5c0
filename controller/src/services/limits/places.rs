//! How many listings are built at once. Built one after another they take no longer than all together, and the leader's duties
//! compete with a few builds for the processors instead of hundreds.
//!
//! One user has only some of the places, and of the requests that may wait for one. A user who requests a hundred
//! different listings delays only his own requests.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use muster_channel::{Holder, Shares};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// Listings that are built at once.
const AT_ONCE_MAX: usize = 4;
/// Of these, for one user. With two, a long listing does not delay the same user's short one.
const OF_ONE_USER_MAX: usize = 2;
/// Requests that wait for a place. An eighth is reserved for administrators, and each user has a share of the others.
/// Further requests are refused, and retried by the client.
const WAITING_MAX: usize = 1_024;

type Turns = BTreeMap<Holder, Arc<Semaphore>>;

/// See the module.
#[derive(Debug)]
pub(crate) struct Places {
    free: Semaphore,
    waiting: Shares,
    turns: Mutex<Turns>,
}

/// A place, until it is dropped.
#[derive(Debug)]
pub(crate) struct Place<'a> {
    _free: SemaphorePermit<'a>,
    _turn: Option<OwnedSemaphorePermit>,
}

impl Default for Places {
    fn default() -> Self {
        let waiting = Shares::new(WAITING_MAX, WAITING_MAX / 8);
        Self { free: Semaphore::new(AT_ONCE_MAX), waiting, turns: Mutex::default() }
    }
}

impl Places {
    /// Waits for a place. `None`: too many requests wait already, of this holder or of all.
    pub(crate) async fn take(&self, holder: Holder) -> Option<Place<'_>> {
        let _waiting = self.waiting.take(holder, 1)?;
        // These semaphores are never closed.
        let turn = match holder {
            Holder::Trusted => None,
            holder => self.turns_of(holder).acquire_owned().await.ok(),
        };
        let free = self.free.acquire().await.ok()?;
        Some(Place { _free: free, _turn: turn })
    }

    pub(crate) fn taken(&self) -> usize {
        AT_ONCE_MAX - self.free.available_permits()
    }

    fn turns_of(&self, holder: Holder) -> Arc<Semaphore> {
        let mut turns = self.turns();
        // Drops the semaphores that no request holds or waits for.
        turns.retain(|_, turns| Arc::strong_count(turns) > 1);
        turns.entry(holder).or_insert_with(|| Arc::new(Semaphore::new(OF_ONE_USER_MAX))).clone()
    }

    fn turns(&self) -> MutexGuard<'_, Turns> {
        self.turns.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn requests_wait_for_a_place_and_a_cancelled_wait_leaves_no_trace() {
        let places = Places::default();
        let mut taken = Vec::new();
        for uid in 0..4 {
            taken.push(places.take(Holder::User(uid)).await.unwrap());
        }
        assert!(places.take(Holder::User(9)).now_or_never().is_none());
        assert_eq!(places.waiting.in_use(), 0);
        taken.pop();
        assert!(places.take(Holder::User(9)).now_or_never().flatten().is_some());
        drop(taken);
        assert!(places.take(Holder::User(9)).now_or_never().flatten().is_some());
        assert_eq!(places.turns().len(), 1);
    }

    #[tokio::test]
    async fn a_user_with_many_listings_delays_only_himself() {
        let places = Places::default();
        let _some = [places.take(Holder::User(1)).await.unwrap(), places.take(Holder::User(1)).await.unwrap()];
        let mut more: Vec<_> = (0..2 * WAITING_MAX).map(|_| Box::pin(places.take(Holder::User(1)))).collect();
        let refused = more.iter_mut().filter_map(|one| one.now_or_never()).filter(Option::is_none).count();
        assert_eq!(refused, 2 * WAITING_MAX - WAITING_MAX * 7 / 8 / 2);
        assert!(places.take(Holder::User(2)).now_or_never().flatten().is_some());
        assert!(places.take(Holder::Trusted).now_or_never().flatten().is_some());
    }
}
