//! Operators add, remove and replace replicas.
//!
//! A removal is refused unless a majority of the remaining voters answers. Requests may be repeated: each answer gives the current
//! state, or what the change waits for.

use std::time::Duration;

use muster_dialect::errno;
use muster_model::cluster::REPLICAS_MAX;
use muster_proto::durable::{ReplicaRow, RetireReplica, command};
use muster_proto::wire::ChangeReplica;
use muster_proto::wire::change_replica::Change;
use tokio::time::Instant;

use super::call::{ApiResult, Call, done};
use crate::context::SILENCE;
use crate::request::Refusal;

/// Pause between two checks which voters have answered.
const CHECK_EVERY: Duration = Duration::from_millis(20);

/// A voter, and whether it answers the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Voter {
    pub(super) replica: u64,
    pub(super) answers: bool,
}

impl Call<'_> {
    pub(super) async fn change_replica(&self, request: ChangeReplica) -> ApiResult {
        self.require_admin_host()?;
        self.require_current_leader().await?;
        match Change::try_from(request.change) {
            Ok(Change::Add) => self.add_replica(&request.name).await,
            Ok(Change::Remove) => self.remove_replica(&request.name, false).await,
            Ok(Change::Replace) => self.remove_replica(&request.name, true).await,
            Ok(Change::Unset) | Err(_) => Err(Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR)),
        }
    }

    /// The membership duty admits and promotes the replicas that the configuration names. This reports its progress.
    /// While the replica advances, `version` of the answer is a number that changes. Otherwise it is 0.
    async fn add_replica(&self, name: &str) -> ApiResult {
        if !self.is_configured(name) {
            let what = "add the line on every host, run \"scontrol reconfigure\", and start the controller there";
            let why = format!("no SlurmctldHost line of the configuration in force names {name}: {what}");
            return Err(Refusal::with(errno::SLURM_ERROR, why));
        }
        let Some(row) = self.replica_named(name) else {
            if self.member.local.read(|cluster| cluster.replicas.iter().filter(|row| !row.retired).count())
                >= REPLICAS_MAX
            {
                return waiting(format!(
                    "a cluster has at most {REPLICAS_MAX} controllers: remove one, and {name} is admitted"
                ));
            }
            return waiting(format!("waits for a controller named {name} with an empty store to ask for admission"));
        };
        if let Some(copy) = self.member.local.replica.copy_progress(row.replica) {
            return match copy.failure {
                Some(why) => waiting(format!("{name} needs a copy of the state, and the last try has failed: {why}")),
                None => advancing(
                    format!("{name} receives a copy of the state, about {} % are sent", copy.percent),
                    copy.sent_bytes,
                ),
            };
        }
        let member = self.member.local.replica.members().into_iter().find(|member| member.peer.replica == row.replica);
        match member {
            Some(member) if member.voter => match self.voters_after_answers().await {
                voters if voters.contains(&Voter { replica: row.replica, answers: true }) => {
                    Ok(done(format!("{name} votes"), 1, 0))
                }
                // Its store may just have been emptied. An operator who continued with the next replica could lose the majority.
                _ => waiting(format!("{name} has a vote, and does not answer")),
            },
            // It first creates its store, which takes seconds on a busy disk. Its lag means nothing until then.
            Some(_) if self.member.transport.silent_for(row.replica).is_none() => {
                waiting(format!("{name} is admitted, and has not answered yet: it first creates its store"))
            }
            Some(_) => {
                let metrics = self.member.local.replica.metrics();
                let matched = metrics.matched.iter().find(|(replica, _)| *replica == row.replica).map_or(0, |it| it.1);
                let behind = metrics.last_index.saturating_sub(matched);
                advancing(format!("{name} follows, {behind} entries behind"), matched)
            }
            None => waiting(format!("{name} is admitted, and does not follow yet")),
        }
    }

    pub(super) async fn remove_replica(&self, name: &str, replace: bool) -> ApiResult {
        let Some(row) = self.replica_named(name) else {
            if !replace {
                self.cancel_repair(name).await?;
            }
            return self.removed_before(name);
        };
        // Two removals at the same time could each be safe, and together lose the majority. ReadIndex covers removals that another
        // leader began.
        let _one_at_a_time = self.controller.removing.lock().await;
        self.read_index().await?;
        let voters = self.not_retired(self.voters_after_answers().await);
        if replace && voters.iter().any(|voter| voter.replica == row.replica && voter.answers) {
            let why = format!("{name} answers: stop its controller first, or remove it");
            return Err(Refusal::with(errno::SLURM_ERROR, why));
        }
        if let Some(why) = removal_obstacle(&voters, row.replica) {
            return Err(Refusal::with(errno::SLURM_ERROR, format!("{name} is not removed: {why}")));
        }
        if row.replica == self.member.local.identity.replica {
            // The client repeats the request at the next leader, which removes this replica.
            self.member.hand_over().await;
            return Err(self.redirect());
        }
        self.propose(command::Body::RetireReplica(RetireReplica { replica: row.replica })).await?;
        let removed = self.member.local.replica.remove(row.replica).await;
        removed.map_err(|why| Refusal::busy(format!("{name} is retired, and still a member: {why}")))?;
        Ok(done(self.removed_message(name, replace), 1, 0))
    }

    /// A controller that an operator removes during its repair does not return by itself.
    async fn cancel_repair(&self, name: &str) -> Result<(), Refusal> {
        let in_repair = self.member.local.read(|cluster| {
            cluster.replicas.iter().find(|row| row.name == name && cluster.awaits_successor(row)).map(|row| row.replica)
        });
        if let Some(replica) = in_repair {
            self.propose(command::Body::RetireReplica(RetireReplica { replica })).await?;
        }
        Ok(())
    }

    /// There is no replica of this name, except retired ones.
    fn removed_before(&self, name: &str) -> ApiResult {
        let retired: Vec<u64> = self
            .member
            .local
            .read(|cluster| cluster.replicas.iter().filter(|row| row.name == name).map(|row| row.replica).collect());
        match retired.iter().any(|replica| self.member.local.replica.is_member(*replica)) {
            true => Err(Refusal::busy(format!("{name} is retired, and still a member"))),
            false if retired.is_empty() => {
                Err(Refusal::with(errno::SLURM_ERROR, format!("no controller is named {name}")))
            }
            false => Ok(done(format!("{name} has been removed already"), 1, 0)),
        }
    }

    fn removed_message(&self, name: &str, replace: bool) -> String {
        let voters = self.voters(Instant::now()).len();
        let tolerance = match voters.saturating_sub(1) / 2 {
            0 if voters == 1 => "The remaining controller tolerates no failure".to_owned(),
            0 => format!("The {voters} remaining controllers tolerate no failure"),
            1 => format!("The {voters} remaining controllers tolerate one failure"),
            failures => format!("The {voters} remaining controllers tolerate {failures} failures"),
        };
        let mut text = format!("Removed {name}. {tolerance}.");
        if !replace && self.is_configured(name) {
            text.push_str(&format!(
                "\n{name} is still named by a SlurmctldHost line: while it is, a controller of that name with an empty store is admitted"
            ));
        }
        text
    }

    fn is_configured(&self, name: &str) -> bool {
        let config = self.member.config();
        config.is_some_and(|config| config.conf.slurmctld_hosts.iter().any(|controller| controller.name == name))
    }

    /// The replica of this name that is not retired.
    pub(super) fn replica_named(&self, name: &str) -> Option<ReplicaRow> {
        self.member.local.read(|cluster| {
            let rows = cluster.replicas.iter().filter(|row| !row.retired && row.name == name);
            rows.max_by_key(|row| row.replica).cloned()
        })
    }

    /// The voters, once each has answered after this call or counts as silent. An older answer could come from a replica that has just
    /// died, and the majority could be lost.
    pub(super) async fn voters_after_answers(&self) -> Vec<Voter> {
        let started = Instant::now();
        loop {
            let voters = self.voters(started);
            let known = voters.iter().all(|voter| voter.answers || self.is_lost(voter.replica));
            if known || started.elapsed() > SILENCE {
                return voters;
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    }

    /// Without those that are retired, which are removed soon.
    pub(super) fn not_retired(&self, mut voters: Vec<Voter>) -> Vec<Voter> {
        let retired =
            |replica| self.member.local.read(|cluster| cluster.replicas.get(&replica).is_some_and(|row| row.retired));
        voters.retain(|voter| !retired(voter.replica));
        voters
    }

    /// Silent for long, or distrusted.
    fn is_lost(&self, replica: u64) -> bool {
        let silent = self.member.transport.silent_for(replica).is_some_and(|silence| silence > SILENCE);
        silent || self.member.is_distrusted(replica)
    }

    /// The voters, and whether each has answered after `since`. A distrusted one counts as silent.
    fn voters(&self, since: Instant) -> Vec<Voter> {
        let members = self.member.local.replica.members();
        let own = self.member.local.identity.replica;
        let answers = |replica| {
            let answered = self.member.transport.silent_for(replica).is_some_and(|silence| silence < since.elapsed());
            answered && !self.member.is_distrusted(replica)
        };
        let voters = members.into_iter().filter(|member| member.voter).map(|member| member.peer.replica);
        voters.map(|replica| Voter { replica, answers: replica == own || answers(replica) }).collect()
    }
}

fn waiting(what: String) -> ApiResult {
    advancing(what, 0)
}

fn advancing(what: String, position: u64) -> ApiResult {
    Ok(done(what, 0, position))
}

/// Why `removed` must stay. `None`: it may be removed.
pub(super) fn removal_obstacle(voters: &[Voter], removed: u64) -> Option<String> {
    let left: Vec<Voter> = voters.iter().copied().filter(|voter| voter.replica != removed).collect();
    if left.len() == voters.len() {
        return None; // It has no vote.
    }
    let needed = left.len() / 2 + 1;
    let answer = left.iter().filter(|voter| voter.answers).count();
    match left.len() {
        0 => Some("it is the last voter".to_owned()),
        left if answer < needed => {
            Some(format!("of the {left} voters that would be left only {answer} answer, and {needed} must"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(answers: &[bool]) -> Vec<Voter> {
        (1..).zip(answers).map(|(replica, answers)| Voter { replica, answers: *answers }).collect()
    }

    #[test]
    fn a_majority_of_the_remaining_voters_must_answer() {
        assert_eq!(removal_obstacle(&voters(&[true, true, true]), 1), None);
        assert_eq!(removal_obstacle(&voters(&[true, true, false]), 3), None);
        let why = removal_obstacle(&voters(&[true, true, false]), 2).expect("refused");
        assert_eq!(why, "of the 2 voters that would be left only 1 answer, and 2 must");
        assert_eq!(removal_obstacle(&voters(&[true, true]), 2), None);
        assert_eq!(removal_obstacle(&voters(&[true]), 1).as_deref(), Some("it is the last voter"));
    }

    #[test]
    fn a_replica_without_a_vote_may_always_be_removed() {
        assert_eq!(removal_obstacle(&voters(&[true, false]), 9), None);
    }
}
