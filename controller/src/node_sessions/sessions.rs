//! The sessions of this leader: one for each node. A newer one replaces an older one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_model::config::InForce;
use muster_proto::wire::knocked::Answer;
use muster_proto::wire::{AskHostConfig, HostConfig, Knock, Knocked, NewConfig, Order, to_node};
use prost::Message;
use tokio::sync::{Notify, oneshot, watch};
use tokio::time::Instant;

use super::outbound::{Outbound, message};
use super::turnover::Turnover;

/// Bytes of what a node says about its files. A longer answer counts as none.
const HOST_CONFIG_BYTES_MAX: usize = 16 * 1024;

/// Where each answer goes, by the node that tries a host, and the node of that host. All sessions share it, because the loss of
/// one node makes others register again with new witnesses, and their answers then come in new sessions.
type Knocks = Arc<Mutex<BTreeMap<(u32, u32), oneshot::Sender<Answer>>>>;

/// The session of one registered node.
#[derive(Clone, Debug)]
pub(crate) struct NodeLink {
    /// A later session has a higher number.
    pub(crate) number: u64,
    pub(crate) opened_at: Instant,
    pub(crate) epoch: u64,
    /// The interval of heartbeats that the node was told.
    heartbeat_ms: u32,
    /// The newest version of the configuration that the node has, or that is on its way to it.
    config_version: Arc<Mutex<u64>>,
    /// The node's last answer about its own files.
    host_config: Arc<watch::Sender<HostConfig>>,
    node: u32,
    /// The controller that passes the session on. `None`: it is direct.
    relay: Option<String>,
    knocks: Knocks,
    outbound: Outbound,
    ended: Arc<watch::Sender<bool>>,
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct NodeSessions {
    knocks: Knocks,
    sessions: Mutex<OpenSessions>,
    /// A node has opened a session, and may need orders.
    pub(crate) arrived: Notify,
    /// A node for which a start waits has opened a session.
    pub(crate) awaited_arrived: Notify,
}

#[derive(Debug, Default)]
struct OpenSessions {
    /// By node index.
    links: BTreeMap<u32, NodeLink>,
    /// Nodes that opened a session since the last call of [`NodeSessions::take_newcomers`]. Ten thousand may come at once.
    newcomers: BTreeSet<u32>,
    /// Nodes for whose session the start of a job waits.
    awaited: BTreeSet<u32>,
    turnover: Turnover,
    last_number: u64,
}

impl NodeLink {
    /// Sends an order if there is room for it. Otherwise it is derived again later.
    pub(crate) fn order(&self, order: Order) -> bool {
        self.outbound.try_send(message(to_node::Body::Order(Box::new(order))))
    }

    /// Whether the node has this version of the configuration, or will have it before any later message.
    pub(crate) fn has_config(&self, version: u64) -> bool {
        *self.config_version.lock().expect("no holder of this lock panics") >= version
    }

    /// Sends the configuration, unless the node has it. Returns false if there is no room for it.
    pub(crate) fn hand_over(&self, config: &InForce) -> bool {
        // Locked while the message is queued, so that versions arrive in order.
        let mut known = self.config_version.lock().expect("no holder of this lock panics");
        let new = || NewConfig { version: config.version, files: Some(config.public_files().clone()) };
        if *known < config.version && self.outbound.try_send(message(to_node::Body::NewConfig(new()))) {
            *known = config.version;
        }
        *known >= config.version
    }

    /// Asks the node about its own files. The receiver changes with the answer. `None`: there is no room for the question.
    pub(crate) fn ask_host_config(&self, reads_again: bool) -> Option<watch::Receiver<HostConfig>> {
        let answers = self.host_config.subscribe();
        self.outbound.try_send(message(to_node::Body::AskHostConfig(AskHostConfig { reads_again }))).then_some(answers)
    }

    /// Asks this node whether the host of another one answers `within` this time.
    pub(crate) async fn knock(&self, node: u32, address: &str, within: Duration) -> Answer {
        let (sender, answer) = oneshot::channel();
        self.knocks.lock().expect("no holder of this lock panics").insert((self.node, node), sender);
        let knock =
            Knock { node, address: address.to_owned(), within_ms: within.as_millis() as u32, knows_refused: true };
        self.outbound.try_send(message(to_node::Body::Knock(knock)));
        let answer = tokio::time::timeout(within * 2, answer).await;
        self.knocks.lock().expect("no holder of this lock panics").remove(&(self.node, node));
        answer.ok().and_then(Result::ok).unwrap_or(Answer::Unknown)
    }

    /// The node has answered [`NodeLink::knock`].
    pub(crate) fn on_knocked(&self, knocked: Knocked) {
        if let Some(sender) =
            self.knocks.lock().expect("no holder of this lock panics").remove(&(self.node, knocked.node))
        {
            // Fails if the answer is too late.
            let _ = sender.send(knocked.answer());
        }
    }

    /// The node has answered [`NodeLink::ask_host_config`].
    pub(crate) fn on_host_config(&self, answer: HostConfig) {
        if answer.encoded_len() <= HOST_CONFIG_BYTES_MAX {
            self.host_config.send_replace(answer);
        }
    }
}

impl NodeSessions {
    /// Opens a session of `node`, and ends an older one. The receiver becomes true when this session must end.
    pub(crate) fn open(
        &self,
        node: u32,
        epoch: u64,
        heartbeat_ms: u32,
        config_version: u64,
        outbound: Outbound,
    ) -> (u64, watch::Receiver<bool>) {
        let ended = Arc::new(watch::Sender::new(false));
        let end = ended.subscribe();
        let mut open = self.sessions.lock().expect("no holder of this lock panics");
        open.last_number += 1;
        let number = open.last_number;
        open.newcomers.insert(node);
        open.turnover.note(node);
        let (config_version, host_config) = (Arc::new(Mutex::new(config_version)), Arc::default());
        let link = NodeLink {
            number,
            opened_at: Instant::now(),
            epoch,
            heartbeat_ms,
            config_version,
            host_config,
            node,
            relay: None,
            knocks: self.knocks.clone(),
            outbound,
            ended,
        };
        if let Some(older) = open.links.insert(node, link) {
            older.ended.send_replace(true);
        }
        if open.awaited.contains(&node) {
            self.awaited_arrived.notify_one();
        }
        drop(open);
        self.arrived.notify_one();
        (number, end)
    }

    /// Returns whether `node` may be asked to register again now. It is then expected to do so.
    pub(crate) fn may_send_away(&self, node: u32) -> bool {
        self.sessions.lock().expect("no holder of this lock panics").turnover.admit(node)
    }

    /// Session `number` of `node` comes through the controller `relay`.
    pub(crate) fn set_relay(&self, node: u32, number: u64, relay: &str) {
        let mut open = self.sessions.lock().expect("no holder of this lock panics");
        if let Some(link) = open.links.get_mut(&node).filter(|link| link.number == number) {
            link.relay = Some(relay.to_owned());
        }
    }

    /// The relay of each node whose session has one.
    pub(crate) fn relays(&self) -> BTreeMap<u32, String> {
        let open = self.sessions.lock().expect("no holder of this lock panics");
        open.links.iter().filter_map(|(node, link)| Some((*node, link.relay.clone()?))).collect()
    }

    /// Nodes whose session was opened since the last call.
    pub(crate) fn take_newcomers(&self) -> BTreeSet<u32> {
        std::mem::take(&mut self.sessions.lock().expect("no holder of this lock panics").newcomers)
    }

    /// Session `number` of `node` has ended.
    pub(crate) fn close(&self, node: u32, number: u64) {
        let mut open = self.sessions.lock().expect("no holder of this lock panics");
        if open.links.get(&node).is_some_and(|link| link.number == number) {
            open.links.remove(&node);
        }
    }

    /// Ends all sessions: this controller no longer leads.
    pub(crate) fn end_all(&self) {
        let links = std::mem::take(&mut self.sessions.lock().expect("no holder of this lock panics").links);
        for link in links.into_values() {
            link.ended.send_replace(true);
        }
    }

    /// Ends the sessions with a longer interval of heartbeats. Their nodes learn the new one when they register again.
    pub(crate) fn end_slower_than(&self, heartbeat_ms: u32) {
        let mut open = self.sessions.lock().expect("no holder of this lock panics");
        for (_, link) in open.links.extract_if(.., |_, link| link.heartbeat_ms > heartbeat_ms) {
            link.ended.send_replace(true);
        }
    }

    /// Ends the session of `node`, if there is one. The node then opens another.
    pub(crate) fn end(&self, node: u32) {
        let link = self.sessions.lock().expect("no holder of this lock panics").links.remove(&node);
        if let Some(link) = link {
            link.ended.send_replace(true);
        }
    }

    pub(crate) fn link(&self, node: u32) -> Option<NodeLink> {
        self.sessions.lock().expect("no holder of this lock panics").links.get(&node).cloned()
    }

    /// The epoch with which `node` has opened its session.
    pub(crate) fn epoch(&self, node: u32) -> Option<u64> {
        self.sessions.lock().expect("no holder of this lock panics").links.get(&node).map(|link| link.epoch)
    }

    /// Starts of jobs wait for these nodes from now on. One of them may have come since the caller has looked.
    pub(crate) fn set_awaited(&self, nodes: BTreeSet<u32>) {
        let mut open = self.sessions.lock().expect("no holder of this lock panics");
        if nodes.difference(&open.awaited).any(|node| open.links.contains_key(node)) {
            self.awaited_arrived.notify_one();
        }
        open.awaited = nodes;
    }

    /// Nodes for whose session the start of a job waits.
    pub(crate) fn awaited(&self) -> BTreeSet<u32> {
        self.sessions.lock().expect("no holder of this lock panics").awaited.clone()
    }

    /// Nodes with a session, ascending.
    pub(crate) fn nodes(&self) -> Vec<u32> {
        self.sessions.lock().expect("no holder of this lock panics").links.keys().copied().collect()
    }

    /// Messages that wait to be sent to nodes.
    pub(crate) fn frames_waiting(&self) -> usize {
        let open = self.sessions.lock().expect("no holder of this lock panics");
        open.links.values().map(|link| link.outbound.waiting()).sum()
    }

    pub(crate) fn count(&self) -> usize {
        self.sessions.lock().expect("no holder of this lock panics").links.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_shorter_interval_ends_only_the_sessions_that_do_not_have_it() {
        let sessions = NodeSessions::default();
        let (outbound, _frames) = Outbound::open();
        let (_, old) = sessions.open(1, 1, 5_000, 1, outbound.clone());
        let (_, new) = sessions.open(2, 1, 500, 1, outbound);
        sessions.end_slower_than(500);
        assert_eq!((*old.borrow(), *new.borrow(), sessions.nodes()), (true, false, vec![2]));
    }

    #[tokio::test]
    async fn a_newer_session_ends_the_older_one_and_is_not_closed_with_it() {
        let sessions = NodeSessions::default();
        let (outbound, _frames) = Outbound::open();
        let (first, first_end) = sessions.open(3, 1, 500, 1, outbound.clone());
        let (second, second_end) = sessions.open(3, 1, 500, 1, outbound);
        assert!(*first_end.borrow() && !*second_end.borrow());
        sessions.close(3, first);
        assert_eq!(sessions.link(3).unwrap().number, second);
        sessions.close(3, second);
        assert_eq!(sessions.count(), 0);
    }
}
