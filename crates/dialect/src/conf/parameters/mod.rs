//! The words of `SlurmctldParameters` and the other lists of options, with their types.
//!
//! Each word that acts has a row. A wrong value never makes a stored version invalid:
//! it is a warning, and the default counts. For Muster's own words, a new version with such a value is refused.

mod check;
mod rows;
mod word_type;

pub(super) use check::{check_non_leaders, check_ports, check_values, report_switch_words, settle_tls_words};
pub use rows::*;
pub use word_type::WordType;

use super::{Config, Value};

/// One row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Word {
    /// The key of its list.
    pub key: &'static str,
    /// Compared without regard to case.
    pub name: &'static str,
    pub takes: WordType,
    /// In the format of the file. Empty: there is none, or `help` names it.
    pub default: &'static str,
    pub help: &'static str,
    /// What a wrong value leads to. `None`: the files have an error.
    pub if_wrong: Option<&'static str>,
}

impl Word {
    /// Whether Slurm has no such word. Slurm starts with almost any value of its own words, so those only cause a warning.
    pub fn is_own(&self) -> bool {
        self.name.starts_with("muster_") || *self == BF_SHORTEST_FIRST
    }
}

/// The row of a word, if it acts.
pub fn find(key: &str, name: &str) -> Option<&'static Word> {
    ALL.iter().find(|word| word.key == key && word.name.eq_ignore_ascii_case(name))
}

impl Config {
    /// The value of a word, if it is set and right. Otherwise its default, if it has one.
    pub fn word(&self, word: &Word) -> Option<&str> {
        let given = self.written(word).filter(|value| word.takes.accepts(value));
        given.or(Some(word.default).filter(|default| !default.is_empty()))
    }

    /// The same as a number. `None` also if it does not fit into `T`.
    pub fn word_number<T: std::str::FromStr>(&self, word: &Word) -> Option<T> {
        self.word(word)?.parse().ok()
    }

    /// Whether the list has the word, with whatever value.
    pub fn has_word(&self, word: &Word) -> bool {
        self.written(word).is_some()
    }

    /// The Xid errors that take a node out of service. `None`: nodes do not watch their GPUs.
    pub fn fatal_xids(&self) -> Option<Vec<u32>> {
        if !self.has_word(&GPU_FAULTS) {
            return None;
        }
        let list = self.word(&GPU_FAULTS).filter(|list| !list.is_empty()).unwrap_or(rows::FATAL_XIDS);
        Some(list.split('+').filter_map(|number| number.parse().ok()).collect())
    }

    /// The controllers that should not lead.
    pub fn non_leaders(&self) -> Vec<String> {
        let lists = self.word(&NON_LEADERS).unwrap_or_default().split('+');
        lists.flat_map(crate::hostlist::parse).flatten().collect()
    }

    /// Whether a plug-in is named that puts each step into cgroups.
    pub fn uses_cgroups(&self) -> bool {
        let names = |key| self.setting(key).is_some_and(|value| value.to_string().ends_with("cgroup"));
        names("ProctrackType") || names("JobAcctGatherType") || self.task_plugins.iter().any(|it| it == "task/cgroup")
    }

    /// `SelectTypeParameters=ENFORCE_BINDING_GRES`
    pub fn enforces_gres_binding(&self) -> bool {
        self.has_select_word("ENFORCE_BINDING_GRES")
    }

    /// Whether `SelectTypeParameters` has this word, which is in upper case.
    pub fn has_select_word(&self, wanted: &str) -> bool {
        let Some(Value::List(words)) = self.setting("SelectTypeParameters") else { return false };
        words.iter().any(|word| word == wanted)
    }

    /// The number of IMEX channels. `None`: jobs get none.
    pub fn imex_channels(&self) -> Option<u32> {
        let is_on = self.plugins("SwitchType").iter().any(|name| name == "nvidia_imex");
        self.word_number(&IMEX_CHANNELS).filter(|_| is_on)
    }

    /// The port between controllers. It is never the port of the clients.
    pub fn replica_port(&self) -> u16 {
        /// Default distance from the port of the clients.
        const OFFSET: u16 = 3;
        let clients = self.slurmctld_ports.0;
        let given = self.word_number(&REPLICA_PORT).filter(|port| *port != clients);
        given.unwrap_or_else(|| clients.checked_add(OFFSET).unwrap_or_else(|| clients - OFFSET))
    }

    /// If the list has the word twice, the last one counts.
    fn written(&self, word: &Word) -> Option<&str> {
        let Value::List(items) = self.setting(word.key)? else { return None };
        let mut pairs = items.iter().map(|item| item.split_once('=').unwrap_or((item, "")));
        pairs.rfind(|(name, _)| name.eq_ignore_ascii_case(word.name)).map(|(_, value)| value)
    }
}
