//! Holds the commands of busy programs for a moment, so that they share a log entry. An entry costs the controllers as much
//! as ten commands in it. Clients that each wait for their answer would otherwise fill entries with two or three.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::mpsc::OwnedPermit;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::queue::WaitingCommand;

/// Longest hold: the time in which a command is committed, and its client asks again.
const HOLD_MAX: Duration = Duration::from_millis(10);
/// More commands in an entry save little.
const HELD_MAX: usize = 16;
/// One of so many holds waits for further clients.
const COUNT_EVERY: u32 = 8;
/// Commands are held once one has found so many others waiting, and until none has for `CROWDED_FOR`.
const CROWD: usize = 3;
const CROWDED_FOR: Duration = Duration::from_millis(40);

/// Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Gathering(Arc<Mutex<Held>>);

#[derive(Default)]
struct Held {
    /// Each with its place in the queue.
    commands: Vec<(OwnedPermit<WaitingCommand>, WaitingCommand)>,
    crowded_until: Option<Instant>,
    /// How many clients are busy: the most commands in progress at once, since the last hold that took its whole time.
    clients: usize,
    holds: u32,
    timer: Option<AbortHandle>,
}

impl Gathering {
    /// `others`: the commands that wait or are being committed.
    pub(super) fn send(&self, permit: OwnedPermit<WaitingCommand>, command: WaitingCommand, others: usize) {
        let (mut held, now) = (self.held(), Instant::now());
        if others >= CROWD {
            held.crowded_until = Some(now + CROWDED_FOR);
        }
        if held.crowded_until.is_none_or(|until| until < now) {
            permit.send(command);
            return;
        }
        held.commands.push((permit, command));
        held.clients = held.clients.max(others + 1);
        let expected = if held.holds.is_multiple_of(COUNT_EVERY) { HELD_MAX } else { held.clients.min(HELD_MAX) };
        if held.commands.len() >= expected {
            held.release();
        } else if held.timer.is_none() {
            held.timer = Some(tokio::spawn(self.clone().release_later()).abort_handle());
        }
    }

    async fn release_later(self) {
        tokio::time::sleep(HOLD_MAX).await;
        let mut held = self.held();
        held.clients = held.commands.len();
        held.release();
    }

    fn held(&self) -> MutexGuard<'_, Held> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Held {
    fn release(&mut self) {
        self.timer.take().inspect(AbortHandle::abort);
        self.holds = self.holds.wrapping_add(1);
        for (permit, command) in self.commands.drain(..) {
            permit.send(command);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn commands_are_held_only_in_a_crowd_and_leave_when_all_its_clients_are_back() {
        let (gathering, (sender, mut queue)) = (Gathering::default(), tokio::sync::mpsc::channel(8));
        let send = |others| {
            let (command, place) = Default::default();
            let waiting =
                WaitingCommand { command, answer: tokio::sync::oneshot::channel().0, place, valid_until: None };
            gathering.send(sender.clone().try_reserve_owned().unwrap(), waiting, others);
        };
        send(CROWD - 1);
        assert!(queue.try_recv().is_ok());

        let began = Instant::now();
        send(CROWD);
        tokio::time::sleep(HOLD_MAX / 2).await;
        send(0);
        assert_eq!((queue.recv_many(&mut Vec::new(), 8).await, began.elapsed()), (2, HOLD_MAX));

        send(0);
        assert!(queue.is_empty());
        send(1);
        assert_eq!((queue.recv_many(&mut Vec::new(), 8).await, began.elapsed()), (2, HOLD_MAX));

        tokio::time::sleep(CROWDED_FOR * 2).await;
        send(0);
        assert!(queue.try_recv().is_ok());
    }
}
