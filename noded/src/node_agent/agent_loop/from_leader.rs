//! Turns the events of a session and the messages of the leader into inputs of the agent.

use muster_channel::log;
use muster_dialect::conf::logging::level_number;
use muster_model::agent::{Action, Input};
use muster_proto::wire::{FromNode, Inventory, Order, Registered, ToNode, from_node, to_node};
use tokio::sync::mpsc;
use tracing::{debug, info, warn};

use super::AgentLoop;
use crate::session::SessionEvent;

impl AgentLoop {
    pub(super) fn on_session(&mut self, event: SessionEvent) {
        match event {
            SessionEvent::Opened { registered, leader } => self.on_opened(registered, leader),
            SessionEvent::Closed => self.leader = None,
            SessionEvent::BootOver => {
                warn!(
                    "the cluster counts this node as switched off, and may run its jobs elsewhere: ending all of them"
                );
                self.on(Input::BootOver);
            }
            SessionEvent::Message(message) => self.on_message(*message),
        }
    }

    fn on_opened(&mut self, mut registered: Box<Registered>, leader: mpsc::Sender<FromNode>) {
        info!("registered as node {} with epoch {}", registered.node, registered.epoch);
        if let Some(set) = registered.witnesses.as_ref().filter(|set| !set.witnesses.is_empty()) {
            let names: Vec<&str> = set.witnesses.iter().map(|witness| witness.name.as_str()).collect();
            info!("this node has {} witnesses: {}", names.len(), names.join(","));
        }
        self.leader = Some(leader);
        self.drained.send_replace(false);
        self.heartbeat_ms = registered.heartbeat_ms;
        let wants_attempts = registered.wants_attempts;
        // A node that has said that it takes any lease must take the one on record.
        if registered.lease_ms == self.agent().lease_to_say_ms() {
            registered.lease_wanted_ms = self.lease_to_take_ms(registered.lease_wanted_ms);
        }
        self.on(Input::Registered(registered));
        let mut opening = Vec::new();
        if wants_attempts {
            let parts = self.agent().attempts_to_adopt((self.settings.boot_clock_ms)());
            opening.extend(parts.into_iter().map(from_node::Body::Adopt));
        }
        let attempts = self.agent().inventory();
        opening.push(from_node::Body::Inventory(Inventory { attempts }));
        self.effects.open_session(opening);
        self.repeat_reports();
        self.is_session_new = true;
    }

    /// Another lease has to be stored before the next heartbeat. So the node keeps its lease while its spool hangs. That is
    /// safe, because the leader waits for the longer of the lease on record and the one that it wants.
    fn lease_to_take_ms(&self, wanted_ms: u64) -> u64 {
        let wanted_ms = if self.agent().accepts_leases() { wanted_ms } else { 0 };
        let present_ms = self.agent().lease_wanted_ms();
        if wanted_ms != present_ms && self.steps.is_spool_hanging() { present_ms } else { wanted_ms }
    }

    fn on_message(&mut self, message: ToNode) {
        match message.body {
            Some(to_node::Body::Order(order)) => self.on_order(order),
            Some(to_node::Body::Ack(ack)) => {
                if !ack.stale.is_empty() {
                    info!("report {} changed nothing: {}", ack.seq, ack.stale);
                }
                self.on(Input::Acked { seq: ack.seq });
            }
            Some(to_node::Body::HeartbeatAck(mut ack)) => {
                let logging = ack.logging.take().unwrap_or_default();
                log::change(level_number(&logging.level), &logging.flags);
                if let (Some(tester), Some(sample)) = (&self.key_tester, ack.key_sample.take()) {
                    tester.on_sample(sample);
                }
                self.steps.set_drained(*self.drained.borrow() || ack.is_failing);
                self.acked_seq = self.acked_seq.max(ack.seq);
                self.partly_silent = std::mem::take(&mut ack.partly_silent);
                self.net.expect_trust_version(ack.trust_version);
                ack.lease_wanted_ms = self.lease_to_take_ms(ack.lease_wanted_ms);
                // Another registration could not name the new witnesses yet.
                ack.witnesses_outdated &= !self.effects.changes_witnesses();
                self.on(Input::HeartbeatAcked(ack));
            }
            Some(to_node::Body::Registered(registered)) => self.on(Input::Registered(Box::new(registered))),
            Some(to_node::Body::Drained(drained)) => _ = self.drained.send_replace(drained),
            Some(to_node::Body::Redirect(_) | to_node::Body::Refused(_)) => {
                // Closes the session. The next one finds the leader.
                self.leader = None;
            }
            // The session handles these.
            Some(
                to_node::Body::NewConfig(_)
                | to_node::Body::AskHostConfig(_)
                | to_node::Body::Knock(_)
                | to_node::Body::Challenge(_)
                | to_node::Body::CredentialNeeded(_),
            )
            | None => {}
        }
    }

    fn on_order(&mut self, order: Box<Order>) {
        debug!(target: "flag::Agent", job = %self.agent().job_text(&order), order = %order.kind(), "Agent");
        if self.effects.is_full() {
            // The leader repeats the order.
            let why = format!("job={}: too much waits for the spool", self.agent().job_text(&order));
            return self.carry_out(vec![Action::Refuse { why }]);
        }
        self.on(Input::Order(order));
    }
}
