//! `muster upgrade nodes`: restarts node daemons into the installed program, a batch at a time. Their jobs continue.
//!
//! The command stores nothing. It restarts the nodes that run another program than the installed one, so a second run
//! continues where the first one stopped.

use std::time::{Duration, Instant};

use futures::future::join_all;
use muster_dialect::hostlist;
use muster_proto::durable::{NodeBase, NodeRow};

use super::super::command_line::Arguments;
use super::super::{REPORTER, print, told};
use super::survey::{self, NodeProgram, Survey, UPGRADE_REQUESTS_MAX, ordered};
use crate::connect::Reach;

/// Between two looks at the nodes of a batch.
const POLL: Duration = Duration::from_millis(250);
/// The longest `--timeout`, seconds.
const RESTART_WAIT_S_MAX: usize = 3_600;

/// The arguments.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Rollout {
    /// Empty: all nodes.
    names: Vec<String>,
    batch: usize,
    /// How long a node may take to come back.
    timeout: Duration,
    /// Also restart nodes that run the installed program.
    force: bool,
}

impl Rollout {
    pub(super) fn read(arguments: &Arguments<'_>) -> Result<Self, String> {
        let number = |long: &str, default: usize, most: usize| {
            let number = arguments.value(long).map_or(Some(default), |text| text.parse().ok());
            number
                .filter(|it| (1..=most).contains(it))
                .ok_or_else(|| format!("--{long} takes a number from 1 to {most}"))
        };
        let names = match arguments.operands.first().copied() {
            None => Vec::new(),
            Some(list) => hostlist::parse(list).map_err(|why| format!("{list}: {why}"))?,
        };
        let timeout = Duration::from_secs(number("timeout", 60, RESTART_WAIT_S_MAX)? as u64);
        Ok(Self { names, batch: number("batch", 1, UPGRADE_REQUESTS_MAX)?, timeout, force: arguments.has("force") })
    }

    pub(super) async fn run(&self, reach: &Reach) -> u8 {
        let survey = match Survey::take(reach, &self.names).await {
            Ok(survey) => survey,
            Err(why) => return told(&why),
        };
        let wanted: Vec<&NodeProgram> = survey.nodes.iter().filter(|node| self.force || node.is_outdated()).collect();
        let obstacles = obstacles(&survey, &wanted);
        if !obstacles.is_empty() {
            obstacles.iter().for_each(|why| REPORTER.error(why));
            return told("no node was restarted. Fix these problems, or name only the other nodes");
        }
        if !survey.absent.is_empty() {
            print(&format!(
                "left out, because they do not respond: {}\n",
                hostlist::fold_sorted(&survey.absent_names())
            ));
        }
        let mut done = 0;
        for batch in wanted.chunks(self.batch) {
            let failures = self.restart(reach, batch).await;
            done += batch.len();
            if !failures.is_empty() {
                failures.iter().for_each(|why| REPORTER.error(why));
                let rest = if done < wanted.len() {
                    format!(" Not restarted: {}.", names(&wanted[done..]))
                } else {
                    String::new()
                };
                return told(&format!(
                    "stopped.{rest} See \"journalctl -u muster-noded\" on the failed node, and run this again"
                ));
            }
            print(&format!("restarted {} ({done} of {})\n", names(batch), wanted.len()));
        }
        print("all nodes that were asked run the installed program\n")
    }

    /// Restarts the nodes and waits for them. Returns what went wrong.
    async fn restart(&self, reach: &Reach, batch: &[&NodeProgram]) -> Vec<String> {
        let ask = |node: &&NodeProgram| {
            let (name, address) = (node.row.name.clone(), node.row.address.clone());
            async move { reach.nodes().upgrade_daemon(&name, &address, true).await }
        };
        let (mut failures, mut waiting) = (Vec::new(), Vec::new());
        for (node, answer) in batch.iter().zip(join_all(batch.iter().map(ask)).await) {
            match answer {
                Ok(program) if !program.refusal.is_empty() => {
                    failures.push(format!("{}: {}", node.row.name, program.refusal))
                }
                // The restart may have cut the answer off.
                Ok(_) | Err(_) => waiting.push(*node),
            }
        }
        let deadline = Instant::now() + self.timeout;
        while !waiting.is_empty() && Instant::now() < deadline {
            tokio::time::sleep(POLL).await;
            // A change of leader may fail a listing. The next one counts.
            for row in survey::rows(reach).await.unwrap_or_default() {
                let is_back = |node: &&NodeProgram| node.row.name == row.name && node.row.start_ms != row.start_ms;
                let Some(at) = waiting.iter().position(is_back) else { continue };
                let after = NodeProgram { program: survey::program(reach, &row).await, row };
                failures.extend(failure(waiting.swap_remove(at), &after));
            }
        }
        let seconds = self.timeout.as_secs();
        failures
            .extend(waiting.iter().map(|node| format!("{} did not register again within {seconds} s", node.row.name)));
        failures
    }
}

/// Why the rollout must not begin.
fn obstacles(survey: &Survey, wanted: &[&NodeProgram]) -> Vec<String> {
    let oldest = survey.oldest_controller();
    let ahead: Vec<_> = wanted.iter().copied().filter(|node| ordered(node.installed()) > ordered(oldest)).collect();
    let order = ahead.first().map(|node| {
        let (nodes, version) = (names(&ahead), node.installed());
        format!("{version} is installed on {nodes}, but a controller runs {oldest}: upgrade the controllers first")
    });
    survey.nodes.iter().filter_map(NodeProgram::obstacle).chain(order).collect()
}

/// How a node that has registered again is worse off than before.
fn failure(before: &NodeProgram, after: &NodeProgram) -> Option<String> {
    let name = &after.row.name;
    let is_in_service = |row: &NodeRow| row.base() == NodeBase::Up && !row.drain;
    let problem = |node: &NodeProgram| node.program.as_ref().map(|it| it.problem.clone()).unwrap_or_default();
    after.obstacle().or_else(|| match () {
        () if after.is_outdated() => Some(format!("{name} still runs another program than the installed one")),
        () if is_in_service(&before.row) && !is_in_service(&after.row) => {
            Some(format!("{name} is out of service after its restart: {}", after.row.reason))
        }
        () if problem(before).is_empty() && !problem(after).is_empty() => {
            Some(format!("{name} cannot run jobs after its restart: {}", problem(after)))
        }
        () => None,
    })
}

fn names(nodes: &[&NodeProgram]) -> String {
    hostlist::fold_sorted(&nodes.iter().map(|node| node.row.name.as_str()).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::DaemonProgram;

    use super::*;

    #[test]
    fn arguments_are_bounded() {
        let rollout = |words: &[&str]| Rollout::read(&Arguments::read(&[&["upgrade", "nodes"], words].concat())?);
        let read = rollout(&["n[1-2]", "--batch=20", "--timeout", "5", "--force"]).unwrap();
        let names = vec!["n1".to_owned(), "n2".to_owned()];
        assert_eq!(read, Rollout { names, batch: 20, timeout: Duration::from_secs(5), force: true });
        for words in [&["--batch", "0"][..], &["--batch"], &["--batch=999"], &["--fast"], &["n1", "n2"], &["n["], &[""]]
        {
            assert!(rollout(words).is_err(), "{words:?}");
        }
    }

    #[test]
    fn a_node_must_come_back_as_well_as_it_was() {
        let node = |drain, problem: &str| NodeProgram {
            row: NodeRow {
                name: "n1".into(),
                base: NodeBase::Up.into(),
                drain,
                reason: "why".into(),
                ..NodeRow::default()
            },
            program: Ok(DaemonProgram { problem: problem.into(), ..DaemonProgram::default() }),
        };
        assert_eq!(failure(&node(true, "full"), &node(true, "full")), None);
        assert_eq!(failure(&node(false, ""), &node(true, "")).unwrap(), "n1 is out of service after its restart: why");
        assert_eq!(
            failure(&node(false, ""), &node(false, "full")).unwrap(),
            "n1 cannot run jobs after its restart: full"
        );
    }
}
