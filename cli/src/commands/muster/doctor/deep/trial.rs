//! One run of `--deep`: the order of its checks, and what they share.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::time::Duration;

use futures::{StreamExt, stream};
use muster_dialect::conf::Config;
use muster_fields::own::doctor::{Advice, Check, Findings, Level};
use muster_proto::wire::{ListPartitions, NodeInfo, PartitionInfo, reply, request};
use tokio::time::timeout;

use super::super::super::{REPORTER, UNEXPECTED_ANSWER};
use super::super::report::Facts;
use super::super::verdict::Verdict;
use super::{Options, across_nodes, failover, fences, job, node};
use crate::connect::{Reach, Refusal, Site};
use crate::request::Signals;
use crate::request::new_config::parse_version;

/// Nodes that are tested at the same time. Each has one `srun` on this host.
const NODES_AT_ONCE: usize = 32;
/// Long enough for an election.
const ANSWER_WITHIN: Duration = Duration::from_secs(30);

pub(super) struct Trial<'a> {
    pub(super) site: &'a Site,
    pub(super) reach: &'a Reach,
    pub(super) options: &'a Options,
    /// The configuration in force. The files of this host may differ.
    pub(super) config: Config,
    /// The partitions that start jobs.
    pub(super) partitions: Vec<PartitionInfo>,
    /// How long a prolog or a step may take.
    pub(super) wait: Duration,
    /// The name of all jobs of this run, and of no other job.
    pub(super) job_name: String,
    /// The description of each node on which a task has run.
    pub(super) hosts: RefCell<BTreeMap<String, String>>,
    verdicts: RefCell<Vec<(Check, String, Verdict)>>,
}

/// Adds the descriptions of the nodes to `facts`. An error means that the checks are incomplete.
pub(in super::super) async fn run(
    findings: &mut Findings,
    site: &Site,
    reach: &Reach,
    options: &Options,
    facts: &mut Facts,
    wait: Duration,
) -> Result<(), String> {
    let nodes = select(&facts.nodes, options)?;
    let version = ask(reach, request::Body::ShowConfig(Default::default())).await?;
    let list = ask(reach, request::Body::ListPartitions(ListPartitions::default())).await?;
    let (reply::Body::Config(version), reply::Body::Partitions(list)) = (version, list) else {
        return Err(UNEXPECTED_ANSWER.into());
    };
    let trial = Trial {
        site,
        reach,
        options,
        config: parse_version(&version).readable().cloned().ok_or("this version cannot read the configuration")?,
        partitions: list.partitions.into_iter().filter(|it| it.state == "UP").collect(),
        wait,
        job_name: format!("muster-doctor-{:08x}", rand::random::<u32>()),
        hosts: RefCell::default(),
        verdicts: RefCell::default(),
    };
    let mut signals = Signals::install(&[]).map_err(|why| why.to_string())?;
    let result = tokio::select! {
        () = trial.check_all(&nodes) => Ok(()),
        _ = signals.deadly() => Err("the command was interrupted".to_owned()),
    };
    job::cancel_all(&trial).await;
    for (check, host, verdict) in trial.verdicts.take() {
        verdict.add_to(findings, check, &host);
    }
    facts.hosts = trial.hosts.take();
    if facts.hosts.is_empty() {
        let what = "no test has run, so nothing is proven about nodes";
        findings.add(Check::Jobs, Level::Warning, "cluster", what, Advice::NONE);
    }
    result
}

impl Trial<'_> {
    pub(super) fn note(&self, check: Check, host: &str, verdict: &Verdict) {
        self.verdicts.borrow_mut().push((check, host.to_owned(), verdict.clone()));
    }

    async fn check_all(&self, nodes: &[&NodeInfo]) {
        if std::io::stderr().is_terminal() {
            REPORTER.info(&format!("running test jobs on {} nodes; Ctrl-C cancels them", nodes.len()));
        }
        stream::iter(nodes).for_each_concurrent(NODES_AT_ONCE, |it| node::check(self, it)).await;
        let tested: Vec<_> = nodes.iter().copied().filter(|it| self.hosts.borrow().contains_key(name_of(it))).collect();
        across_nodes::check(self, &tested).await;
        fences::check(self, nodes).await;
        if self.options.tries_failover
            && let Err(verdict) = failover::check(self, tested.first().or(nodes.first()).copied()).await
        {
            self.note(Check::Failover, "cluster", &verdict);
        }
    }
}

pub(super) fn name_of(node: &NodeInfo) -> &str {
    node.row.as_ref().map_or("", |row| &row.name)
}

pub(super) async fn ask(reach: &Reach, body: request::Body) -> Result<reply::Body, String> {
    let answer = timeout(ANSWER_WITHIN, reach.client.call(body)).await.map_err(|_| "no leader answers")?;
    answer.map_err(|error| text_of(&error))
}

pub(super) fn text_of(error: &muster_channel::CallError) -> String {
    let refusal = Refusal::of(error, "whether it was done");
    [refusal.before, vec![refusal.text]].concat().join("; ")
}

fn select<'a>(all: &'a [NodeInfo], options: &Options) -> Result<Vec<&'a NodeInfo>, String> {
    let Some(named) = &options.nodes else { return Ok(all.iter().collect()) };
    let known: BTreeSet<&str> = all.iter().map(name_of).collect();
    if let Some(unknown) = named.iter().find(|name| !known.contains(name.as_str())) {
        return Err(format!("no node with a daemon is named {unknown}"));
    }
    Ok(all.iter().filter(|node| named.contains(name_of(node))).collect())
}
