//! The conditions by which a cancel selects jobs (docs/internals/clients.md#conditions-of-a-change).
//!
//! `scancel`, the REST API, the leader and apply all read them into [`JobConditions`]. A condition that is not given is
//! absent there, and an empty one cannot be stored, so it is never taken for "all".

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use thiserror::Error;

use crate::hostlist;
use crate::state::{JobFlags, JobState, JobStatus};

/// Whether a value names nothing, as `"$a"`, `"$a,$b"` and `"$a $b"` do with empty variables.
#[must_use]
pub fn is_blank(value: &str) -> bool {
    value.chars().all(|letter| letter == ',' || letter.is_whitespace())
}

/// The conditions whose value is a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConditionKey {
    Account,
    Name,
    Nodes,
    Partition,
    Qos,
    Reservation,
    Wckey,
}

/// Why a value cannot be a condition.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub enum ConditionError {
    #[error("the value is empty. Give a value, or leave it out")]
    Empty,
    #[error("it takes one name. Repeat the command for each name")]
    List,
    #[error("the value is no host list such as n[1-4]")]
    HostList,
    #[error("valid job states are PENDING, RUNNING, and SUSPENDED")]
    State,
}

/// A job is selected if it meets all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobConditions {
    pub user: Option<u32>,
    /// Long names, of which a job needs one.
    states: Option<Vec<&'static str>>,
    texts: BTreeMap<ConditionKey, String>,
}

/// What the conditions look at. A waiting job has all partitions, QOS and reservations that it asks for, separated by
/// commas. A job that has started has only those in which it runs.
pub struct JobProperties<'a> {
    pub user: u32,
    pub state: JobState,
    pub account: &'a str,
    pub name: &'a str,
    pub partitions: &'a str,
    pub qos: &'a str,
    pub reservations: &'a str,
    pub wckey: &'a str,
}

impl JobConditions {
    pub fn set(&mut self, key: ConditionKey, value: &str) -> Result<(), ConditionError> {
        use ConditionKey::{Account, Nodes, Partition, Qos, Reservation};
        if is_blank(value) {
            return Err(ConditionError::Empty);
        }
        // Slurm's squeue reads a list here, and its scancel reads one name.
        if matches!(key, Account | Partition | Qos | Reservation) && value.contains(',') {
            return Err(ConditionError::List);
        }
        if key == Nodes && !is_host_list(value) {
            return Err(ConditionError::HostList);
        }
        self.texts.insert(key, value.to_owned());
        Ok(())
    }

    /// Adds a state by its long or short name, and returns the long one. The state of an ended job matches nothing.
    pub fn add_state(&mut self, name: &str) -> Result<&'static str, ConditionError> {
        // A listing shows live jobs with these flags, but a cancel looks only at the base state.
        let of_live_jobs =
            JobFlags::CONFIGURING | JobFlags::EXPEDITING | JobFlags::RESV_DEL_HOLD | JobFlags::SPECIAL_EXIT;
        let long = match (JobState::parse(name), JobFlags::parse(name)) {
            (Some(state), _) => state.long(),
            (None, Some(flag)) if !of_live_jobs.contains(flag) => JobStatus::new(JobState::Pending, flag).long(),
            (None, _) => return Err(ConditionError::State),
        };
        let states = self.states.get_or_insert_default();
        if !states.contains(&long) {
            states.push(long);
        }
        Ok(long)
    }

    #[must_use]
    pub fn text(&self, key: ConditionKey) -> Option<&str> {
        self.texts.get(&key).map(String::as_str)
    }

    #[must_use]
    pub fn states(&self) -> Option<&[&'static str]> {
        self.states.as_deref()
    }

    /// Whether no condition is given.
    #[must_use]
    pub fn are_absent(&self) -> bool {
        *self == Self::default()
    }

    /// `runs_on` says whether the job has a node of a host list.
    pub fn select(&self, job: &JobProperties<'_>, runs_on: impl Fn(&str) -> bool) -> bool {
        let holds = |key: ConditionKey, wanted: &str| match key {
            ConditionKey::Account => is_same_in_any_case(job.account, wanted),
            ConditionKey::Name => job.name == wanted,
            ConditionKey::Nodes => runs_on(wanted),
            ConditionKey::Partition => job.partitions.split(',').any(|name| name == wanted),
            ConditionKey::Qos => job.qos.split(',').any(|name| is_same_in_any_case(name, wanted)),
            ConditionKey::Reservation => job.reservations.split(',').any(|name| name == wanted),
            ConditionKey::Wckey => job.wckey == wanted,
        };
        self.user.is_none_or(|user| user == job.user)
            && self.states().is_none_or(|states| states.contains(&job.state.long()))
            && self.texts.iter().all(|(key, wanted)| holds(*key, wanted))
    }
}

/// Slurm takes a value with a slash for the name of a file.
fn is_host_list(value: &str) -> bool {
    !value.contains('/') && hostlist::each(value, |_| ControlFlow::<()>::Continue(())).is_ok()
}

fn is_same_in_any_case(one: &str, other: &str) -> bool {
    one.chars().flat_map(char::to_lowercase).eq(other.chars().flat_map(char::to_lowercase))
}
