//! `--distribution=arbitrary`: the user names the node of each task. Source: srun(1).
//!
//! A request has each node once, in sorted order, and the distribution says which tasks run there. So the hosts
//! `n3,n1,n1,n2` become the nodes `n[1-3]` and the distribution `arbitrary=2+0*2+1`.

use std::collections::BTreeMap;

use crate::hostlist;

pub(super) const PREFIX: &str = "arbitrary=";
/// Names in a host file, with repetitions.
const HOSTFILE_NAMES_MAX: usize = 1_048_576;

/// The names in a host file: lists on lines, `name*count`, and comments. `None`: it is not valid.
#[must_use]
pub fn read_hostfile(text: &str) -> Option<Vec<String>> {
    let mut hosts = Vec::new();
    for word in text.lines().flat_map(|line| line.split('#').next().unwrap_or_default().split_whitespace()) {
        let mut in_brackets = false;
        let items = word.split(|letter| {
            in_brackets = letter == '[' || (in_brackets && letter != ']');
            letter == ',' && !in_brackets
        });
        for item in items.filter(|item| !item.is_empty()) {
            let (list, times) = item.split_once('*').unwrap_or((item, "1"));
            let (names, times) = (hostlist::parse(list).ok()?, times.parse::<usize>().ok()?);
            if names.len().saturating_mul(times) > HOSTFILE_NAMES_MAX - hosts.len() {
                return None;
            }
            hosts.extend(names.into_iter().flat_map(|name| std::iter::repeat_n(name, times)));
        }
    }
    Some(hosts)
}

/// The nodes and the distribution for one host of each task.
#[must_use]
pub fn encode(hosts: &[String]) -> (Vec<&str>, String) {
    let mut nodes: Vec<&str> = hosts.iter().map(String::as_str).collect();
    hostlist::sort(&mut nodes);
    nodes.dedup();
    let positions: BTreeMap<&str, usize> = nodes.iter().copied().zip(0..).collect();
    let runs = hosts.chunk_by(|a, b| a == b).map(|run| match (positions[run[0].as_str()], run.len()) {
        (position, 1) => position.to_string(),
        (position, tasks) => format!("{position}*{tasks}"),
    });
    (nodes, format!("{PREFIX}{}", runs.collect::<Vec<_>>().join("+")))
}

/// Whether the distribution has this form.
#[must_use]
pub fn is_arbitrary(distribution: &str) -> bool {
    distribution.starts_with(PREFIX)
}

/// The tasks on each of so many nodes. `None`: the text is not valid, or a node has no task.
#[must_use]
pub fn counts(distribution: &str, nodes: usize) -> Option<Vec<u32>> {
    let mut counts = vec![0_u32; nodes];
    for run in runs(distribution.strip_prefix(PREFIX)?) {
        let (position, tasks) = run?;
        let count = counts.get_mut(position)?;
        *count = count.checked_add(tasks)?;
    }
    (!counts.contains(&0)).then_some(counts)
}

/// Positions of nodes, each with a number of consecutive tasks.
pub(super) fn runs(text: &str) -> impl Iterator<Item = Option<(usize, u32)>> {
    text.split('+').map(|run| {
        let (position, tasks) = run.split_once('*').unwrap_or((run, "1"));
        position.parse().ok().zip(tasks.parse().ok())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::distribution::{tasks_of, turn};

    #[test]
    fn each_task_runs_on_its_line_of_the_file() {
        let hosts = read_hostfile("n3\nn1*2 # two\n\nn[2,3]\n").unwrap();
        let (nodes, text) = encode(&hosts);
        assert_eq!((nodes, text.as_str()), (vec!["n1", "n2", "n3"], "arbitrary=2+0*2+1+2"));
        let counts = counts(&text, 3).unwrap();
        assert_eq!([0, 1, 2].map(|node| tasks_of(turn(&text), &counts, node)), [vec![1, 2], vec![3], vec![0, 4]]);
    }

    #[test]
    fn other_texts_are_refused() {
        for text in ["arbitrary=0", "arbitrary=0+2", "arbitrary=0+1*x", "arbitrary=1+0+0*4294967295", "block"] {
            assert_eq!(counts(text, 2), None, "{text}");
        }
        assert_eq!(read_hostfile("n[1-9]*999999"), None);
    }
}
