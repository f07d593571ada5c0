//! `--failover`: hands the lead to each controller while jobs are submitted, and at last to the one that had it.

use std::cell::Cell;
use std::time::Duration;

use muster_fields::own::doctor::Check;
use muster_proto::durable::JobSpec;
use muster_proto::wire::{ListReplicas, NodeInfo, TransferLeader, reply, request};
use tokio::time::{Instant, sleep};

use super::super::super::UNEXPECTED_ANSWER;
use super::super::verdict::Verdict::{self, Failed, NotTried, Passed};
use super::fences::require_no_fence;
use super::job::{self, MEMORY_MIB, TestJob};
use super::trial::{Trial, ask};

const SUBMIT_INTERVAL: Duration = Duration::from_millis(100);
/// Submits go on for so long after a transfer. Meanwhile the nodes find the new leader.
const SETTLE: Duration = Duration::from_secs(2);

/// The jobs ask for `node`. They are held, so they need no room.
pub(super) async fn check(trial: &Trial<'_>, node: Option<&NodeInfo>) -> Result<(), Verdict> {
    let order = successors(trial).await?;
    let mut spec = job::spec(trial, node.as_slice(), MEMORY_MIB);
    spec.policy.hold = true;
    // The lead stays where it is if the site refuses such jobs.
    TestJob::submit(trial, spec.clone()).await?.cancel().await;
    for name in &order {
        // The last transfer may have uncovered a problem.
        successors(trial).await?;
        let verdict = match hand_over(trial, name, &spec).await {
            Ok(wait) => Passed(format!("has taken the lead, and a submit waited {} ms at most", wait.as_millis())),
            Err(verdict) => verdict,
        };
        trial.note(Check::Failover, name, &verdict);
        // A controller that cannot serve must not keep the lead, or be taken for a fault of the next one.
        if let (Failed(_), Some(first_leader)) = (&verdict, order.last()) {
            transfer(trial, first_leader).await?;
        }
    }
    Ok(())
}

/// Returns the voters, with the leader last. Fails if a transfer would be a risk now.
async fn successors(trial: &Trial<'_>) -> Result<Vec<String>, Verdict> {
    require_no_fence(trial).await?;
    let answer = ask(trial.reach, request::Body::ListReplicas(ListReplicas {})).await.map_err(Failed)?;
    let reply::Body::Replicas(mut list) = answer else { return Err(Failed(UNEXPECTED_ANSWER.into())) };
    list.replicas.retain(|it| it.voter);
    if list.replicas.len() < 2 {
        return Err(NotTried("the cluster has one controller".into()));
    }
    for replica in &list.replicas {
        if !["leader", "follower"].contains(&replica.role.as_str()) || !replica.problems.is_empty() {
            return Err(NotTried(format!("{} is not healthy", replica.name)));
        }
    }
    list.replicas.sort_by_key(|it| it.role == "leader");
    Ok(list.replicas.into_iter().map(|it| it.name).collect())
}

/// Returns the longest time that the cluster took to accept and to cancel a job.
async fn hand_over(trial: &Trial<'_>, name: &str, spec: &JobSpec) -> Result<Duration, Verdict> {
    let is_over = Cell::new(false);
    let handed_over = async {
        let answer = transfer(trial, name).await;
        sleep(SETTLE).await;
        is_over.set(true);
        answer
    };
    let (answer, longest) = tokio::join!(handed_over, submit_until(trial, spec, &is_over));
    answer?;
    longest
}

async fn transfer(trial: &Trial<'_>, name: &str) -> Result<(), Verdict> {
    let answer = ask(trial.reach, request::Body::TransferLeader(TransferLeader { to: name.to_owned() })).await;
    answer.map(drop).map_err(|why| Failed(format!("the lead did not go to {name}: {why}")))
}

async fn submit_until(trial: &Trial<'_>, spec: &JobSpec, is_over: &Cell<bool>) -> Result<Duration, Verdict> {
    let mut longest = Duration::ZERO;
    while !is_over.get() {
        let began = Instant::now();
        match TestJob::submit(trial, spec.clone()).await {
            Ok(job) => job.cancel().await,
            // The first leader has accepted the same job.
            Err(NotTried(why)) => return Err(Failed(why)),
            Err(verdict) => return Err(verdict),
        }
        longest = longest.max(began.elapsed());
        sleep(SUBMIT_INTERVAL).await;
    }
    Ok(longest)
}
