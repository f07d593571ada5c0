//! `--cpu-bind=[{quiet|verbose},]TYPE`.

use super::list::{BindError, BindList, verbosity, words};

const OPTION: &str = "cpu-bind";

/// The part of the hardware around its processors that a task may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    Threads,
    Cores,
    Sockets,
    /// NUMA nodes, which Slurm calls locality domains.
    Domains,
}

/// How tasks get their processors.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CpuRule {
    /// Each task has all processors of the step.
    None,
    To(Level),
    Rank,
    Cpus(BindList),
    DomainRank,
    Domains(BindList),
}

/// The value of the option.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CpuBind {
    pub is_verbose: bool,
    /// `None`: the node chooses.
    pub rule: Option<CpuRule>,
}

impl CpuBind {
    /// Later words replace earlier ones, so defaults can be written before the user's text.
    pub fn parse(text: &str) -> Result<Self, BindError> {
        let mut bind = Self::default();
        for (name, list) in words(text) {
            match name.as_str() {
                "q" | "quiet" => bind.is_verbose = false,
                "v" | "verbose" => bind.is_verbose = true,
                name => bind.rule = Some(CpuRule::parse(name, &list)?),
            }
        }
        Ok(bind)
    }

    /// `SLURM_CPU_BIND` and its parts. `kind` and `list` say what the node made of the rule.
    #[must_use]
    pub fn variables(&self, kind: &str, list: &str) -> Vec<(&'static str, String)> {
        let verbosity = verbosity(self.is_verbose);
        vec![
            ("SLURM_CPU_BIND", format!("{verbosity},{kind}{list}")),
            ("SLURM_CPU_BIND_VERBOSE", verbosity.to_owned()),
            ("SLURM_CPU_BIND_TYPE", kind.to_owned()),
            ("SLURM_CPU_BIND_LIST", list.to_owned()),
        ]
    }
}

impl CpuRule {
    fn parse(name: &str, list: &str) -> Result<Self, BindError> {
        Ok(match name {
            "no" | "none" => Self::None,
            "thread" | "threads" => Self::To(Level::Threads),
            "core" | "cores" => Self::To(Level::Cores),
            "socket" | "sockets" => Self::To(Level::Sockets),
            "ldom" | "ldoms" => Self::To(Level::Domains),
            "rank" => Self::Rank,
            "rank_ldom" => Self::DomainRank,
            "map_cpu" | "mask_cpu" => Self::Cpus(BindList::parse(OPTION, name, list)?),
            "map_ldom" | "mask_ldom" => Self::Domains(BindList::parse(OPTION, name, list)?),
            _ => return Err(BindError::Unknown(OPTION, name.to_owned())),
        })
    }

    /// Its names in `SLURM_CPU_BIND_TYPE` and in the line of `verbose`.
    #[must_use]
    pub fn names(&self) -> (&'static str, &'static str) {
        match self {
            Self::None => ("none", "NONE"),
            Self::Rank => ("rank", "RANK"),
            Self::Cpus(list) if !list.is_mask => ("map_cpu:", "MAP "),
            Self::To(_) | Self::Cpus(_) => ("mask_cpu:", "MASK"),
            Self::DomainRank => ("rank_ldom", "LDRANK"),
            Self::Domains(list) if !list.is_mask => ("map_ldom:", "LDMAP "),
            Self::Domains(_) => ("mask_ldom:", "LDMASK"),
        }
    }
}
