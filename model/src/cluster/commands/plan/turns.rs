//! `GiveTurns`: a time slice has begun (`PreemptMode=GANG`).

use muster_proto::durable::GiveTurns;

use crate::cluster::command_result::done;
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::cluster::Cluster;

/// Suspended jobs that get their turn by one command. Further ones are ignored.
pub const TURNS_MAX: usize = 100;

impl Cluster {
    /// A job that resumes keeps its turn for the slice, so a new leader may repeat the command.
    pub(crate) fn give_turns(&mut self, command: &GiveTurns) -> Outcome {
        let slice_ms = self.slice_began_ms(self.now_ms());
        let sluids = command.sluids.iter().take(TURNS_MAX);
        let left: Vec<u32> = sluids.flat_map(|sluid| self.give_turn(*sluid, slice_ms)).collect();
        self.resume_on(left);
        Outcome::Done(done())
    }
}
