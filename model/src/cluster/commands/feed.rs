//! `AdvanceFeed`: takes records out of the backlog of the completion feed.

use muster_dialect::errno;
use muster_proto::durable::AdvanceFeed;

use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// Apply cannot read the backlog. A late or repeated command is refused, so that no record is counted twice.
    pub(crate) fn advance_feed(&mut self, command: &AdvanceFeed) -> CommandResult {
        let Some(counts) = self.meta.feed.as_mut().filter(|counts| counts.removed == command.removed) else {
            return Err(Refusal::new(errno::ESLURM_TRANSITION_STATE_NO_UPDATE, "the feed has changed meanwhile"));
        };
        counts.tried = counts.tried.max(command.tried).min(counts.added);
        counts.dropped += command.dropped.len() as u64;
        command.delivered.iter().chain(&command.dropped).for_each(|position| self.remove_from_feed(*position));
        Ok(done())
    }
}
