//! `muster why`: what has interrupted a job, and how far its restart is.

use muster_dialect::hostlist;
use muster_dialect::state::Reason;
use muster_fields::early_end::shortening;
use muster_fields::interruption::{cause, stories};
use muster_fields::own::automation::why_held_back;
use muster_model::cluster::{Cluster, Job, RestartStage, keeps_nodes_until_ms};
use muster_model::resources::UNLIMITED;
use muster_proto::durable::{AutomaticRule, Decision};

/// Empty for a job that no fault and no automatic rule concerns.
pub(super) fn interruptions(cluster: &Cluster, job: &Job) -> Vec<String> {
    let mut sentences = stories(&job.row);
    if let Some(attempt) = job.newest_attempt().filter(|_| !job.state().is_finished()) {
        sentences.extend(shortening(attempt, job.time_limit_s().unwrap_or(UNLIMITED)));
    }
    if job.has_provisional_end() && !job.row.requeue_pending {
        sentences.push(
            "If one of its nodes turns out to have failed, it ends as NODE_FAIL or is requeued instead.".to_owned(),
        );
    }
    sentences.extend(restart(cluster, job));
    sentences.extend(left_alone(cluster, job));
    let avoided: Vec<&str> =
        job.avoided_nodes().iter().filter_map(|index| Some(cluster.nodes.get(*index)?.name())).collect();
    if !avoided.is_empty() {
        sentences.push(format!(
            "It avoids {} if other nodes are free, because it has failed there.",
            hostlist::fold(&avoided)
        ));
    }
    if job.is_held() && job.reason() == Reason::JobHoldMaxRequeue {
        sentences.push(
            "It has restarted too often, or a fault has followed it to other nodes. Look for the cause in its output."
                .to_owned(),
        );
    }
    sentences
}

/// The nodes that a waiting job does not get, because a launch of its user has failed there.
pub(super) fn paused_nodes(cluster: &Cluster, job: &Job, now_ms: u64) -> Option<String> {
    let mut names = Vec::new();
    let mut first_end_ms = u64::MAX;
    for node in cluster.nodes.iter().filter(|node| node.is_usable()) {
        let own = node.launch_pauses().iter().find(|pause| pause.uid == job.spec().identity.uid);
        if let Some(pause) = own.filter(|pause| now_ms < pause.until_ms) {
            names.push(node.name());
            first_end_ms = first_end_ms.min(pause.until_ms);
        }
    }
    if names.is_empty() {
        return None;
    }
    let (nodes, minutes) = (hostlist::fold(&names), (first_end_ms - now_ms).div_ceil(60_000));
    Some(format!("Its user's jobs have failed to start on {nodes}. The next try there is in {minutes} min."))
}

/// Why `--hang-timeout` has not ended the present run.
fn left_alone(cluster: &Cluster, job: &Job) -> Option<String> {
    let attempt = job.running_attempt()?;
    let is_about_run = |decision: &&Decision| {
        let Decision { suspicion, at_ms, .. } = decision;
        suspicion.rule() == AutomaticRule::Hang && suspicion.sluid == job.sluid() && *at_ms >= attempt.start_ms
    };
    let why = match cluster.automation().decisions.iter().rfind(is_about_run) {
        Some(decision) => format!(", because {}", why_held_back(decision)?),
        None if attempt.was_told_of_stall => ". Its output has the reason".to_owned(),
        None => return None,
    };
    Some(format!("It has had a time without progress, and --hang-timeout has left it alone{why}."))
}

fn restart(cluster: &Cluster, job: &Job) -> Option<String> {
    let attempt = job.newest_attempt()?;
    let interruption = attempt.interruption.as_deref()?;
    match job.restart_stage()? {
        RestartStage::Moving if attempt.leaves_ms == 0 => {
            let now_ms = cluster.now_ms();
            let decision = cluster.decide(job.move_suspicion(cluster.count_failing_nodes(now_ms)), now_ms);
            if let Some(why) = why_held_back(&decision) {
                return Some(format!("It computes on although {}, because {why}.", cause(interruption)));
            }
            Some(format!("It moves as soon as another node is free, because {}.", cause(interruption)))
        }
        RestartStage::Moving => {
            Some(format!("It has got its --signal, and is about to move, because {}.", cause(interruption)))
        }
        RestartStage::Waiting if job.begin_ms() > cluster.now_ms() && job.reason() == Reason::BeginTime => Some(
            "It pauses after several short runs. To start it now, use scontrol update with StartTime=now.".to_owned(),
        ),
        // It keeps no nodes while it waits for the end of a reservation.
        RestartStage::Waiting if job.reason() == Reason::ReqNodeNotAvail => {
            Some("It is the first in the queue.".to_owned())
        }
        RestartStage::Ending | RestartStage::Waiting if cluster.now_ms() < keeps_nodes_until_ms(job) => {
            let nodes = attempt.allocation.iter().flat_map(|allocation| &allocation.nodes);
            let kept = nodes.filter_map(|part| cluster.nodes.get(part.node)).filter(|node| node.is_usable());
            let names: Vec<&str> = kept.map(|node| node.name()).collect();
            let keeps =
                if names.is_empty() { String::new() } else { format!(", and keeps {}", hostlist::fold(&names)) };
            Some(format!("It is the first in the queue{keeps}."))
        }
        RestartStage::Ending | RestartStage::Waiting | RestartStage::Undecided => None,
    }
}
