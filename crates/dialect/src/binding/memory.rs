//! `--mem-bind=[{quiet|verbose},][prefer,]TYPE`.

use super::list::{BindError, BindList, verbosity, words};

const OPTION: &str = "mem-bind";

/// From which NUMA nodes a task gets memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemRule {
    None,
    /// Those of its processors.
    Local,
    Rank,
    Domains(BindList),
}

/// The value of the option.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemBind {
    pub is_verbose: bool,
    /// The first NUMA node is tried first, and all others may be used.
    pub prefers: bool,
    pub rule: Option<MemRule>,
}

impl MemBind {
    /// `sort` is unknown, as in Slurm 26.05. `nosort` is the default.
    pub fn parse(text: &str) -> Result<Self, BindError> {
        let mut bind = Self::default();
        for (name, list) in words(text) {
            match name.as_str() {
                "q" | "quiet" => bind.is_verbose = false,
                "v" | "verbose" => bind.is_verbose = true,
                "p" | "prefer" => bind.prefers = true,
                "nosort" => {}
                "no" | "none" => bind.rule = Some(MemRule::None),
                "local" => bind.rule = Some(MemRule::Local),
                "rank" => bind.rule = Some(MemRule::Rank),
                "map_mem" | "mask_mem" => bind.rule = Some(MemRule::Domains(BindList::parse(OPTION, &name, &list)?)),
                _ => return Err(BindError::Unknown(OPTION, name)),
            }
        }
        Ok(bind)
    }

    /// The names of its rule in `SLURM_MEM_BIND_TYPE` and in the line of `verbose`.
    #[must_use]
    pub fn names(&self) -> (&'static str, &'static str) {
        match &self.rule {
            None => ("", "NULL"),
            Some(MemRule::None) => ("none", "NONE"),
            Some(MemRule::Local) => ("local", "LOC"),
            Some(MemRule::Rank) => ("rank", "RANK"),
            Some(MemRule::Domains(list)) if list.is_mask => ("mask_mem:", "MASK"),
            Some(MemRule::Domains(_)) => ("map_mem:", "MAP"),
        }
    }

    /// `SLURM_MEM_BIND` and its parts.
    #[must_use]
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        let (verbosity, kind) = (verbosity(self.is_verbose), self.names().0);
        let list = if let Some(MemRule::Domains(list)) = &self.rule { list.to_string() } else { String::new() };
        let whole = format!("{verbosity},{}{kind}{list}", if self.prefers { "prefer," } else { "" });
        let mut variables = vec![
            ("SLURM_MEM_BIND", whole.trim_end_matches(',').to_owned()),
            ("SLURM_MEM_BIND_VERBOSE", verbosity.to_owned()),
            ("SLURM_MEM_BIND_TYPE", kind.to_owned()),
            ("SLURM_MEM_BIND_LIST", list),
        ];
        variables.extend(self.prefers.then(|| ("SLURM_MEM_BIND_PREFER", "prefer".to_owned())));
        variables
    }
}
