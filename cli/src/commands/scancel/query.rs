//! The jobs to cancel, from options, environment and ids. All are checked.

use muster_dialect::job_conditions::{ConditionKey, JobConditions};
use muster_dialect::jobid::{JobSpec, TooManyTasks};
use muster_dialect::options::Parsed;
use muster_dialect::signal;
use muster_dialect::state::JobState;
use muster_proto::durable::CancelJobs;
use thiserror::Error;

use crate::connect::{Reporter, Variables, user_id};
use crate::request::command_line::{check_condition, values_of};
use crate::request::{variable_for, variables_of};

/// Most ids on a command line: their answer must fit one message.
const IDS_MAX: usize = 100_000;

/// An option or id that cannot be taken. All exit 1.
#[derive(Debug, Error, PartialEq, Eq)]
pub(crate) enum CancelQueryError {
    #[error("Unknown job signal: {0}")]
    Signal(String),
    #[error("Invalid job state specified: {0}\nValid job states are PENDING, RUNNING, and SUSPENDED")]
    State(String),
    #[error("Invalid user name: {0}")]
    User(String),
    #[error("Invalid job id {0}")]
    Id(String),
    #[error("{0}")]
    Condition(String),
    #[error("No job identification provided")]
    Nothing,
    #[error("more than {IDS_MAX} job ids")]
    TooMany,
    #[error(transparent)]
    TooManyTasks(TooManyTasks),
    #[error("--{0}: not supported by this version")]
    NotBuilt(&'static str),
}

impl CancelQueryError {
    /// Two of these messages do not begin with the command's name, as in Slurm.
    #[must_use]
    pub(crate) fn report(&self, reporter: Reporter) -> u8 {
        match self {
            Self::Signal(_) | Self::State(_) => reporter.bare(&self.to_string()),
            _ => reporter.error(&self.to_string()),
        }
        1
    }
}

/// The command line, understood.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct CancelQuery {
    pub ids: Vec<JobSpec>,
    pub conditions: JobConditions,
    /// What is done to the jobs. Targets and conditions are filled in when it is sent.
    pub cancel: CancelJobs,
    /// `--cron`: jobs of crontabs may be cancelled too.
    pub cron: bool,
    pub interactive: bool,
    pub quiet: bool,
    pub verbosity: i8,
    /// The signal's number was given, or another option that makes an unknown id an error.
    pub strict: bool,
    pub clusters: Option<String>,
    /// `job_name=x`, for the message that nothing matches.
    pub filters: Vec<String>,
}

impl CancelQuery {
    /// Reads options, environment and ids.
    ///
    /// # Errors
    /// The first thing that cannot be taken.
    pub(crate) fn read(parsed: &Parsed, variables: &Variables) -> Result<Self, CancelQueryError> {
        let mut query = Self::default();
        for (option, value) in variables_of("scancel", variables) {
            let is_overridden = value.is_some()
                && option != "verbose"
                && (parsed.has(option) || (option == "user" && parsed.has("me")));
            if !is_overridden {
                query.apply(option, value, variable_for("scancel", option).unwrap_or(option))?;
            }
        }
        for found in &parsed.options {
            let option = found.means();
            let source = format!("--{option}");
            query.apply(option, found.value.as_deref(), &source)?;
            if text_condition(option).is_some() || matches!(option, "state" | "clusters") {
                let values = values_of(parsed, option).map(|value| in_one_spelling(option, value));
                check_condition(&source, values).map_err(CancelQueryError::Condition)?;
            }
        }
        let ids_of = |word: &String| {
            let ids = JobSpec::parse_list(word).ok().filter(|ids| !ids.is_empty() && ids.iter().all(acceptable));
            ids.ok_or_else(|| CancelQueryError::Id(word.clone()))
        };
        query.ids.extend(JobSpec::join(parsed.operands.iter().map(ids_of), CancelQueryError::TooManyTasks)?);
        if query.ids.len() > IDS_MAX {
            return Err(CancelQueryError::TooMany);
        }
        if query.ids.is_empty() && query.conditions.are_absent() {
            return Err(CancelQueryError::Nothing);
        }
        Ok(query)
    }

    /// `source`: the option or the variable, for an error.
    fn apply(&mut self, option: &'static str, value: Option<&str>, source: &str) -> Result<(), CancelQueryError> {
        let text = value.unwrap_or_default();
        if let Some((key, name)) = text_condition(option) {
            self.conditions.set(key, text).map_err(|why| CancelQueryError::Condition(format!("{source}: {why}")))?;
            self.note_filter(name, text);
            return Ok(());
        }
        match option {
            "state" => self.state(text)?,
            "user" => self.user(text)?,
            "me" => self.user(&rustix::process::getuid().as_raw().to_string())?,
            "signal" => self.cancel.signal = signal_number(text)?,
            "batch" => self.cancel.batch_only = true,
            "full" => self.cancel.full = true,
            "admin-comment" => self.cancel.admin_comment = value.map(str::to_owned),
            "hurry" => self.cancel.hurry = true,
            "cron" => self.cron = true,
            "interactive" => self.interactive = true,
            "quiet" => self.quiet = true,
            "verbose" => self.verbosity = self.verbosity.saturating_add(1),
            // Every request goes to the controller.
            "ctld" => return Ok(()),
            "clusters" => self.clusters = value.map(str::to_owned),
            other => return Err(CancelQueryError::NotBuilt(other)),
        }
        self.strict |= matches!(option, "signal" | "batch" | "interactive");
        Ok(())
    }

    fn state(&mut self, text: &str) -> Result<(), CancelQueryError> {
        let long = self.conditions.add_state(text).map_err(|_| CancelQueryError::State(text.to_owned()))?;
        self.note_filter("state", long);
        Ok(())
    }

    fn user(&mut self, text: &str) -> Result<(), CancelQueryError> {
        let user = user_id(text).map_err(|_| CancelQueryError::User(text.to_owned()))?;
        if self.conditions.user.is_some_and(|other| other != user) {
            return Err(CancelQueryError::Condition(
                "two users are given. Repeat the command for each of them".to_owned(),
            ));
        }
        self.conditions.user = Some(user);
        self.note_filter("user_name", text);
        Ok(())
    }

    fn note_filter(&mut self, name: &str, value: &str) {
        self.filters.push(format!("{name}={value}"));
        self.strict = true;
    }

    /// Whether the jobs must be listed first: to confirm each, to name each, or because only ids of active jobs are
    /// right.
    #[must_use]
    pub(crate) fn one_by_one(&self) -> bool {
        let is_verbose = self.verbosity > 0 && !self.filters.is_empty();
        self.interactive || self.needs_active_ids() || is_verbose || self.means_another_user()
    }

    /// Whether an id is an error if no active job has it.
    #[must_use]
    pub(crate) fn needs_active_ids(&self) -> bool {
        !self.ids.is_empty() && (self.strict || self.ids.iter().any(|id| id.step.is_some()))
    }

    /// Slurm tells of each job of another user that it may not be cancelled.
    fn means_another_user(&self) -> bool {
        let own = rustix::process::getuid();
        !own.is_root() && self.conditions.user.is_some_and(|user| user != own.as_raw())
    }
}

/// The condition of an option, and its name in Slurm's messages.
fn text_condition(option: &str) -> Option<(ConditionKey, &'static str)> {
    Some(match option {
        "account" => (ConditionKey::Account, "account"),
        "name" => (ConditionKey::Name, "job_name"),
        "nodelist" => (ConditionKey::Nodes, "nodelist"),
        "partition" => (ConditionKey::Partition, "partition"),
        "qos" => (ConditionKey::Qos, "qos"),
        "reservation" => (ConditionKey::Reservation, "reservation"),
        "wckey" => (ConditionKey::Wckey, "wckey"),
        _ => return None,
    })
}

/// The steps that jobs have by themselves cannot be named here.
fn acceptable(id: &JobSpec) -> bool {
    id.step.is_none_or(muster_dialect::step::StepId::is_normal)
}

fn signal_number(text: &str) -> Result<u32, CancelQueryError> {
    signal::parse(text).map(u32::from).map_err(|_| CancelQueryError::Signal(text.to_owned()))
}

/// `PD` and `pending` are the same condition.
fn in_one_spelling<'a>(option: &str, value: &'a str) -> &'a str {
    JobState::parse(value).filter(|_| option == "state").map_or(value, |state| state.long())
}

#[cfg(test)]
mod tests {
    use super::*;
    use muster_dialect::options::{self, tables::SCANCEL};

    fn read(words: &[&str]) -> Result<CancelQuery, CancelQueryError> {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        CancelQuery::read(&options::parse(&SCANCEL, &words).expect("valid options"), &Variables::default())
    }

    #[test]
    fn ids_may_be_tasks_and_steps() {
        let ids = read(&["1,2_3", "4.0", "5_[1-3]"]).expect("valid").ids;
        assert_eq!(ids.iter().map(ToString::to_string).collect::<Vec<_>>(), ["1", "2_3", "4.0", "5_[1-3]"]);
        assert_eq!(read(&["abc"]), Err(CancelQueryError::Id("abc".into())));
        assert_eq!(read(&["9.batch"]), Err(CancelQueryError::Id("9.batch".into())));
        assert_eq!(read(&[]), Err(CancelQueryError::Nothing));
    }

    #[test]
    fn a_wrong_filter_is_told_in_slurms_words() {
        assert_eq!(read(&["-t", "NOSUCH"]).expect_err("no state").to_string().lines().count(), 2);
        assert_eq!(read(&["-s", "NOSUCH", "1"]), Err(CancelQueryError::Signal("NOSUCH".into())));
        assert_eq!(read(&["-u", "no such user"]), Err(CancelQueryError::User("no such user".into())));
    }

    #[test]
    fn filters_and_signals_make_unknown_ids_an_error() {
        assert!(!read(&["1"]).expect("valid").strict);
        assert!(!read(&["-f", "1"]).expect("valid").strict);
        assert!(read(&["-s", "USR1", "1"]).expect("valid").strict);
        assert!(read(&["-u", "root"]).expect("valid").strict);
        assert_eq!(read(&["-t", "r"]).expect("valid").conditions.states().unwrap(), ["RUNNING"]);
        assert_eq!(read(&["-t", "PD", "-t", "pending"]).expect("valid").conditions.states().unwrap(), ["PENDING"]);
        assert_eq!(read(&["-t", "cd"]).expect("valid").filters, ["state=COMPLETED"]);
        assert_eq!(read(&["-t", "CG"]).expect("valid").conditions.states().unwrap(), ["COMPLETING"]);
        assert_eq!(read(&["-t", "run"]), Err(CancelQueryError::State("run".into())));
        assert_eq!(read(&["-t", "R,PD"]), Err(CancelQueryError::State("R,PD".into())));
    }
}
