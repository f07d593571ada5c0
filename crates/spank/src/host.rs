//! What plug-ins can read and change in the process that has loaded them.

use std::collections::BTreeMap;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use crate::abi::Callback;
use crate::items::{Job, Node, Step};
use crate::options::PluginOption;

/// Options and job control variables of one job. A prolog must be able to start with all of them.
pub const VARIABLES_MAX: usize = 100;
const NAME_BYTES_MAX: usize = 256;

pub type Variables = BTreeMap<String, String>;

#[derive(Default)]
pub struct Host {
    pub job: Option<Job>,
    pub step: Option<Step>,
    pub node: Option<Node>,
    /// The position in [`Node::tasks`] of the task that the next callback is about.
    pub task: usize,
    /// Of the tasks.
    pub environment: Variables,
    /// For prolog and epilog, without `SPANK_`.
    pub job_control: Variables,
    /// The options that were given, by [`PluginOption::variable`].
    pub given: Variables,
    /// Words before the command of the task.
    pub wrapper: Vec<String>,
    pub(crate) options: Vec<&'static PluginOption>,
    /// The one that runs, or ran last.
    pub(crate) callback: Option<Callback>,
}

/// It must be released before a plug-in is called.
pub fn host() -> MutexGuard<'static, Host> {
    static HOST: LazyLock<Mutex<Host>> = LazyLock::new(Mutex::default);
    HOST.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reads `NAME=value` of a job. Its user may have written anything, so other texts are dropped.
pub fn parse_variables(texts: &[String]) -> Variables {
    let pairs = texts.iter().filter_map(|text| text.split_once('=')).filter(|(name, _)| is_name(name));
    pairs.take(VARIABLES_MAX).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

pub(crate) fn is_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_has_a_limited_number_of_variables_with_plain_names() {
        let texts = ["A=b=c", "=x", "B", "C\0LD_PRELOAD=x", "f%%=() {}"].map(String::from);
        assert_eq!(parse_variables(&texts), [("A".to_owned(), "b=c".to_owned())].into());
        let many: Vec<_> = (0..1_000).map(|number| format!("V{number}=")).collect();
        assert_eq!(parse_variables(&many).len(), VARIABLES_MAX);
    }
}
