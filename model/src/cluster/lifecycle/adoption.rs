//! After a restore, the wait for the reports of the nodes ends (docs/internals/recovery.md#restores).

use muster_dialect::hostlist;
use muster_proto::durable::EndCause;
use muster_proto::durable::adoption_row::Outcome;

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// The node has told what it runs, or is proven to be off.
    pub(crate) fn note_reported(&mut self, index: u32) {
        if self.nodes.get(index).is_some_and(|node| node.row.unreported) {
            self.edit_node(index, |row| row.unreported = false);
            self.events.push(Event::ScheduleAgain);
            self.end_adoption_if_complete();
        }
    }

    pub(crate) fn end_adoption_if_complete(&mut self) {
        if self.awaits_nodes() && !self.nodes.iter().any(|node| node.row.unreported) {
            self.stop_waiting();
        }
    }

    pub(crate) fn stop_waiting(&mut self) {
        self.meta.adoption.iter_mut().for_each(|adoption| adoption.waits = false);
        // Without its first node, or the one that `--batch` has chosen, a job has no script that could end it.
        let lacks_script_node = |sluid: u64, attempt: u32, nodes: &str| {
            let first = hostlist::parse(nodes).ok().and_then(|names| self.nodes.by_name(names.first()?));
            let live = self.placed(sluid).filter(|(_, live)| live.number == attempt);
            let Some((job, live)) = live else { return false };
            if job.runs_script() && !job.request().options().batch_features.is_empty() {
                return live.batch_node.is_none();
            }
            live.nodes.iter().all(|part| Some(part.node) != first.map(|it| it.index()))
        };
        let adopted = self.adoptions.iter().filter(|row| row.outcome() == Outcome::Adopted);
        let headless = adopted.filter(|row| lacks_script_node(row.sluid, row.attempt, &row.nodes));
        for sluid in headless.map(|row| row.sluid).collect::<Vec<_>>() {
            self.end_work(sluid, Ending::of(EndCause::NodeFail));
        }
        self.recent.forget();
        self.events.push(Event::ScheduleAgain);
    }
}
