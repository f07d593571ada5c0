//! A node that has failed a launch and stays in service gets no job of that user for five minutes, and twice as long after
//! each further failure. It would otherwise be idle, and so take the user's whole queue.

use muster_proto::durable::LaunchPause;

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

const FIRST_PAUSE_MS: u64 = 5 * 60 * 1_000;
/// The longest pause. A failure so long after a pause counts as a first one.
const PAUSE_MS_MAX: u64 = 24 * 60 * 60 * 1_000;
/// Users in the row of a node. The failure of a further user usually drains it.
const USERS_MAX: usize = 16;

impl Node {
    /// Those that have ended too.
    pub fn launch_pauses(&self) -> &[LaunchPause] {
        self.row.fault_record.as_ref().map_or(&[], |record| &record.launch_pauses)
    }

    /// The pause after this user's last failed launch here, unless that is forgotten.
    pub(crate) fn last_launch_pause(&self, uid: u32, now_ms: u64) -> Option<LaunchPause> {
        let is_recent = |pause: &&LaunchPause| now_ms.saturating_sub(pause.until_ms) < PAUSE_MS_MAX;
        self.launch_pauses().iter().filter(is_recent).find(|pause| pause.uid == uid).copied()
    }
}

impl Cluster {
    pub(super) fn pause_launches(&mut self, index: u32, uid: u32) {
        let now_ms = self.now_ms();
        let length_ms = match self.nodes.get(index).and_then(|node| node.last_launch_pause(uid, now_ms)) {
            // This job was placed together with the one that began the pause.
            Some(last) if now_ms < last.until_ms => return,
            Some(last) => (2 * last.length_ms).min(PAUSE_MS_MAX),
            None => FIRST_PAUSE_MS,
        };
        self.edit_node(index, |row| {
            let pauses = &mut row.fault_record.get_or_insert_default().launch_pauses;
            pauses.retain(|pause| pause.uid != uid);
            pauses.push(LaunchPause { uid, until_ms: now_ms + length_ms, length_ms });
            if pauses.len() > USERS_MAX {
                pauses.remove(0);
            }
        });
        self.events.push(Event::ScheduleAgain);
    }

    /// An administrator has resumed the node.
    pub(crate) fn end_launch_pauses(&mut self, index: u32) {
        if self.nodes.get(index).is_some_and(|node| !node.launch_pauses().is_empty()) {
            self.edit_node(index, |row| row.fault_record.get_or_insert_default().launch_pauses.clear());
        }
    }
}
