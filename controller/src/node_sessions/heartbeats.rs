//! When each node was last heard, and the load that it reported.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use muster_model::cluster::Unvouched;
use muster_proto::durable::{GpuActivity, NodeReading};
use muster_proto::wire::{Heartbeat, Trouble};
use tokio::time::Instant;

use super::gpu_reports::{GpuReports, REPORT_AGE_MAX};
use super::quiet_times::{Quiet, QuietTimes};

/// Troubles that are kept of one node, and subjects in the metrics. It is enough for every key that names a path.
const TROUBLES_MAX: usize = 64;
/// The troubles of a node that has been silent for longer are left out of the metrics. It may be switched off.
const TROUBLES_AGE_MAX: Duration = Duration::from_secs(600);

/// The last heartbeat of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NodeHeartbeat {
    /// When its last frame arrived.
    pub(crate) at: Instant,
    /// Load average times 100. `u32::MAX`: unknown.
    pub(crate) load_hundredths: u32,
    /// MiB. `u64::MAX`: unknown.
    pub(crate) free_mem_mib: u64,
    /// Orders that it refused since its daemon started.
    pub(crate) refused_orders: u64,
    /// Its wall clock when it sent the last heartbeat, and when that arrived. `None`: unknown.
    pub(crate) clock: Option<(u64, Instant)>,
    /// First expiry of its certificates, seconds since the epoch. 0: it has none.
    pub(crate) certificates_end_s: u64,
    /// The version of the cluster's `Trust` that it uses.
    pub(crate) trust_version: u64,
    pub(crate) has_frozen_jobs: bool,
}

impl NodeHeartbeat {
    fn unknown(at: Instant) -> Self {
        Self {
            at,
            load_hundredths: u32::MAX,
            free_mem_mib: u64::MAX,
            refused_orders: 0,
            clock: None,
            certificates_end_s: 0,
            trust_version: 0,
            has_frozen_jobs: false,
        }
    }

    /// How far the node's clock is ahead of one that shows `now_ms`.
    pub(crate) fn clock_ahead_ms(&self, now_ms: u64) -> Option<i64> {
        let (then_ms, at) = self.clock?;
        then_ms.saturating_add(at.elapsed().as_millis() as u64).checked_signed_diff(now_ms)
    }
}

/// A witness sent a heartbeat between `sent_after` and `arrived`, and had vouched for no node for `unvouched_ms` then.
#[derive(Clone, Copy, Debug)]
struct Testimony {
    sent_after: Instant,
    arrived: Instant,
    unvouched_ms: u64,
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct NodeHeartbeats(Mutex<Heartbeats>);

#[derive(Debug, Default)]
struct Heartbeats {
    /// By node index.
    nodes: BTreeMap<u32, NodeHeartbeat>,
    /// The last time during which a node is known to have vouched for no other.
    unvouched: BTreeMap<u32, Testimony>,
    /// Why a machine was refused under the name of a node, if the node has not been heard since.
    refusals: BTreeMap<u32, String>,
    /// The last result of each node's health check. It is empty for a healthy node.
    problems: BTreeMap<u32, String>,
    /// The newest reading of each node that has, or had, meters.
    readings: BTreeMap<u32, Arc<NodeReading>>,
    /// What hangs, is slow or fails, for each node on which anything does.
    troubles: BTreeMap<u32, Vec<Trouble>>,
    /// For the jobs with a `--hang-timeout`.
    quiet_times: QuietTimes,
    /// The same for the jobs whose GPUs are idle.
    idle_gpus: QuietTimes,
    gpu_reports: GpuReports,
    /// SLUIDs of the jobs that have a silent node.
    partly_silent: Arc<BTreeSet<u64>>,
    standstill: BTreeSet<u32>,
    uncallable: BTreeSet<u32>,
    /// When this leadership began. Earlier heartbeats do not count. `None`: this controller does not lead.
    leading_since: Option<Instant>,
}

impl NodeHeartbeats {
    fn lock(&self) -> MutexGuard<'_, Heartbeats> {
        self.0.lock().expect("no holder of this lock panics")
    }

    /// This controller leads from now on: silence counts from here.
    pub(crate) fn start(&self) {
        self.lock().leading_since = Some(Instant::now());
    }

    /// A frame of `node` arrived.
    pub(crate) fn frame_received(&self, node: u32) {
        let now = Instant::now();
        let unknown = NodeHeartbeat::unknown(now);
        let mut all = self.lock();
        all.nodes.entry(node).or_insert(unknown).at = now;
        all.refusals.remove(&node);
    }

    /// A machine was refused under the name of `node`.
    pub(crate) fn refused(&self, node: u32, why: &str) {
        self.lock().refusals.insert(node, why.to_owned());
    }

    /// The last such refusal since `node` was heard.
    pub(crate) fn refusal(&self, node: u32) -> Option<String> {
        self.lock().refusals.get(&node).cloned()
    }

    /// The nodes whose last such refusal is `why`.
    pub(crate) fn refused_for(&self, why: &str) -> Vec<u32> {
        self.lock().refusals.iter().filter(|(_, last)| *last == why).map(|(node, _)| *node).collect()
    }

    pub(crate) fn problem_received(&self, node: u32, problem: &str) {
        self.lock().problems.insert(node, problem.to_owned());
    }

    /// Why `node` cannot run jobs, or an empty text. `None`: this leader does not know yet.
    pub(crate) fn problem(&self, node: u32) -> Option<String> {
        self.lock().problems.get(&node).cloned()
    }

    /// A heartbeat of `node` arrived.
    pub(crate) fn heartbeat_received(&self, node: u32, heartbeat: &Heartbeat) {
        let Heartbeat { load_hundredths, free_mem_mib, refused_orders, clock_ms, certificates_end_s, .. } = *heartbeat;
        let Heartbeat { quiet_times, idle_gpus, gpu_activity, .. } = heartbeat;
        let troubles: Vec<Trouble> = heartbeat.troubles.iter().take(TROUBLES_MAX).cloned().collect();
        let at = Instant::now();
        let clock = (clock_ms != 0).then_some((clock_ms, at));
        let heartbeat = NodeHeartbeat {
            at,
            load_hundredths,
            free_mem_mib,
            refused_orders,
            clock,
            certificates_end_s,
            trust_version: heartbeat.trust_version,
            has_frozen_jobs: !heartbeat.frozen.is_empty(),
        };
        let mut all = self.lock();
        all.nodes.insert(node, heartbeat);
        all.troubles.remove(&node);
        if !troubles.is_empty() {
            all.troubles.insert(node, troubles);
        }
        all.quiet_times.replace(node, at, quiet_times);
        all.idle_gpus.replace(node, at, idle_gpus);
        all.gpu_reports.replace(node, at, gpu_activity);
    }

    /// The last time in which `node` has seen no progress of this attempt. `None`: it has not said so.
    pub(crate) fn quiet_time(&self, node: u32, sluid: u64, attempt: u32) -> Option<Quiet> {
        self.lock().quiet_times.get(node, sluid, attempt)
    }

    /// The last time in which all GPUs of this attempt on `node` were idle. `None`: it has not said so.
    pub(crate) fn idle_time(&self, node: u32, sluid: u64, attempt: u32) -> Option<Quiet> {
        self.lock().idle_gpus.get(node, sluid, attempt)
    }

    /// The SLUIDs of the jobs whose GPUs are idle on some node.
    pub(crate) fn jobs_with_idle_gpus(&self) -> BTreeSet<u64> {
        self.lock().idle_gpus.sluids()
    }

    /// The measured GPUs of this attempt on `node`. `None`: this leader has not heard the node recently.
    pub(crate) fn gpu_activity(&self, node: u32, sluid: u64, attempt: u32) -> Option<Vec<GpuActivity>> {
        let all = self.lock();
        let now = Instant::now();
        let (was_heard, silence) = all.silence(node, now)?;
        if !was_heard || silence > REPORT_AGE_MAX {
            return None;
        }
        Some(all.gpu_reports.get(node, sluid, attempt, now))
    }

    /// The troubles of `node` at its last heartbeat.
    pub(crate) fn troubles(&self, node: u32) -> Vec<Trouble> {
        self.lock().troubles.get(&node).cloned().unwrap_or_default()
    }

    /// For each subject, the longest time for which it has been in trouble on a node, seconds.
    pub(crate) fn longest_troubles(&self) -> BTreeMap<String, u64> {
        let all = self.lock();
        let mut longest: BTreeMap<String, u64> = BTreeMap::new();
        let is_heard = |node| all.nodes.get(node).is_some_and(|heartbeat| heartbeat.at.elapsed() < TROUBLES_AGE_MAX);
        for trouble in all.troubles.iter().filter(|(node, _)| is_heard(*node)).flat_map(|(_, troubles)| troubles) {
            if let Some(seconds) = longest.get_mut(&trouble.subject) {
                *seconds = trouble.lasted_s.max(*seconds);
            } else if longest.len() < TROUBLES_MAX {
                longest.insert(trouble.subject.clone(), trouble.lasted_s);
            }
        }
        longest
    }

    pub(crate) fn reading_received(&self, reading: NodeReading) {
        self.lock().readings.insert(reading.node, Arc::new(reading));
    }

    /// The newest readings, by node index.
    pub(crate) fn readings(&self) -> BTreeMap<u32, Arc<NodeReading>> {
        self.lock().readings.clone()
    }

    /// The session of `node` has ended. Its next one brings the totals again.
    pub(crate) fn forget_reading(&self, node: u32) {
        self.lock().readings.remove(&node);
    }

    /// `node` says in a heartbeat that it has not vouched for `unvouched_ms`. It sent that after `sent_after`.
    pub(crate) fn testimony_received(&self, node: u32, sent_after: Instant, unvouched_ms: u64) {
        self.lock().unvouched.insert(node, Testimony { sent_after, arrived: Instant::now(), unvouched_ms });
    }

    /// The part of that time which is certain, however long the heartbeat was under way.
    pub(crate) fn unvouched(&self, node: u32) -> Option<Unvouched> {
        let testimony = self.lock().unvouched.get(&node).copied()?;
        let ago_ms = |at: Instant| u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX);
        let from_ago_ms = ago_ms(testimony.arrived).saturating_add(testimony.unvouched_ms);
        Some(Unvouched { from_ago_ms, until_ago_ms: ago_ms(testimony.sent_after) })
    }

    pub(crate) fn of(&self, node: u32) -> Option<NodeHeartbeat> {
        self.lock().nodes.get(&node).copied()
    }

    /// Whether `node` was heard since this leadership began, and for how long it has been silent. `None`: this controller does not lead.
    pub(crate) fn silence(&self, node: u32) -> Option<(bool, Duration)> {
        self.lock().silence(node, Instant::now())
    }

    /// The nodes among these that have been silent for at least this time.
    pub(crate) fn silent_among(&self, nodes: impl Iterator<Item = u32>, least: Duration) -> Vec<u32> {
        let all = self.lock();
        let now = Instant::now();
        nodes.filter(|node| all.silence(*node, now).is_some_and(|(_, silence)| silence >= least)).collect()
    }

    /// Whether a frame of any node has arrived `within` this time.
    pub(crate) fn has_heard_any(&self, within: Duration) -> bool {
        self.lock().nodes.values().any(|heartbeat| heartbeat.at.elapsed() < within)
    }

    pub(crate) fn set_partly_silent(&self, sluids: BTreeSet<u64>) {
        self.lock().partly_silent = Arc::new(sluids);
    }

    /// The SLUIDs of the jobs that have a silent node which is not lost yet.
    pub(crate) fn partly_silent(&self) -> Arc<BTreeSet<u64>> {
        self.lock().partly_silent.clone()
    }

    pub(crate) fn set_standstill(&self, nodes: BTreeSet<u32>) {
        self.lock().standstill = nodes;
    }

    /// The silent nodes for which `SlurmdTimeout` stands still.
    pub(crate) fn standstill(&self) -> BTreeSet<u32> {
        self.lock().standstill.clone()
    }

    pub(crate) fn set_uncallable(&self, nodes: BTreeSet<u32>) {
        self.lock().uncallable = nodes;
    }

    /// The nodes that have a session, and whose port this leader cannot connect to.
    pub(crate) fn uncallable(&self) -> BTreeSet<u32> {
        self.lock().uncallable.clone()
    }

    /// Orders that nodes refused, summed over all nodes that were heard.
    pub(crate) fn refused_orders(&self) -> u64 {
        self.lock().nodes.values().fold(0, |sum, heartbeat| sum.saturating_add(heartbeat.refused_orders))
    }

    /// Forgets the nodes that were deleted.
    pub(crate) fn retain(&self, exists: impl Fn(u32) -> bool) {
        let mut all = self.lock();
        all.nodes.retain(|node, _| exists(*node));
        all.unvouched.retain(|node, _| exists(*node));
        all.troubles.retain(|node, _| exists(*node));
        all.problems.retain(|node, _| exists(*node));
        all.refusals.retain(|node, _| exists(*node));
        all.quiet_times.retain(&exists);
        all.idle_gpus.retain(&exists);
        all.gpu_reports.retain(&exists);
    }

    /// This controller no longer leads.
    pub(crate) fn clear(&self) {
        *self.lock() = Heartbeats::default();
    }
}

impl Heartbeats {
    fn silence(&self, node: u32, now: Instant) -> Option<(bool, Duration)> {
        let since = self.leading_since?;
        let heard = self.nodes.get(&node).map(|heartbeat| heartbeat.at).filter(|at| *at > since);
        Some((heard.is_some(), now.saturating_duration_since(heard.unwrap_or(since))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn silence_counts_from_the_last_frame_but_not_from_before_this_leadership() {
        let start = Instant::now();
        let after = |seconds| start + Duration::from_secs(seconds);
        let heard = NodeHeartbeat::unknown;
        let nodes = BTreeMap::from([(1, heard(after(1))), (2, heard(after(7)))]);
        let follower = Heartbeats { nodes, ..Heartbeats::default() };
        assert_eq!(follower.silence(1, after(9)), None);
        let leader = Heartbeats { leading_since: Some(after(5)), ..follower };
        assert_eq!(leader.silence(1, after(9)), Some((false, Duration::from_secs(4))));
        assert_eq!(leader.silence(2, after(9)), Some((true, Duration::from_secs(2))));
        assert_eq!(leader.silence(3, after(9)), Some((false, Duration::from_secs(4))));
    }

    #[test]
    fn refused_orders_are_summed_over_the_last_reports_of_all_nodes() {
        let heartbeats = NodeHeartbeats::default();
        for (node, refused_orders) in [(1, 2), (2, 5), (1, 3)] {
            heartbeats.heartbeat_received(node, &Heartbeat { refused_orders, ..Heartbeat::default() });
        }
        heartbeats.frame_received(3);
        assert_eq!(heartbeats.refused_orders(), 8);
    }
}
