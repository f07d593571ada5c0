//! The session of one node, from its Hello to its end.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::{BoxStream, FuturesOrdered};
use muster_channel::Peer;
use muster_proto::durable::Logging;
use muster_proto::wire::to_node::Body as NodeMessage;
use muster_proto::wire::{
    ConfirmedAttempt, FromNode, Heartbeat, HeartbeatAck, Inventory, Order, Report, ReportAck, ToNode, from_node,
};
use tokio::sync::watch;
use tokio::time::Instant;
use tonic::{Status, Streaming};

use super::answer::{RegisteredNode, any_controller};
use super::hello::register;
use super::renewal::Renewals;
use super::{adoption, features, health, inventory, readings, report};
use crate::context::ControllerContext;
use crate::node_sessions::{Outbound, message};
use crate::services::add_one;

/// Reports of one node that wait for their commit. Further ones wait in the node's stream.
const REPORTS_AT_ONCE_MAX: usize = 128;
/// Nodes that learn of a new `Trust` in one interval of heartbeats. Each then needs three handshakes and a certificate.
const RENEWING_NODES_MAX: usize = 500;
/// Nodes are asked to register again only if none had to wait for so long.
const CALM: Duration = Duration::from_secs(2);

/// Serves a stream that a node opened.
pub(crate) fn open(
    controller: Arc<ControllerContext>,
    peer: Peer,
    up: Streaming<FromNode>,
) -> BoxStream<'static, Result<ToNode, Status>> {
    let (outbound, frames) = Outbound::open();
    muster_channel::spawn(run(controller, peer, up, outbound));
    frames
}

async fn run(controller: Arc<ControllerContext>, peer: Peer, mut up: Streaming<FromNode>, outbound: Outbound) {
    let mut name = String::new();
    let (registered_node, registered) = match register(&controller, &peer, &mut up, &outbound, &mut name).await {
        Ok(registered_node) => registered_node,
        Err(last_message) => {
            if let NodeMessage::Refused(refused) = &last_message {
                tracing::warn!(node = name, address = peer.address, why = refused.why, "a node was refused");
                health::record_refusal(&controller, &name, &refused.why).await;
            }
            let _ = outbound.send(message(last_message)).await;
            return;
        }
    };
    let (member, node, heartbeat_ms) = (registered_node.member.clone(), registered_node.node, registered.heartbeat_ms);
    let config_version = registered.config_version;
    if outbound.send(message(NodeMessage::Registered(registered))).await.is_err() {
        return;
    }
    member.heartbeats.frame_received(node);
    let (number, end) =
        member.sessions.open(node, registered_node.epoch, heartbeat_ms, config_version, outbound.clone());
    if let Some(relay) = peer.relay() {
        member.sessions.set_relay(node, number, relay);
    }
    tracing::info!(node = registered_node.name, epoch = registered_node.epoch, "a node opened its session");
    let (waiting, renewals) = (FuturesOrdered::new(), Renewals::default());
    let last_message = Session {
        controller,
        registered_node,
        outbound: outbound.clone(),
        waiting,
        renewals,
        drained: false,
        last_heartbeat: None,
        confirmed: Vec::new(),
    }
    .serve(up, end)
    .await;
    member.sessions.close(node, number);
    member.heartbeats.forget_reading(node);
    if let Some(last_message) = last_message {
        // Best effort: the node also notices the end of the stream.
        let _ = outbound.try_send(message(last_message));
    }
}

struct Session {
    controller: Arc<ControllerContext>,
    registered_node: RegisteredNode,
    outbound: Outbound,
    /// Acknowledgements that wait for their commit, in the order of the reports.
    waiting: FuturesOrdered<BoxFuture<'static, Option<ReportAck>>>,
    /// Renews the node's lease, if it has one.
    renewals: Renewals,
    /// What the node was last told. It starts each session as not drained.
    drained: bool,
    /// Number and arrival of the last heartbeat. The node had its answer only after that.
    last_heartbeat: Option<(u64, Instant)>,
    /// The frozen attempts of the last heartbeat that may run again.
    confirmed: Vec<ConfirmedAttempt>,
}

impl Session {
    /// Returns when the node disconnects, opens a newer session, or this controller no longer leads. The result is the last message to
    /// the node.
    async fn serve(mut self, mut up: Streaming<FromNode>, mut end: watch::Receiver<bool>) -> Option<NodeMessage> {
        let mut leadership = self.registered_node.member.local.leadership_changes();
        loop {
            let room = self.waiting.len() < REPORTS_AT_ONCE_MAX;
            tokio::select! {
                received = up.message(), if room => match received {
                    Ok(Some(received)) => self.on_message(received).await?,
                    Ok(None) | Err(_) => return None,
                },
                Some(acked) = self.waiting.next() => match acked {
                    Some(ack) => {
                        if !ack.stale.is_empty() {
                            add_one(&self.controller.counters.stale_reports);
                        }
                        self.outbound.send(message(NodeMessage::Ack(ack))).await.ok()?;
                    }
                    // The outcome is unknown: the node opens a new session and repeats the report.
                    None => return Some(any_controller()),
                },
                (seq, renews) = self.renewals.ended() => self.renew(seq, renews).await?,
                () = ended(&mut end) => return None,
                changed = leadership.changed() => {
                    changed.ok()?;
                    self.still_leading()?;
                }
            }
        }
    }

    fn still_leading(&self) -> Option<()> {
        self.registered_node.member.local.leads_in(self.registered_node.term).then_some(())
    }

    /// Returns `None` to end the session.
    async fn on_message(&mut self, message: FromNode) -> Option<()> {
        let RegisteredNode { member, node, epoch, .. } = &self.registered_node;
        if self.controller.health.state_check.problem().is_some() {
            return None;
        }
        // The attempts of the node's old epoch were proven dead, or it was deleted. It must register again.
        if member.local.read(|cluster| cluster.nodes.get(*node).is_none_or(|node| node.row.epoch != *epoch)) {
            return None;
        }
        member.heartbeats.frame_received(*node);
        // An unknown message may come from a newer version, and is ignored.
        let Some(body) = message.body else { return Some(()) };
        match body {
            from_node::Body::Report(report) => self.on_report(report).await,
            from_node::Body::Heartbeat(heartbeat) => self.on_heartbeat(heartbeat).await,
            from_node::Body::Inventory(inventory) => self.on_inventory(&inventory).await,
            from_node::Body::Features(report) => {
                features::record(&self.registered_node, report);
                Some(())
            }
            from_node::Body::Adopt(report) => adoption::record(&self.registered_node, report).await,
            from_node::Body::HostConfig(answer) => member.sessions.link(*node).map(|link| link.on_host_config(answer)),
            from_node::Body::Knocked(answer) => member.sessions.link(*node).map(|link| link.on_knocked(answer)),
            from_node::Body::Hello(_) | from_node::Body::Resume(_) | from_node::Body::ResumeProof(_) => None,
        }
    }

    async fn on_report(&mut self, report: Report) -> Option<()> {
        let seq = report.seq;
        match report::command(report, self.registered_node.node, &self.registered_node.name) {
            Ok(command) => {
                let pending = self.registered_node.member.proposer.enqueue(command).await.ok()?;
                let ack = async move { report::ack(seq, pending.outcome().await) };
                self.waiting.push_back(Box::pin(ack));
            }
            Err(stale) => self.waiting.push_back(Box::pin(async move { Some(ReportAck { seq, stale }) })),
        }
        Some(())
    }

    async fn on_heartbeat(&mut self, heartbeat: Heartbeat) -> Option<()> {
        let RegisteredNode { member, node, term, .. } = &self.registered_node;
        member.heartbeats.heartbeat_received(*node, &heartbeat);
        health::on_heartbeat(&self.controller, &self.registered_node, &heartbeat);
        health::record_gpus(&self.registered_node, heartbeat.gpus.unwrap_or_default()).await;
        heartbeat.reading.into_iter().for_each(|reading| readings::keep(&self.registered_node, reading));
        if self.has_outdated_defaults() && member.sessions.may_send_away(*node) {
            return None;
        }
        let drained = member.local.read(|cluster| cluster.nodes.get(*node).is_some_and(|node| node.row.drain));
        if std::mem::replace(&mut self.drained, drained) != drained {
            self.outbound.send(message(NodeMessage::Drained(drained))).await.ok()?;
        }
        let previous = self.last_heartbeat.replace((heartbeat.seq, Instant::now()));
        if let Some((_, arrived)) = previous.filter(|(seq, _)| *seq == heartbeat.acked_seq) {
            member.heartbeats.testimony_received(*node, arrived, heartbeat.unvouched_ms);
        }
        let has_leases = member.local.read(|cluster| {
            cluster.lease_wanted_ms() != 0 || cluster.nodes.get(*node).is_some_and(|node| node.row.lease_ms != 0)
        });
        self.confirmed = super::thaw::confirm(&self.registered_node, &heartbeat.frozen).await?;
        if (has_leases || !heartbeat.frozen.is_empty())
            && self.renewals.heartbeat_received(member, *term, heartbeat.seq)
        {
            // One answer is enough. If the quorum is slow, the next heartbeat shows the node that this leader lives.
            return Some(());
        }
        self.acknowledge(heartbeat.seq, false).await
    }

    /// Whether the end of an upgrade has changed the defaults. The node gets the new ones with its next session.
    fn has_outdated_defaults(&self) -> bool {
        let RegisteredNode { member, has_slurms_defaults, .. } = &self.registered_node;
        !has_slurms_defaults && member.local.read(|cluster| cluster.has_slurms_defaults())
    }

    fn partly_silent_jobs(&self) -> Vec<u64> {
        let RegisteredNode { member, node, .. } = &self.registered_node;
        let all = member.heartbeats.partly_silent();
        if all.is_empty() {
            return Vec::new();
        }
        member.local.read(|cluster| {
            let own = cluster.nodes.get(*node).into_iter().flat_map(|node| node.allocations.keys());
            own.copied().filter(|sluid| all.contains(sluid)).collect()
        })
    }

    /// What `scontrol setdebug` has changed for this node.
    fn logging(&self) -> Option<Logging> {
        let RegisteredNode { member, node, .. } = &self.registered_node;
        member.local.read(|cluster| cluster.nodes.get(*node)?.row.logging.clone())
    }

    /// The version of `Trust`, if the heartbeat `seq` is this node's turn to learn it. Otherwise 0.
    fn trust_version(&self, seq: u64) -> u64 {
        let RegisteredNode { member, node, .. } = &self.registered_node;
        let turns = member.node_count().div_ceil(RENEWING_NODES_MAX).max(1) as u64;
        if seq % turns != u64::from(*node) % turns {
            return 0;
        }
        member.local.read(|cluster| cluster.trust().version)
    }

    async fn renew(&mut self, seq: u64, renews: bool) -> Option<()> {
        let RegisteredNode { member, term, .. } = &self.registered_node;
        if let Some(next) = self.renewals.take_next() {
            self.renewals.heartbeat_received(member, *term, next);
        }
        self.acknowledge(seq, renews).await
    }

    async fn acknowledge(&mut self, seq: u64, renews: bool) -> Option<()> {
        let RegisteredNode { member, node, term, .. } = &self.registered_node;
        // A node gets other witnesses by registering again. That must not add to a crowd.
        let is_calm = member.greetings.calm_for() >= CALM;
        let (lease_wanted_ms, has_outdated_witnesses) = member.local.read(|cluster| {
            let of = |node| (cluster.lease_wanted_of_ms(node), is_calm && cluster.are_witnesses_outdated(node));
            cluster.nodes.get(*node).map_or((0, false), |node| of(node))
        });
        let witnesses_outdated = has_outdated_witnesses && member.sessions.may_send_away(*node);
        let fencing_token = Some(member.local.fencing_token(*term));
        let is_failing = member.local.read(|cluster| cluster.nodes.get(*node).is_some_and(|node| node.row.fail));
        let ack = HeartbeatAck {
            is_failing,
            seq,
            fencing_token,
            renews,
            lease_wanted_ms,
            witnesses_outdated,
            logging: self.logging(),
            trust_version: self.trust_version(seq),
            key_sample: member.key_tests.sample(),
            confirmed: self.confirmed.clone(),
            partly_silent: self.partly_silent_jobs(),
        };
        self.outbound.send(message(NodeMessage::HeartbeatAck(ack.into()))).await.ok()
    }

    async fn on_inventory(&mut self, inventory: &Inventory) -> Option<()> {
        let RegisteredNode { member, node, epoch, term, .. } = &self.registered_node;
        let orders = member.local.read(|cluster| inventory::reconcile(cluster, *node, inventory));
        for (sluid, attempt, body) in orders {
            let fencing_token = Some(member.local.fencing_token(*term));
            let order = Order { fencing_token, epoch: *epoch, node: *node, sluid, attempt, body: Some(body) };
            self.outbound.send(message(NodeMessage::Order(Box::new(order)))).await.ok()?;
        }
        Some(())
    }
}

/// A newer session of this node was opened, or this controller no longer leads.
async fn ended(end: &mut watch::Receiver<bool>) {
    // If the sender was dropped, the session has ended too.
    let _ = end.wait_for(|ended| *ended).await.is_ok();
}
