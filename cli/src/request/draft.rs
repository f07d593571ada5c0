//! The request so far, while options are applied to it.

use std::collections::BTreeMap;

use muster_fields::request::OptionError;
use muster_proto::durable::{JobSpec, StepSpec};

use super::client_side::ClientSide;

/// Where an option was given. Later ones are stronger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// A default of `CliFilterPlugins`.
    Default,
    Script,
    /// `#PBS` lines. They win over `#SBATCH` lines, as in Slurm.
    Pbs,
    Environment,
    CommandLine,
    /// `slurm_cli_pre_submit`.
    Filter,
}

/// The request as it grows.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Draft {
    /// For `Submit`.
    pub job: JobSpec,
    /// Options that only steps have.
    pub step: StepSpec,
    /// Options that the command carries out itself.
    pub client: ClientSide,
    /// Which of the three ways to ask for memory was used, and where.
    memory: Option<(Source, &'static str)>,
    /// The strongest source of each option that was given.
    given: BTreeMap<&'static str, Source>,
    /// The last value of each option that was given.
    pub(crate) values: BTreeMap<&'static str, Option<String>>,
    pub(super) now_ms: u64,
}

/// An option that the groups below may apply.
#[derive(Clone, Copy, Debug)]
pub(super) struct GivenOption<'a> {
    pub(super) name: &'static str,
    pub(super) value: Option<&'a str>,
    pub(super) source: Source,
}

impl<'a> GivenOption<'a> {
    /// The value; empty for an option that came without one.
    pub(super) fn text(&self) -> &'a str {
        self.value.unwrap_or_default()
    }
}

impl Draft {
    /// Nothing asked for yet. `now_ms`: what dates like `now+1hour` count from.
    #[must_use]
    pub(crate) fn new(now_ms: u64) -> Self {
        Self {
            job: JobSpec::default(),
            step: StepSpec::default(),
            client: ClientSide::default(),
            memory: None,
            given: BTreeMap::new(),
            values: BTreeMap::new(),
            now_ms,
        }
    }

    /// Notes where an option was given.
    pub(super) fn note(&mut self, given: &GivenOption<'_>) {
        self.given.insert(given.name, given.source);
        self.values.insert(given.name, given.value.map(str::to_owned));
    }

    /// Whether the option was given in this source or a stronger one.
    pub(crate) fn is_given(&self, name: &str, source: Source) -> bool {
        self.given.get(name).is_some_and(|at| *at >= source)
    }

    /// Notes which way of asking for memory is used; a stronger source takes the place of a weaker one.
    pub(super) fn choose_memory(&mut self, given: &GivenOption<'_>) -> Result<(), OptionError> {
        if let Some((source, name)) = self.memory
            && source == given.source
            && matches!(source, Source::Script | Source::Pbs | Source::CommandLine)
            && name != given.name
        {
            return Err(OptionError::two_kinds_of_memory());
        }
        self.memory = Some((given.source, given.name));
        Ok(())
    }
}
