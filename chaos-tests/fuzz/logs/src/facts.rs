//! The values of `$name` in the grammar. They come from the state, so that most commands name things that exist.

use std::fmt::Display;

use muster_model::cluster::dispatch::{self, NodeOrder};
use muster_model::cluster::{Cluster, Job, Node, Table, history_version};
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::{BlobRef, CommitPlan, StoredRow};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom;

use crate::replica::Replica;
use crate::schema;

/// The users of the grammar.
const USERS: [(u32, &str); 3] = [(1001, "alice"), (1002, "bob"), (1003, "carol")];

/// The facts of one event. They fit together: the node is one of the job's, and so is the step.
pub(crate) struct Facts<'a> {
    replica: &'a Replica,
    now_ms: u64,
    level: u32,
    job: Option<&'a Job>,
    node: Option<&'a Node>,
    step: Option<u32>,
    signal_id: u64,
    user: (u32, &'a str),
}

impl<'a> Facts<'a> {
    /// Chooses any job, with one of its nodes and steps.
    pub(crate) fn of_any_job(replica: &'a Replica, now_ms: u64, level: u32, random: &mut StdRng) -> Self {
        let cluster = &replica.cluster;
        let job = match random.random_range(0..4) {
            0 => None,
            1 => cluster.jobs.startable().choose(random),
            _ => cluster.jobs.active().choose(random),
        };
        let job = job.or_else(|| cluster.jobs.iter().choose(random)).map(AsRef::as_ref);
        let node = match job.and_then(Job::live_attempt).and_then(|attempt| attempt.nodes.iter().choose(random)) {
            Some(part) => cluster.nodes.get(part.node),
            None => cluster.nodes.iter().choose(random),
        };
        let step = job.and_then(|job| job.live_steps().choose(random)).map(|step| step.id());
        let user = USERS[random.random_range(0..USERS.len())];
        Self { replica, now_ms, level, job, node: node.map(AsRef::as_ref), step, signal_id: 1, user }
    }

    /// Takes the job, node and step of an order that the leader would send now. Returns the rule for its answer.
    pub(crate) fn take_order(&mut self, random: &mut StdRng) -> Option<&'static str> {
        let cluster = &self.replica.cluster;
        let mut orders = Vec::new();
        for node in cluster.nodes.iter() {
            for order in dispatch::wanted(cluster, node.index()) {
                let (rule, sluid, step, signal_id) = match order {
                    NodeOrder::Reboot { .. } => ("on_reboot", 0, 0, 0),
                    NodeOrder::RunHelpers { .. } => ("on_helpers", 0, 0, 0),
                    NodeOrder::PrepareAttempt { sluid, .. } => ("on_prepare", sluid, 0, 0),
                    NodeOrder::LaunchStep { sluid, step, .. } => ("on_launch", sluid, step, 0),
                    NodeOrder::Signal { sluid, step, signal_id, .. } => ("on_signal", sluid, step, signal_id),
                    NodeOrder::EndStep { sluid, step, .. } => ("step_ends", sluid, step, 0),
                    NodeOrder::EndAttempt { sluid, .. } => ("on_end", sluid, 0, 0),
                    NodeOrder::LimitStep { .. } | NodeOrder::UpdateAttempt { .. } => continue,
                };
                orders.push((rule, node, sluid, step, signal_id));
            }
        }
        let (rule, node, sluid, step, signal_id) = orders.into_iter().choose(random)?;
        self.job = cluster.jobs.get(sluid).map(AsRef::as_ref);
        self.node = Some(node);
        self.step = Some(step);
        self.signal_id = signal_id;
        Some(rule)
    }

    /// Returns `None` if the state has no such thing now.
    pub(crate) fn get(&self, name: &str, random: &mut StdRng) -> Option<String> {
        let cluster = &self.replica.cluster;
        let now_ms = self.now_ms;
        match name {
            "level" => text(self.level),
            "index" => text(format_args!("{:016}", self.replica.applied_index)),
            "unique" => text(format_args!("{:016x}", self.replica.applied_index << 16 | random.random_range(0..4_096))),
            "now_ms" => text(now_ms),
            "in_a_minute_ms" => text(now_ms + 60_000),
            "later_ms" => text(now_ms + (10_000 << random.random_range(0..12))),
            "earlier_ms" => text(now_ms - (10_000 << random.random_range(0..12))),
            "uid" => text(self.user.0),
            "user" => text(self.user.1),
            "blob" => text(blob_reference()),
            "any_key" => text(muster_dialect::conf::global_keys().iter().choose(random)?.name),

            "sluid" => text(self.job?.sluid()),
            "new_sluid" => text(cluster.meta().adoption.as_ref()?.first_sluid + random.random_range(0..3)),
            "next_sluid" => text(self.job?.sluid() + 1),
            "job" => text(self.job?.row.job_id),
            "any_job" => text(cluster.jobs.iter().choose(random)?.row.job_id),
            "owner_uid" => text(self.job?.spec().identity.uid),
            "owner" => text(&self.job?.spec().identity.user_name),
            "attempt" => text(self.job?.newest_attempt()?.number),
            "step" => text(self.step?),
            "signal" => text(self.signal_id),

            "node" => text(self.node?.index()),
            "node_name" => text(self.node?.name()),
            "epoch" => text(self.node?.row.epoch),
            "boot" => text(&self.node?.row.boot_id),
            "hardware" => text(schema::text("Hardware", self.node?.row.hardware.as_ref()?)),
            "witnesses" => text(schema::text("WitnessSet", self.node?.row.witness_sets.last()?)),
            "helper_call" => text(self.node?.row.feature_state.as_ref()?.call),
            "lease_ms" => text(cluster.lease_wanted_ms()),

            "next_generation" => text(cluster.meta().generation + 1),
            "imported_runs" => text(cluster.meta().imported_runs),
            "history_version" => text(history_version(cluster.meta())),
            "past_row" => self.past_row(random),
            _ => duty(cluster, name, now_ms, random),
        }
    }

    fn past_row(&self, random: &mut StdRng) -> Option<String> {
        let is_past = |table: Table| table.is_history() || [Table::Records, Table::Audit].contains(&table);
        let rows = self.replica.store.0.iter().filter(|((table, _), _)| is_past(*table));
        let ((table, key), value) = rows.choose(random)?;
        let row = StoredRow { table: *table as u32, key: key.clone().into(), value: value.clone().into() };
        text(schema::text("StoredRow", &row))
    }
}

/// Returns what one of the leader's loops would name in its next command.
fn duty(cluster: &Cluster, name: &str, now_ms: u64, random: &mut StdRng) -> Option<String> {
    let node_fields = |node: &Node| format!("node:{} epoch:{}", node.index(), node.row.epoch);
    match name {
        "plan" => plan(cluster),
        "expired" => list(cluster.due(now_ms, 20)),
        "purgeable" => list(cluster.purgeable(now_ms, 20)),
        "turns" => list(cluster.turns_due(now_ms)),
        "with_alternatives" => list(cluster.choices_due(0).map(|(sluid, _)| sluid)),
        "with_buffers" => {
            list(cluster.jobs.iter().filter(|job| job.spec().burst_buffer.is_some()).map(|job| job.sluid()))
        }
        "buffer_call" => {
            let job = cluster.buffer_calls().choose(random)?;
            text(format_args!("sluid:{} call:{}", job.sluid(), job.row.buffer.as_ref()?.call))
        }
        "work" => text(cluster.next_work()?),
        "call" => text(cluster.calls.runnable().choose(random)?.id),
        "mails" => list(cluster.outbox.in_turn(5).iter().map(|row| row.id)),
        "cron_job" => text(cluster.crontabs.due(cluster.crontabs.due_users().next()?).next()?.sluid),
        "due_reservation" => text(&cluster.reservations_due(now_ms).first()?.name),
        "reservation" => text(&cluster.reservations.rows().choose(random)?.name),
        "token" => text(&cluster.join_tokens.iter().choose(random)?.id),
        "lost_node" => text(node_fields(cluster.unproven().choose(random)?)),
        "lost_name" => text(cluster.unproven().next()?.name()),
        "lost_epoch" => text(cluster.unproven().next()?.row.epoch),
        "unreported_node" => text(node_fields(cluster.nodes.iter().find(|node| node.row.unreported)?)),
        "unusable_name" => text(cluster.nodes.iter().filter(|node| !node.is_usable()).choose(random)?.name()),
        "fence" => text(cluster.fences.open().next()?.fence),
        "fence_call" => text(cluster.fences.open().next()?.call + random.random_range(0..2)),
        "feed_removed" => text(cluster.meta().feed.as_ref()?.removed),
        "feed_waiting" => {
            let feed = cluster.meta().feed.as_ref()?;
            list(feed.removed..feed.added)
        }
        _ => panic!("there is no fact ${name}"),
    }
}

fn plan(cluster: &Cluster) -> Option<String> {
    let plan = Standing::of(cluster).plan(&Limits::default());
    let CommitPlan { considered, site_changes, .. } = plan;
    if plan == (CommitPlan { considered, site_changes, ..CommitPlan::default() }) {
        return None;
    }
    text(schema::text("CommitPlan", &plan))
}

/// All scripts and environments of the grammar are these two bytes.
fn blob_reference() -> String {
    schema::text("BlobRef", &BlobRef { hash: muster_proto::blob::name(b"#!").to_vec().into(), size: 2 })
}

fn text(value: impl Display) -> Option<String> {
    Some(value.to_string())
}

fn list(numbers: impl IntoIterator<Item = u64>) -> Option<String> {
    let numbers: Vec<u64> = numbers.into_iter().collect();
    if numbers.is_empty() { None } else { text(format_args!("{numbers:?}")) }
}
