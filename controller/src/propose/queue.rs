//! Which commands share the next log entry. This code only decides; [`super::inbox`] receives the commands.
//!
//! Each replica applies one entry after another, so a command waits at least until the entries before its own are applied.
//! Entries with expensive commands must therefore be small, and no user may fill them alone.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use muster_model::cluster::Outcome;
use muster_proto::durable::Command;
use muster_raft_store::ProposeError;
use prost::Message;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::room::Place;
use crate::services::FairQueue;

/// Commands of nodes and of the leader in one log entry.
pub(super) const RESERVED_COMMANDS_MAX: usize = 128;
/// Commands of users and administrators in one log entry.
const ORDINARY_COMMANDS_MAX: usize = 128;
/// They are never fewer than this, so that they also advance if commands of the leader take all the time.
const ORDINARY_COMMANDS_MIN: usize = 8;
/// Commands of one user in one log entry, while others wait.
const COMMANDS_OF_USER_MAX: usize = 16;
/// Bytes of commands in one log entry. The entry itself may have 1 MiB.
pub(crate) const COMMAND_BYTES_MAX: usize = 1024 * 1024 - 16 * 1024;
/// How long applying one entry should take at most.
const APPLY_GOAL: Duration = Duration::from_millis(50);

pub(crate) type Answer = Result<Outcome, ProposeError>;

/// A command that waits to be proposed.
#[derive(Debug)]
pub(crate) struct WaitingCommand {
    pub(crate) command: Command,
    pub(crate) answer: oneshot::Sender<Answer>,
    /// Its share of the bytes that may wait, until it is answered.
    pub(crate) place: Place,
    /// The end of its request's validity, by the monotonic clock.
    pub(crate) valid_until: Option<Instant>,
}

impl WaitingCommand {
    /// Turns the end of the validity into cluster time, which is `stamp_ms` now. So no wall clock has a part in it.
    pub(super) fn date(&mut self, stamp_ms: u64, now: Instant) {
        let (Some(key), Some(until)) = (&mut self.command.request, self.valid_until) else { return };
        let left_ms = u64::try_from(until.saturating_duration_since(now).as_millis()).unwrap_or(0);
        key.valid_until_ms = if left_ms == 0 { 0 } else { stamp_ms + left_ms };
    }
}

/// The commands that wait.
#[derive(Debug)]
pub(super) struct CommandQueue {
    /// Of nodes and of the leader. They come first.
    reserved: VecDeque<WaitingCommand>,
    /// Of users and administrators, who take turns.
    ordinary: FairQueue<WaitingCommand>,
    /// Did not fit into the last batch, so it is the first of the next one.
    held_over: Option<WaitingCommand>,
    /// Ordinary commands that the next batch may have.
    ordinary_max: usize,
}

/// How many commands the batch may still take.
struct Quota {
    reserved: usize,
    ordinary: usize,
    of_user_max: usize,
    /// Taken so far, by uid.
    of_users: BTreeMap<u32, usize>,
}

impl Default for CommandQueue {
    fn default() -> Self {
        Self {
            reserved: VecDeque::new(),
            ordinary: FairQueue::default(),
            held_over: None,
            ordinary_max: ORDINARY_COMMANDS_MAX,
        }
    }
}

impl CommandQueue {
    pub(super) fn add_reserved(&mut self, waiting: WaitingCommand) {
        self.reserved.push_back(waiting);
    }

    pub(super) fn add_ordinary(&mut self, waiting: WaitingCommand) {
        let uid = waiting.command.origin.as_ref().map_or(0, |origin| origin.uid);
        self.ordinary.push(uid, waiting);
    }

    /// How many reserved commands wait.
    pub(super) fn reserved(&self) -> usize {
        self.reserved.len()
    }

    /// The commands of the next log entry. There are none only if none wait.
    pub(super) fn next_batch(&mut self) -> Vec<WaitingCommand> {
        let (mut batch, mut bytes, mut quota) = (Vec::new(), 0, self.quota());
        while let Some(waiting) = self.next(&mut quota) {
            bytes += waiting.command.encoded_len();
            if bytes > COMMAND_BYTES_MAX {
                self.held_over = Some(waiting);
                break;
            }
            batch.push(waiting);
        }
        batch
    }

    /// Applying a batch of so many commands took so long. The next batch gets as many ordinary commands as fit into
    /// [`APPLY_GOAL`] at the same cost. For example, after 16 commands that took 80 ms it gets 10.
    pub(super) fn on_applied(&mut self, commands: usize, took: Duration) {
        let fitting = commands as u128 * APPLY_GOAL.as_micros() / took.as_micros().max(1);
        let fitting = usize::try_from(fitting).unwrap_or(usize::MAX);
        self.ordinary_max = fitting.clamp(ORDINARY_COMMANDS_MIN, ORDINARY_COMMANDS_MAX);
    }

    fn quota(&self) -> Quota {
        let others_wait = self.ordinary.users() > 1;
        Quota {
            reserved: RESERVED_COMMANDS_MAX,
            ordinary: self.ordinary_max,
            of_user_max: if others_wait { COMMANDS_OF_USER_MAX } else { ORDINARY_COMMANDS_MAX },
            of_users: BTreeMap::new(),
        }
    }

    fn next(&mut self, quota: &mut Quota) -> Option<WaitingCommand> {
        if let Some(waiting) = self.held_over.take() {
            return Some(waiting);
        }
        if quota.reserved > 0
            && let Some(waiting) = self.reserved.pop_front()
        {
            quota.reserved -= 1;
            return Some(waiting);
        }
        // Users take turns: if the next one has reached the limit, so have all others with waiting commands.
        let uid = self.ordinary.next_user()?;
        if quota.take(uid) { self.ordinary.pop() } else { None }
    }
}

impl Quota {
    /// Takes the place of an ordinary command, if there is one.
    fn take(&mut self, uid: u32) -> bool {
        let of_user = self.of_users.entry(uid).or_default();
        let is_free = self.ordinary > 0 && *of_user < self.of_user_max;
        if is_free {
            self.ordinary -= 1;
            *of_user += 1;
        }
        is_free
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Origin, PutBlobChunk, RequestKey, command};

    use super::*;

    const FLOODER: u32 = 1001;
    const OTHER: u32 = 1002;
    const LEADER: u32 = 0;

    fn waiting(uid: u32, bytes: usize) -> WaitingCommand {
        let chunk = PutBlobChunk { data: vec![0; bytes].into(), ..PutBlobChunk::default() };
        let origin = Some(Origin { uid, ..Origin::default() });
        let command = Command { origin, body: Some(command::Body::PutBlobChunk(chunk)), ..Command::default() };
        WaitingCommand { command, answer: oneshot::channel().0, place: Place::default(), valid_until: None }
    }

    /// So many commands of each user.
    fn queue_of(commands: &[(u32, usize)]) -> CommandQueue {
        let mut queue = CommandQueue::default();
        for (uid, count) in commands {
            (0..*count).for_each(|_| queue.add_ordinary(waiting(*uid, 1)));
        }
        queue
    }

    fn uids(batch: &[WaitingCommand]) -> Vec<u32> {
        batch.iter().map(|waiting| waiting.command.origin.as_ref().unwrap().uid).collect()
    }

    fn sizes(batch: &[WaitingCommand]) -> Vec<usize> {
        let size = |waiting: &WaitingCommand| match &waiting.command.body {
            Some(command::Body::PutBlobChunk(chunk)) => chunk.data.len(),
            _ => 0,
        };
        batch.iter().map(size).collect()
    }

    #[test]
    fn a_request_is_valid_for_the_time_that_is_left_whatever_the_clocks_say() {
        let now = Instant::now();
        let dated = |valid_until: Option<Instant>| {
            let mut waiting = WaitingCommand { valid_until, ..waiting(OTHER, 1) };
            waiting.command.request = Some(RequestKey { valid_until_ms: 7, ..RequestKey::default() });
            waiting.date(90_000, now);
            waiting.command.request.unwrap().valid_until_ms
        };
        assert_eq!([Some(now + Duration::from_secs(3)), Some(now), None].map(dated), [93_000, 0, 7]);
    }

    #[test]
    fn a_user_with_a_thousand_commands_delays_another_by_one() {
        let mut queue = queue_of(&[(FLOODER, 1_000), (OTHER, 1)]);
        let batch = uids(&queue.next_batch());
        assert_eq!(batch[..2], [FLOODER, OTHER]);
        assert_eq!(batch.len(), COMMANDS_OF_USER_MAX + 1);
        assert_eq!(queue.next_batch().len(), ORDINARY_COMMANDS_MAX, "alone, a user may fill a batch");
    }

    #[test]
    fn after_a_slow_batch_the_next_ones_are_smaller_until_commands_are_cheap_again() {
        let mut queue = queue_of(&[(FLOODER, 1_000)]);
        let mut after = |commands, took_ms| {
            queue.on_applied(commands, Duration::from_millis(took_ms));
            queue.next_batch().len()
        };
        assert_eq!(after(128, 640), 10);
        assert_eq!(after(10, 50), 10);
        assert_eq!(after(10, 1_000), ORDINARY_COMMANDS_MIN);
        assert_eq!(after(8, 1), ORDINARY_COMMANDS_MAX);
        assert_eq!(after(8, 0), ORDINARY_COMMANDS_MAX);
    }

    #[test]
    fn reports_come_first_and_leave_places_for_users() {
        let mut queue = queue_of(&[(OTHER, 1)]);
        (0..1_000).for_each(|_| queue.add_reserved(waiting(LEADER, 1)));
        let batch = uids(&queue.next_batch());
        assert_eq!(batch, [vec![LEADER; RESERVED_COMMANDS_MAX], vec![OTHER]].concat());
        assert_eq!(queue.reserved(), 1_000 - RESERVED_COMMANDS_MAX);
    }

    #[test]
    fn a_command_that_does_not_fit_starts_the_next_batch() {
        let mut queue = CommandQueue::default();
        for bytes in [700_000, 1, 600_000] {
            queue.add_ordinary(waiting(OTHER, bytes));
        }
        queue.add_reserved(waiting(LEADER, 2));
        assert_eq!(sizes(&queue.next_batch()), [2, 700_000, 1]);
        queue.add_reserved(waiting(LEADER, 2));
        assert_eq!(sizes(&queue.next_batch()), [600_000, 2]);
        assert!(queue.next_batch().is_empty());
    }
}
