//! Tells the tasks of a controller what apply has changed. They wake once for the events of an entry, not for each event.

use muster_model::cluster::Event;
use tokio::sync::broadcast::error::TryRecvError;
use tokio::sync::{broadcast, watch};

use crate::status::{IndexedNotification, Notification};

/// Notifications that wait for a slow receiver.
const NOTIFICATIONS_WAITING_MAX: usize = 4_096;
/// Receivers wake after so many events of a large entry, so that they can keep up.
const WAKE_EVERY: usize = 256;

/// The sending side.
pub(crate) struct Notifications {
    queue: broadcast::Sender<IndexedNotification>,
    wake: watch::Sender<()>,
}

/// The changes of the state as they are applied. A reader that is too slow misses some, and is notified of that.
pub struct Events {
    queue: broadcast::Receiver<IndexedNotification>,
    wake: watch::Receiver<()>,
}

impl Notifications {
    pub(crate) fn new() -> Self {
        Self { queue: broadcast::Sender::new(NOTIFICATIONS_WAITING_MAX), wake: watch::Sender::new(()) }
    }

    pub(crate) fn subscribe(&self) -> Events {
        Events { queue: self.queue.subscribe(), wake: self.wake.subscribe() }
    }

    /// All events up to `index`.
    pub(crate) fn send_events(&self, index: u64, events: Vec<Event>) {
        if !events.is_empty() {
            self.send(index, events.into_iter().map(Notification::Event).map(Some).chain([None]));
        }
    }

    /// Anything may have changed up to `index`.
    pub(crate) fn send_missed(&self, index: u64) {
        self.send(index, [Some(Notification::Missed)]);
    }

    fn send(&self, index: u64, notifications: impl IntoIterator<Item = Option<Notification>>) {
        for (count, notification) in (1_usize..).zip(notifications) {
            drop(self.queue.send(IndexedNotification { index, notification }));
            if count.is_multiple_of(WAKE_EVERY) {
                self.wake.send_replace(());
            }
        }
        self.wake.send_replace(());
    }
}

impl Events {
    /// The next notification. `None`: the replica has stopped.
    pub async fn next(&mut self) -> Option<Notification> {
        loop {
            if let Some(notification) = self.next_indexed().await?.notification {
                return Some(notification);
            }
        }
    }

    /// The next notification with its log index, or the end of those of one index. `None`: the replica has stopped.
    pub async fn next_indexed(&mut self) -> Option<IndexedNotification> {
        tokio::task::coop::consume_budget().await;
        loop {
            match self.queue.try_recv() {
                Ok(notification) => return Some(notification),
                Err(TryRecvError::Lagged(_)) => {
                    return Some(IndexedNotification { index: 0, notification: Some(Notification::Missed) });
                }
                Err(TryRecvError::Empty) => self.wake.changed().await.ok()?,
                Err(TryRecvError::Closed) => return None,
            }
        }
    }
}
