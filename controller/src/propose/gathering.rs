//! Holds the commands of many busy clients for a moment, so that they share a log entry (ADR 88). An entry costs the
//! controllers as much as ten commands in it. Clients that each wait for their answer would fill entries with two or three.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_proto::durable::Command;
use muster_proto::durable::command::Body;
use tokio::sync::mpsc::OwnedPermit;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::queue::WaitingCommand;

/// Longest hold: the time in which a command is committed, and its client asks again.
const HOLD_MAX: Duration = Duration::from_millis(15);
/// More commands in an entry save little.
const HELD_MAX: usize = 16;
/// One of so many holds waits for further clients.
const COUNT_EVERY: u32 = 8;
/// Commands are held once a client has found so many other clients waiting, and until none has for `CROWDED_FOR`.
const CROWD: usize = 2;
const CROWDED_FOR: Duration = Duration::from_millis(200);

/// Whether a command may be held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Patience {
    /// It leaves at once. It releases the held commands first, so it overtakes no report.
    None,
    /// It is held in a crowd, but makes none: the nodes of one wide step report at the same time.
    Report,
    /// It is held in a crowd, and can make one.
    Client,
}

impl Patience {
    pub(super) fn of(command: &Command) -> Self {
        if matches!(command.body, Some(Body::SubmitJob(_) | Body::CreateStep(_))) {
            Self::Client
        } else if matches!(command.body, Some(Body::RecordStepStarted(_) | Body::RecordStepExit(_))) {
            Self::Report
        } else {
            Self::None
        }
    }
}

/// Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Gathering(Arc<Mutex<Held>>);

/// A client counts as waiting until this is dropped.
pub(super) type Presence = Arc<()>;

#[derive(Default)]
struct Held {
    /// Each waiting client has a clone.
    presence: Presence,
    /// Each with its place in the queue.
    commands: Vec<(OwnedPermit<WaitingCommand>, WaitingCommand)>,
    crowded_until: Option<Instant>,
    /// How many commands end a hold: the most commands in progress at once, since the last hold that took its whole time.
    expected: usize,
    holds: u32,
    timer: Option<AbortHandle>,
}

impl Gathering {
    /// `others`: the commands that wait or are being committed.
    pub(super) fn send(
        &self,
        permit: OwnedPermit<WaitingCommand>,
        command: WaitingCommand,
        patience: Patience,
        others: usize,
    ) -> Option<Presence> {
        let (mut held, now) = (self.held(), Instant::now());
        let other_clients = Arc::strong_count(&held.presence) - 1;
        let presence = (patience == Patience::Client).then(|| held.presence.clone());
        if presence.is_some() && other_clients >= CROWD {
            held.crowded_until = Some(now + CROWDED_FOR);
        }
        if patience == Patience::None || held.crowded_until.is_none_or(|until| until < now) {
            held.release();
            permit.send(command);
            return presence;
        }
        held.commands.push((permit, command));
        held.expected = held.expected.max(others + 1);
        let expected = if held.holds.is_multiple_of(COUNT_EVERY) { HELD_MAX } else { held.expected.min(HELD_MAX) };
        if held.commands.len() >= expected {
            held.release();
        } else if held.timer.is_none() {
            held.timer = Some(muster_channel::spawn(self.clone().release_later()).abort_handle());
        }
        presence
    }

    async fn release_later(self) {
        tokio::time::sleep(HOLD_MAX).await;
        let mut held = self.held();
        held.expected = held.commands.len();
        held.release();
    }

    fn held(&self) -> MutexGuard<'_, Held> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Held {
    fn release(&mut self) {
        if self.commands.is_empty() {
            return;
        }
        self.timer.take().inspect(AbortHandle::abort);
        self.holds = self.holds.wrapping_add(1);
        for (permit, command) in self.commands.drain(..) {
            permit.send(command);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;

    /// Sends commands that are numbered by their uid.
    fn gathering() -> (impl FnMut(Patience, usize) -> Option<Presence>, mpsc::Receiver<WaitingCommand>) {
        let (gathering, (sender, queue)) = (Gathering::default(), mpsc::channel(32));
        let mut number = 0;
        let send = move |patience, others| {
            number += 1;
            let (mut command, place): (Command, _) = Default::default();
            command.origin.get_or_insert_default().uid = number;
            let waiting =
                WaitingCommand { command, answer: tokio::sync::oneshot::channel().0, place, valid_until: None };
            gathering.send(sender.clone().try_reserve_owned().unwrap(), waiting, patience, others)
        };
        (send, queue)
    }

    fn numbers(queue: &mut mpsc::Receiver<WaitingCommand>) -> Vec<u32> {
        std::iter::from_fn(|| queue.try_recv().ok()).map(|waiting| waiting.command.origin.unwrap().uid).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn commands_are_held_only_in_a_crowd_and_leave_when_all_its_clients_are_back() {
        let (mut send, mut queue) = gathering();
        let began = Instant::now();
        drop([0, 1, 2].map(|others| send(Patience::Client, others)));
        assert_eq!(numbers(&mut queue), [1, 2]);

        tokio::time::sleep(HOLD_MAX / 3).await;
        send(Patience::Report, 0);
        assert_eq!((queue.recv_many(&mut Vec::new(), 8).await, began.elapsed()), (2, HOLD_MAX));

        send(Patience::Client, 0);
        assert!(queue.is_empty());
        send(Patience::Client, 1);
        assert_eq!(numbers(&mut queue), [5, 6]);

        tokio::time::sleep(CROWDED_FOR * 2).await;
        send(Patience::Client, 0);
        assert_eq!(numbers(&mut queue), [7]);
    }

    #[tokio::test(start_paused = true)]
    async fn one_client_is_not_held_however_many_nodes_report() {
        let (mut send, mut queue) = gathering();
        let _waiting = [Patience::Report; 5].map(|report| send(report, 100));
        for _ in 0..5 {
            send(Patience::Client, 100);
        }
        assert_eq!(numbers(&mut queue).len(), 10);
    }

    #[tokio::test(start_paused = true)]
    async fn an_urgent_command_neither_waits_nor_overtakes() {
        let (mut send, mut queue) = gathering();
        let _waiting = [0, 1, 2].map(|others| send(Patience::Client, others));
        send(Patience::Report, 3);
        assert_eq!(numbers(&mut queue), [1, 2]);
        send(Patience::None, 4);
        assert_eq!(numbers(&mut queue), [3, 4, 5]);
    }
}
