//! Whether this controller's state is the one that the nodes follow.
//!
//! Raft cannot notice that the disks of a majority have gone back in time, as with reverted virtual machines. Only the nodes
//! remember what came later. So after its start a controller serves only when a leader has compared the state with them.

use std::time::Duration;

use muster_proto::wire::{Need, Problem};
use tokio::sync::watch;

/// How long a request waits here for the result. The client then tries again.
const RESULT_WAIT_MAX: Duration = Duration::from_millis(600);

/// Why a copy refuses a request.
pub(crate) const READ_ONLY_COPY: &str = "this is a read-only copy of a snapshot";

/// The result of the comparison with the nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum StateStatus {
    /// No leader has asked the nodes since this controller started.
    #[default]
    Unchecked,
    /// No node has known more than the state.
    Current,
    /// The controller acts on nothing until it ends. The text has the evidence and the next step.
    Outdated(String),
    /// The state is that of a snapshot, in `muster snapshot try`.
    Copy,
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct StateCheck(watch::Sender<StateStatus>);

impl StateCheck {
    pub(crate) fn status(&self) -> StateStatus {
        self.0.borrow().clone()
    }

    /// Waits a moment if the state is unchecked.
    pub(crate) async fn result(&self) -> StateStatus {
        if self.status() == StateStatus::Unchecked {
            let _ = tokio::time::timeout(RESULT_WAIT_MAX, self.until(|it| *it != StateStatus::Unchecked)).await;
        }
        self.status()
    }

    pub(crate) async fn until_outdated(&self) {
        self.until(|it| matches!(it, StateStatus::Outdated(_))).await;
    }

    pub(crate) fn set_current(&self) {
        self.0.send_modify(|status| {
            if *status == StateStatus::Unchecked {
                *status = StateStatus::Current;
            }
        });
    }

    pub(crate) fn set_copy(&self) {
        self.0.send_replace(StateStatus::Copy);
    }

    /// The first reason stays.
    pub(crate) fn set_outdated(&self, why: String) {
        if self.problem().is_none() {
            tracing::error!("this controller cannot serve: {why}");
            self.0.send_replace(StateStatus::Outdated(why));
        }
    }

    /// Why this controller must not act on nodes.
    pub(crate) fn problem(&self) -> Option<Problem> {
        let why = match self.status() {
            StateStatus::Unchecked | StateStatus::Current => return None,
            StateStatus::Outdated(why) => why,
            StateStatus::Copy => READ_ONLY_COPY.to_owned(),
        };
        Some(Problem { need: Need::CurrentState.into(), why })
    }

    async fn until(&self, is_reached: fn(&StateStatus) -> bool) {
        // The sender lives in `self`, so this cannot fail.
        let _ = self.0.subscribe().wait_for(is_reached).await;
    }
}
