//! Hands leadership over on request, for example before maintenance.

use muster_dialect::errno;
use muster_fields::own::tell_problems;

use super::audit;
use super::call::{ApiResult, Call, done};
use super::replicas::Voter;
use crate::request::Refusal;
use crate::services::health;

impl Call<'_> {
    /// To the replica named `to`, or to the best successor if `to` is empty. Answers when that replica leads.
    pub(super) async fn transfer(&self, to: &str) -> ApiResult {
        self.caller.require_admin()?;
        self.require_leader()?;
        if to.is_empty() {
            self.record(audit::transfer(to), 0, "").await;
            let taken = self.member.hand_over().await;
            let taken = taken.ok_or_else(|| {
                refused("no other controller took over: one must have a vote and be up to date. See \"muster status\"")
            })?;
            return Ok(handed_to(&self.member.name_of(taken)));
        }
        let target = self.replica_named(to).ok_or_else(|| refused(format!("no controller is named {to}")))?.replica;
        if target == self.member.local.identity.replica {
            return Ok(done(format!("{to} leads already"), 0, 0));
        }
        self.check_successor(target, to).await?;
        // Afterwards this controller could not record it. If it fails, a second entry says so.
        self.record(audit::transfer(to), 0, "").await;
        match self.member.local.hand_over_to(target).await {
            Ok(()) => Ok(handed_to(to)),
            Err(why) => Err(refused(format!("{to} did not take over: {why}"))),
        }
    }

    /// A replica that cannot lead would cost the cluster an election.
    async fn check_successor(&self, target: u64, name: &str) -> Result<(), Refusal> {
        let voters = self.voters_after_answers().await;
        let stays = format!("{} goes on leading", self.controller.name());
        match voters.iter().find(|voter| voter.replica == target) {
            None => return Err(refused(format!("{name} has no vote yet; {stays}"))),
            Some(Voter { answers: false, .. }) => return Err(refused(format!("{name} does not answer; {stays}"))),
            Some(_) => {}
        }
        let problems = self.member.peer_health.problems(target).unwrap_or_default();
        if health::severity(health::worst(&problems)) > health::severity(self.controller.health.worst()) {
            let told = tell_problems(name, &problems).unwrap_or_default();
            return Err(refused(format!("{told}; {stays}")));
        }
        Ok(())
    }
}

fn handed_to(name: &str) -> muster_proto::wire::reply::Body {
    done(format!("leadership is handed over to {name}"), 1, 0)
}

fn refused(why: impl Into<String>) -> Refusal {
    Refusal::with(errno::SLURM_ERROR, why)
}
