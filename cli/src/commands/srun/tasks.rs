//! The state of each task, and srun's messages about them.

use std::collections::BTreeMap;
use std::ops::Range;

use muster_dialect::distribution::{each_turn, turn};
use muster_dialect::exit_code::{ExitCode, OUT_OF_MEMORY};
use muster_dialect::{hostlist, signal};
use muster_proto::wire::StepPlace;

/// wait(2)'s bit for a core dump.
const CORE_DUMPED: u32 = 0x80;
const SIGKILL: u8 = 9;
const SIGTERM: u8 = 15;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Starting,
    Running,
    Exited(u32),
}

#[derive(Clone, Debug)]
struct Task {
    node: String,
    /// Position of the node in the step.
    position: usize,
    state: State,
    told: bool,
}

/// All tasks of the step, by global number.
#[derive(Debug, Default)]
pub(crate) struct Tasks(BTreeMap<u32, Task>);

impl Tasks {
    /// As they were placed, and numbered by the topology or by `--distribution`.
    pub(crate) fn of(places: &[StepPlace], distribution: &str) -> Self {
        let counts: Vec<u32> = places.iter().map(|place| place.tasks).collect();
        let mut tasks = BTreeMap::new();
        let mut add = |position: usize, ids: Range<u32>| {
            let node = &places[position].node;
            let task = || Task { node: node.clone(), position, state: State::Starting, told: false };
            tasks.extend(ids.map(|id| (id, task())));
        };
        match places.iter().map(|place| place.first_task).collect::<Option<Vec<u32>>>() {
            Some(firsts) => firsts.into_iter().enumerate().for_each(|(at, first)| add(at, first..first + counts[at])),
            None => each_turn(turn(distribution), &counts, add),
        }
        Self(tasks)
    }

    /// Adds the tasks of the next part of a heterogeneous step. Its nodes begin at `position`.
    pub(super) fn append(&mut self, next: Self, position: usize) {
        let first = self.0.len() as u32;
        self.0.extend(
            next.0.into_iter().map(|(id, task)| (first + id, Task { position: position + task.position, ..task })),
        );
    }

    /// Whether the node at `position` has task `id`.
    pub(super) fn is_on(&self, id: u32, position: usize) -> bool {
        self.0.get(&id).is_some_and(|task| task.position == position)
    }

    /// The position of the node of each task, in the order of the tasks.
    pub(super) fn positions(&self) -> Vec<u32> {
        self.0.values().map(|task| task.position as u32).collect()
    }

    /// The name and the tasks of each node, in the order of the step.
    pub(crate) fn by_node(&self) -> Vec<(&str, Vec<u32>)> {
        let mut nodes: BTreeMap<usize, (&str, Vec<u32>)> = BTreeMap::new();
        self.0.iter().for_each(|(id, task)| nodes.entry(task.position).or_insert((&task.node, Vec::new())).1.push(*id));
        nodes.into_values().collect()
    }

    /// The lines of `-v` before the start of the step `name`.
    pub(super) fn launching(&self, name: &str) -> String {
        let line = |(node, ids): (&str, Vec<u32>)| {
            let list = if ids.len() == 1 { ranges(&ids) } else { format!("[{}]", ranges(&ids)) };
            format!("launching StepId={name} on host {node}, {} tasks: {list}\n", ids.len())
        };
        self.by_node().into_iter().map(line).collect()
    }

    /// The lowest number on the node at `position`.
    pub(crate) fn first_on(&self, position: usize) -> u32 {
        self.0.iter().find(|(_, task)| task.position == position).map_or(0, |(id, _)| *id)
    }

    pub(super) fn on_started(&mut self, id: u32) {
        if let Some(task) = self.0.get_mut(&id).filter(|task| task.state == State::Starting) {
            task.state = State::Running;
        }
    }

    /// True if it was not known yet.
    pub(super) fn on_exited(&mut self, id: u32, wait_status: u32) -> bool {
        match self.0.get_mut(&id) {
            Some(task) if !matches!(task.state, State::Exited(_)) => {
                task.state = State::Exited(wait_status);
                true
            }
            _ => false,
        }
    }

    /// All tasks of the node have ended. Those that were not reported get the node's status, without a message.
    pub(super) fn on_node_over(&mut self, node: &str, wait_status: u32) {
        for task in self.0.values_mut().filter(|task| task.node == node) {
            if !matches!(task.state, State::Exited(_)) {
                (task.state, task.told) = (State::Exited(wait_status), true);
            }
        }
    }

    /// Messages about ends that were not reported yet: one for each kind of end. Successful
    /// ends are only reported with `-v`.
    pub(super) fn untold(&mut self) -> Vec<(u32, String)> {
        let mut groups: BTreeMap<u32, (Vec<u32>, Vec<String>)> = BTreeMap::new();
        for (id, task) in &mut self.0 {
            if let State::Exited(status) = task.state
                && !task.told
            {
                task.told = true;
                let (ids, nodes) = groups.entry(status).or_default();
                ids.push(*id);
                nodes.push(task.node.clone());
            }
        }
        let mut lines: Vec<_> = groups.into_iter().collect();
        lines.sort_by_key(|(_, (ids, _))| ids.first().copied());
        lines.into_iter().map(|(status, (ids, nodes))| (status, line(status, &ids, &nodes))).collect()
    }

    /// `StepId=5.0 tasks 0-1: running`, one line a state.
    pub(super) fn summary(&self, step: &str) -> Vec<String> {
        let by_name = [("starting", 0), ("running", 1), ("exited", 2)].map(|(name, wanted)| {
            let is = |task: &Task| match task.state {
                State::Starting => 0,
                State::Running => 1,
                State::Exited(_) => 2,
            };
            (name, self.0.iter().filter(|(_, task)| is(task) == wanted).map(|(id, _)| *id).collect::<Vec<u32>>())
        });
        let filled = by_name.into_iter().filter(|(_, ids)| !ids.is_empty());
        filled.map(|(name, ids)| format!("StepId={step} {}: {name}", named(&ids))).collect()
    }

    /// The wait status that decides: that of the highest exit code.
    pub(super) fn wait_status(&self) -> u32 {
        let ended = self.0.values().filter_map(|task| match task.state {
            State::Exited(status) => Some(status),
            State::Starting | State::Running => None,
        });
        ended.max_by_key(|status| (*status == OUT_OF_MEMORY, exit_code(*status))).unwrap_or(0)
    }

    /// Whether one of them was ended by TERM or KILL.
    pub(super) fn some_were_killed(&self) -> bool {
        let killed = |status: u32| [SIGKILL, SIGTERM].contains(&code(status).signal);
        self.0.values().any(|task| matches!(task.state, State::Exited(status) if killed(status)))
    }

    pub(super) fn all_exited(&self) -> bool {
        self.0.values().all(|task| matches!(task.state, State::Exited(_)))
    }

    /// Width of the widest number.
    pub(crate) fn label_width(&self) -> usize {
        muster_dialect::label::Label::width_for(self.0.keys().next_back().copied().unwrap_or(0))
    }
}

fn code(wait_status: u32) -> ExitCode {
    ExitCode::from_wait_status(wait_status.cast_signed())
}

/// The exit code as in a shell. srun exits with the highest one.
pub(crate) fn exit_code(wait_status: u32) -> u8 {
    if wait_status == OUT_OF_MEMORY { 1 } else { code(wait_status).shell_status() }
}

fn line(status: u32, ids: &[u32], nodes: &[String]) -> String {
    let how = match code(status) {
        _ if status == OUT_OF_MEMORY => "Out Of Memory".to_owned(),
        ExitCode { signal: 0, code: 0 } => "Completed".to_owned(),
        ExitCode { signal: 0, code } => format!("Exited with exit code {code}"),
        ExitCode { signal, .. } => {
            let core = if status & CORE_DUMPED != 0 { " (core dumped)" } else { "" };
            format!("{}{core}", signal::describe(signal))
        }
    };
    format!("{}: {}: {how}", hostlist::fold_sorted(nodes), named(ids))
}

/// `task 1`, `tasks 0-3,5`. Ascending.
fn named(ids: &[u32]) -> String {
    format!("{} {}", if ids.len() == 1 { "task" } else { "tasks" }, ranges(ids))
}

fn ranges(ids: &[u32]) -> String {
    let runs = ids.chunk_by(|a, b| a + 1 == *b).map(|run| match run {
        [one] => one.to_string(),
        [first, .., last] => format!("{first}-{last}"),
        [] => String::new(),
    });
    runs.collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn four_on_two() -> Tasks {
        Tasks::of(&[place("n1", 2), place("n2", 2)], "block")
    }

    fn place(node: &str, tasks: u32) -> StepPlace {
        StepPlace { node: node.into(), tasks, ..StepPlace::default() }
    }

    #[test]
    fn tasks_have_the_numbers_that_their_distribution_gives() {
        let tasks = Tasks::of(&[place("n1", 2), place("n2", 2)], "cyclic");
        assert_eq!([0, 1, 2, 3].map(|id| tasks.is_on(id, 1)), [false, true, false, true]);
        assert_eq!([tasks.first_on(0), tasks.first_on(1), tasks.first_on(7)], [0, 1, 0]);
    }

    #[test]
    fn ends_of_one_kind_are_one_line() {
        let mut tasks = four_on_two();
        for id in 0..4 {
            assert!(tasks.on_exited(id, 15));
        }
        assert!(!tasks.on_exited(0, 15), "it is known");
        assert_eq!(tasks.untold(), [(15, "n[1-2]: tasks 0-3: Terminated".to_owned())]);
        assert!(tasks.untold().is_empty() && tasks.some_were_killed() && tasks.all_exited());
    }

    #[test]
    fn the_highest_exit_code_decides() {
        let mut tasks = four_on_two();
        tasks.on_exited(0, 3 << 8);
        tasks.on_exited(1, 0);
        tasks.on_exited(2, 0x8b);
        let lines: Vec<String> = tasks.untold().into_iter().map(|(_, line)| line).collect();
        assert_eq!(
            lines,
            [
                "n1: task 0: Exited with exit code 3",
                "n1: task 1: Completed",
                "n2: task 2: Segmentation fault (core dumped)"
            ]
        );
        assert_eq!(exit_code(tasks.wait_status()), 139);
    }

    #[test]
    fn a_summary_has_a_line_for_each_state() {
        let mut tasks = four_on_two();
        (0..3).for_each(|id| tasks.on_started(id));
        tasks.on_exited(2, 0);
        let expected = ["StepId=5.0 task 3: starting", "StepId=5.0 tasks 0-1: running", "StepId=5.0 task 2: exited"];
        assert_eq!(tasks.summary("5.0"), expected);
    }
}
