//! Submit filters during a failover.

use std::time::Duration;

use muster_controller::Controller;
use muster_proto::wire::{Reconfigure, request};
use muster_raft_store::{Metrics, Role};

use crate::replicas::Three;
use crate::stage::{ALICE, batch, client, files, soon, submit};

/// Slow disks keep the configuration uncommitted: first until its leader fails, then while the next one begins.
#[tokio::test]
async fn a_new_leader_runs_a_filter_that_it_has_not_applied_yet() {
    let three = Three::start().await;
    let (leader, mut followers) = (three.leader().await, Vec::from_iter(&three.controllers));
    let old = followers.remove(leader);
    let (root, mut files) = (client(0, old), files());
    submit(&root, "before").await;
    files.files[0].text += "JobSubmitPlugins=require_timelimit\n";
    (0..3).for_each(|at| three.disk(at).set_sync_ms(300));
    let known = metrics(old).last_index;
    tokio::select! {
        _ = root.call(request::Body::Reconfigure(Reconfigure { files: Some(files), ..Reconfigure::default() })) => {}
        _ = first_with(&followers, |it| it.last_index > known) => {}
    }
    three.disk(leader).crash();

    let new = first_with(&followers, |it| it.role == Role::Leader).await;
    let answer = soon(client(ALICE, new).call(batch("without a time limit"))).await;
    // On a busy machine, the configuration may have been lost with its leader.
    assert_eq!(answer.is_err(), new.config().unwrap().version == 2, "{answer:?}");
    (0..3).for_each(|at| three.disk(at).set_sync_ms(0));
    three.stop().await;
}

async fn first_with<'a>(controllers: &[&'a Controller], is_so: impl Fn(Metrics) -> bool) -> &'a Controller {
    soon(async {
        loop {
            if let Some(found) = controllers.iter().find(|it| is_so(metrics(it))) {
                return *found;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    })
    .await
}

fn metrics(controller: &Controller) -> Metrics {
    controller.replica().unwrap().metrics()
}
