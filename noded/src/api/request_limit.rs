//! Limits the open requests of each user, so that there is room for others.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use rustix::process::{Resource, getrlimit};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tonic::Status;

/// Upper limit, however many files this process may open. An attached srun may hold up to 1 MiB of output.
const REQUESTS_PER_USER_MAX: u64 = 1_024;
/// Frames that wait in all relays of one user, bytes. One srun has 2 MiB of input under way at most.
const RELAYED_BYTES_PER_USER_MAX: usize = 32 * 1024 * 1024;

/// Counts the requests of each user. Clones share the counts.
#[derive(Clone)]
pub(super) struct RequestLimit(Arc<Counts>);

struct Counts {
    open: Mutex<BTreeMap<u32, OfUser>>,
    per_user_max: usize,
}

struct OfUser {
    requests: usize,
    bytes: Arc<Semaphore>,
}

/// An open request. Dropping it makes room for another.
pub(super) struct OpenRequest {
    limit: RequestLimit,
    uid: u32,
    bytes: Arc<Semaphore>,
}

impl OpenRequest {
    /// Counts memory for the user until the result is dropped. `None` if the user has too much.
    pub(super) fn charge(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        self.bytes.clone().try_acquire_many_owned(bytes.try_into().ok()?).ok()
    }
}

impl RequestLimit {
    /// A user gets a quarter of the files that this process may open. A request takes one, for the supervisor's socket.
    pub(super) fn of_process() -> Self {
        let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        Self::new((files / 4).clamp(1, REQUESTS_PER_USER_MAX) as usize)
    }

    fn new(per_user_max: usize) -> Self {
        Self(Arc::new(Counts { open: Mutex::default(), per_user_max }))
    }

    /// Counts a request of `uid`, or refuses it.
    pub(super) fn open(&self, uid: u32) -> Result<OpenRequest, Status> {
        let mut counts = self.counts();
        let unused = || OfUser { requests: 0, bytes: Arc::new(Semaphore::new(RELAYED_BYTES_PER_USER_MAX)) };
        let OfUser { requests, bytes } = counts.entry(uid).or_insert_with(unused);
        if *requests >= self.0.per_user_max {
            let why =
                format!("uid {uid} has {requests} requests open at this node already: try again when one has ended");
            return Err(Status::resource_exhausted(why));
        }
        *requests += 1;
        Ok(OpenRequest { limit: self.clone(), uid, bytes: bytes.clone() })
    }

    fn counts(&self) -> MutexGuard<'_, BTreeMap<u32, OfUser>> {
        self.0.open.lock().expect("no holder of this lock panics")
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let mut counts = self.limit.counts();
        match counts.get_mut(&self.uid) {
            Some(of_user) if of_user.requests > 1 => of_user.requests -= 1,
            _ => _ = counts.remove(&self.uid),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_at_the_limit_does_not_block_others() {
        let limit = RequestLimit::new(2);
        let first = limit.open(1).unwrap();
        let _second = limit.open(1).unwrap();
        assert!(limit.open(1).is_err());
        let _other = limit.open(2).unwrap();
        drop(first);
        assert!(limit.open(1).is_ok());
    }

    #[test]
    fn the_requests_of_a_user_share_one_budget_of_memory() {
        let limit = RequestLimit::new(2);
        let [first, second, other] = [1, 1, 2].map(|uid| limit.open(uid).unwrap());
        let all = first.charge(RELAYED_BYTES_PER_USER_MAX).unwrap();
        assert!(second.charge(1).is_none() && other.charge(1).is_some());
        drop(all);
        assert!(second.charge(1).is_some());
    }
}
