//! Records why a job stays on a failing node. The scheduler plans the moves that are allowed.

use muster_model::cluster::Cluster;
use muster_proto::durable::Suspicion;

use super::term::Term;

pub(super) async fn run(term: Term) {
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        let now_ms = term.member.now_ms();
        for suspicion in term.member.local.read(|cluster| suspicions(cluster, now_ms)) {
            term.decide(suspicion).await;
        }
    }
}

fn suspicions(cluster: &Cluster, now_ms: u64) -> Vec<Suspicion> {
    let jobs: Vec<_> = cluster.jobs.watched().filter(|job| job.awaits_move()).collect();
    if jobs.is_empty() {
        return Vec::new();
    }
    let failing = cluster.count_failing_nodes(now_ms);
    jobs.into_iter().map(|job| job.move_suspicion(failing)).collect()
}
