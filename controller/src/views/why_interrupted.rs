//! `muster why`: what has interrupted a job, and how far its restart is.

use muster_dialect::hostlist;
use muster_dialect::state::Reason;
use muster_fields::interruption::{cause, stories};
use muster_fields::own::automation::why_held_back;
use muster_model::cluster::{Cluster, Job, RestartStage, keeps_nodes_until_ms};

/// Empty for a job that was never interrupted.
pub(super) fn interruptions(cluster: &Cluster, job: &Job) -> Vec<String> {
    let mut sentences = stories(&job.row);
    if job.has_provisional_end() && !job.row.requeue_pending {
        sentences.push(
            "If one of its nodes turns out to have failed, it ends as NODE_FAIL or is requeued instead.".to_owned(),
        );
    }
    sentences.extend(restart(cluster, job));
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
