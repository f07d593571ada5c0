//! The metrics behind the findings of `muster status`. They come from the same answers as the command's sentences.

use std::collections::BTreeMap;
use std::fmt::Error;

use muster_fields::own::{Status, automation, end_of_lease, node_findings};
use muster_proto::durable::{AutomaticRule, ReplicaRow};
use muster_proto::wire::{LeaseTerms, ReplicaList};
use prometheus_client::metrics::MetricType;

use super::writer::Page;
use crate::context::{ControllerContext, ReplicaContext};
use crate::views;

/// What this controller would answer to `muster status`.
#[derive(Debug)]
pub(super) struct Findings {
    name: String,
    list: ReplicaList,
    margin: Option<usize>,
    /// For each controller that was repaired, the seconds since its last repair began.
    repairs: BTreeMap<String, u64>,
    leases: Option<LeaseTerms>,
    peers: Vec<(String, bool)>,
    relayed_requests: BTreeMap<String, u64>,
}

impl Findings {
    pub(super) fn take(controller: &ControllerContext, member: &ReplicaContext) -> Self {
        let list = views::replicas(controller, member);
        Self {
            name: controller.name().to_owned(),
            margin: if member.leads() { Status::new(controller.cluster(), Some(&list), &[]).margin() } else { None },
            list,
            repairs: repairs(member),
            leases: views::lease_terms(member),
            peers: views::peer_answers(member),
            relayed_requests: controller.counters.relayed(),
        }
    }

    pub(super) fn write(&self, page: &mut Page) -> Result<(), Error> {
        let help = "How many more voters may fail before nothing can be changed; at the leader.";
        page.gauge_if_known("muster_raft_margin", help, self.margin.map(|margin| margin as f64))?;
        let repairs: Vec<_> =
            self.repairs.iter().map(|(name, age_s)| ("replica", name.clone(), *age_s as f64)).collect();
        let help = "Time since a controller has last set a damaged store aside. Label: replica.";
        page.labelled("muster_repair_age_seconds", help, MetricType::Gauge, &repairs)?;
        self.of_links(page)?;
        self.of_outage(page)?;
        self.of_automation(page)
    }

    fn of_links(&self, page: &mut Page) -> Result<(), Error> {
        let own = ("controller", self.name.as_str());
        let mut peers = Vec::new();
        for (peer, has_answered) in &self.peers {
            peers.push(([own, ("peer", peer.as_str())], f64::from(u8::from(!has_answered))));
        }
        let help = "1: another controller does not answer this one at its Raft port. Labels: controller, peer.";
        page.gauges("muster_peer_silent", help, &peers)?;

        let relayed: Vec<_> =
            self.relayed_requests.iter().map(|(name, count)| ("relay", name.clone(), *count as f64)).collect();
        let help = "Requests of clients that another controller has relayed to this one. Label: relay.";
        page.labelled("muster_relayed_requests", help, MetricType::Counter, &relayed)?;

        let mut groups = Vec::new();
        for finding in &self.list.node_findings {
            let kind = ("kind", node_findings::word(finding.kind()));
            // A released label stays.
            let labels = [kind, own, ("peer", finding.peer.as_str()), ("successor", "")];
            groups.push((labels, f64::from(finding.count)));
        }
        let help = "Nodes with a finding, at the leader; only while there is one. Labels: controller, peer, successor (always empty), and kind: \
                    relayed, redirected, all_silent, timeout_stopped, port_unreached, fence_failed, fence_device_fails or frozen.";
        page.gauges("muster_node_findings", help, &groups)
    }

    fn of_outage(&self, page: &mut Page) -> Result<(), Error> {
        let leaderless_s = self.leases.and_then(|terms| terms.leaderless_s).map(|seconds| seconds as f64);
        let help = "Time since a leader with a quorum answered this controller.";
        page.gauge_if_known("muster_leaderless_seconds", help, leaderless_s)?;
        let lease = Vec::from_iter(self.leases.map(|terms| ([("end", end_of_lease(terms))], f64::from(terms.lease_s))));
        let help = "The lease of the nodes, and what they do to their jobs at its end: none, kill, kill_without_witnesses or \
                    freeze_without_witnesses.";
        page.gauges("muster_lease_seconds", help, &lease)
    }

    fn of_automation(&self, page: &mut Page) -> Result<(), Error> {
        let is_paused = self.list.automation.as_ref().is_some_and(|row| row.is_paused);
        page.gauge("muster_automation_paused", "1: automatic actions are paused.", f64::from(u8::from(is_paused)))?;
        let (mut taken, mut waiting) = (Vec::new(), Vec::new());
        for rule in AutomaticRule::ALL {
            let decisions = || automation::current(&self.list).filter(|decision| decision.suspicion.rule() == rule);
            let label = [("rule", rule.word())];
            taken.push((label, decisions().filter(|decision| decision.acts()).count() as f64));
            waiting.push((label, decisions().filter(|decision| automation::waits(decision)).count() as f64));
        }
        page.gauges("muster_automation_taken", "Recent actions of an automatic rule, up to 8.", &taken)?;
        page.gauges(
            "muster_automation_waiting",
            "Recent actions that an automatic rule has held back by itself.",
            &waiting,
        )
    }
}

fn repairs(member: &ReplicaContext) -> BTreeMap<String, u64> {
    let now_ms = member.now_ms();
    let age = |row: &ReplicaRow| Some((row.name.clone(), now_ms.saturating_sub(row.repair?.began_ms) / 1_000));
    member.local.read(|cluster| cluster.replicas.iter().filter_map(age).collect())
}
