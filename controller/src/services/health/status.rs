//! The problems that keep this controller from serving.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use muster_channel::HealthState;
use muster_proto::wire::{Need, Problem};
use tokio::sync::watch;

use super::state_check::StateCheck;
use super::troubles::Troubles;

/// The problems that keep this controller from serving.
#[derive(Debug, Default)]
pub(crate) struct Health {
    /// What hangs or keeps failing. The controller may still serve.
    pub(crate) troubles: Troubles,
    /// Set while this controller has less protection than its configuration asks for. It then serves only administrators.
    pub(crate) restriction: watch::Sender<Option<Problem>>,
    pub(crate) state_check: StateCheck,
    /// What is wrong with the store, and why it is not repaired yet.
    store: watch::Sender<Option<Problem>>,
    states: Mutex<BTreeMap<Need, HealthState>>,
    /// Why credentials cannot be checked now.
    no_credentials: watch::Sender<Option<String>>,
}

impl Health {
    /// Problems with their reasons, which may name paths: for the log and for authenticated readers.
    pub(crate) fn problems(&self) -> Vec<Problem> {
        let problem = |(need, state): (&Need, &HealthState)| {
            let why = state.why()?.to_owned();
            Some(Problem { need: (*need).into(), why })
        };
        let restriction = self.restriction.borrow().clone();
        let others = [restriction, self.state_check.problem(), self.store_problem()];
        self.states().iter().filter_map(problem).chain(others.into_iter().flatten()).collect()
    }

    pub(crate) fn store_problem(&self) -> Option<Problem> {
        self.store.borrow().clone()
    }

    /// `need` is [`Need::Store`] or [`Need::History`]. A reason that stays the same is logged once.
    pub(crate) fn set_store_problem(&self, need: Need, why: String) {
        let problem = Some(Problem { need: need.into(), why: why.clone() });
        if self.store.send_replace(problem.clone()) != problem {
            tracing::error!(why, "{}", describe(need));
        }
    }

    pub(crate) fn clear_store_problem(&self) {
        self.store.send_replace(None);
    }

    /// The worst problem.
    pub(crate) fn worst(&self) -> Need {
        worst(&self.problems())
    }

    /// Resolves with the reason while no credential can be checked. Without it, a munged that hangs would delay each request for half
    /// a minute.
    pub(crate) async fn no_credentials(&self) -> String {
        let mut reason = self.no_credentials.subscribe();
        let found = reason.wait_for(Option::is_some).await.ok().and_then(|why| why.clone());
        found.expect("the sender lives in `self`, and the condition was awaited")
    }

    pub(crate) fn add(&self, need: Need, result: Result<(), String>) {
        let mut states = self.states();
        let state = states.entry(need).or_default();
        let changed = state.add(result);
        if need == Need::Authentication {
            self.no_credentials.send_replace(state.fails_now().map(str::to_owned));
        }
        if !changed {
            return;
        }
        match state.why() {
            Some(why) if need == Need::SitePrograms => tracing::error!(why, "{}", describe(need)),
            Some(why) => tracing::error!(why, "this controller cannot serve: {}", describe(need)),
            None => tracing::info!("solved: {}", describe(need)),
        }
    }

    fn states(&self) -> MutexGuard<'_, BTreeMap<Need, HealthState>> {
        self.states.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The worst of `problems`; [`Need::None`]: there are none.
pub(crate) fn worst(problems: &[Problem]) -> Need {
    problems.iter().map(Problem::need).max_by_key(|need| severity(*need)).unwrap_or(Need::None)
}

/// A higher number is a worse problem.
pub(crate) fn severity(need: Need) -> u8 {
    match need {
        Need::None => 0,
        Need::Clock => 1,
        Need::Memory => 2,
        Need::History => 3,
        Need::SitePrograms => 4,
        Need::Disk => 5,
        Need::NameService => 6,
        Need::Certificates => 7,
        Need::Authentication => 8,
        Need::Workers => 9,
        Need::CurrentState => 10,
        Need::Store => 11,
    }
}

/// The problem without paths and names, so that unauthenticated readers may see it.
pub(crate) fn describe(need: Need) -> &'static str {
    match need {
        Need::None => "no problem",
        Need::Clock => "the clock differs from those of the other controllers",
        Need::Memory => "the host is out of memory",
        Need::Disk => "the disk of StateSaveLocation is full",
        Need::NameService => "the name service does not answer",
        Need::Certificates => "the controller's certificate is not valid",
        Need::Authentication => "credentials cannot be checked (is munged running?)",
        Need::SitePrograms => "a program or script of the site cannot be run",
        Need::Workers => "the threads that serve requests make no progress",
        Need::CurrentState => "the state is not the one that the nodes follow",
        Need::Store => "the store cannot be used, so this controller has no vote",
        Need::History => "the store is damaged, but this controller still votes",
    }
}

/// Each need with its name in the metrics and in the audit.
pub(crate) const NEED_NAMES: [(Need, &str); 11] = [
    (Need::Authentication, "authentication"),
    (Need::Certificates, "certificates"),
    (Need::NameService, "name_service"),
    (Need::Disk, "disk"),
    (Need::Memory, "memory"),
    (Need::Clock, "clock"),
    (Need::SitePrograms, "site_programs"),
    (Need::Workers, "workers"),
    (Need::CurrentState, "current_state"),
    (Need::Store, "store"),
    (Need::History, "history"),
];

/// All `problems` on one line.
pub(crate) fn reasons(problems: &[Problem]) -> String {
    let reasons: Vec<&str> = problems.iter().map(|problem| problem.why.as_str()).collect();
    reasons.join("; ")
}
