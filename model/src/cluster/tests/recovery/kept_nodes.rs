//! The next attempt starts on the same nodes, with the bad one replaced.

use muster_proto::durable::{ExpireJobs, WarnSignal};

use super::*;

/// The job has the first four nodes, short jobs have the other two, and more of those wait.
fn behind_a_full_queue(site: &mut Site, spec: JobSpec, partition: &str) -> (u64, Vec<u64>) {
    let sluid = site.start(spec);
    let queued = || changed(small(), |spec| partition.clone_into(&mut spec.policy.partitions));
    let others = (0..8).map(|_| site.start(queued())).collect();
    (sluid, others)
}

fn running(site: &Site, jobs: &[u64]) -> usize {
    jobs.iter().filter(|sluid| !site.nodes_of(**sluid).is_empty()).count()
}

#[test]
fn the_healthy_nodes_and_the_next_free_one_are_kept_while_the_proof_is_awaited() {
    let mut site = Site::new("");
    let (sluid, others) = behind_a_full_queue(&mut site, expedited(4), "train");
    site.scene.lose(2);
    site.release(sluid, &[0, 1, 3]);
    assert_eq!(running(&site, &others), 2, "other jobs got healthy nodes");
    site.finish(others[1], 0);
    assert_eq!((running(&site, &others), site.nodes_of(sluid)), (1, vec![]), "another job got the replacement");
    site.finish(others[0], 0);
    assert_eq!(running(&site, &others), 1, "more nodes are kept than the job needs");
    site.confirm_dead(2);
    site.schedule();
    let nodes = site.nodes_of(sluid);
    assert_eq!((&nodes[..3], nodes.len()), (&[0, 1, 3][..], 4));
}

#[test]
fn a_job_that_has_not_asked_keeps_nothing() {
    let mut site = Site::new("");
    let (sluid, others) = behind_a_full_queue(&mut site, plain(4), "train");
    site.scene.lose(2);
    site.release(sluid, &[0, 1, 3]);
    assert_eq!(running(&site, &others), 5);
}

#[test]
fn nodes_are_kept_while_a_bad_exit_is_undecided_and_freed_when_it_is_final() {
    let mut site = Site::new("");
    let (sluid, others) = behind_a_full_queue(&mut site, expedited(4), "train");
    site.scene.exit(sluid, 0, BATCH, FAILED);
    site.release(sluid, &[0, 1, 3]);
    assert_eq!(running(&site, &others), 2);
    site.release(sluid, &[2]);
    assert_eq!((site.scene.long_state(sluid), running(&site, &others)), ("REQUEUE_HOLD", 6));
}

#[test]
fn the_nodes_are_kept_for_ten_minutes_at_most() {
    let mut site = Site::new("");
    let (sluid, others) = behind_a_full_queue(&mut site, expedited(4), "train");
    site.scene.lose(2);
    site.release(sluid, &[0, 1, 3]);
    assert!(!site.standing.is_due(site.scene.now_ms + KEPT_NODES_MS_MAX - 1_000));
    site.scene.later(KEPT_NODES_MS_MAX);
    assert!(site.standing.is_due(site.scene.now_ms));
    site.schedule();
    assert_eq!(running(&site, &others), 5);
}

#[test]
fn one_job_is_preempted_for_the_replacement_before_the_proof() {
    let mut site = Site::new("PreemptType=preempt/partition_prio\nPreemptMode=CANCEL");
    let (sluid, others) = behind_a_full_queue(&mut site, expedited(4), "low");
    site.scene.lose(2);
    site.schedule();
    site.release(sluid, &[0, 1, 3]);
    assert_eq!((site.scene.long_state(others[0]), running(&site, &others)), ("COMPLETING", 1));
    site.release(others[0], &[4]);
    assert_eq!(running(&site, &others), 1);
    site.confirm_dead(2);
    site.schedule();
    assert_eq!(site.nodes_of(sluid), [0, 1, 3, 4]);
}

#[test]
fn the_job_prefers_its_own_nodes_and_leaves_them_if_its_block_has_no_replacement() {
    let mut site = Site::new("");
    let blocks = "- {topology: t, block: {block_sizes: [3], blocks: [{block: a, nodes: 'n[1-3]'}, {block: b, nodes: 'n[4-6]'}]}}";
    site.scene.add_file("topology.yaml", blocks);
    let sluid = site.start(resuming(2));
    for (lost, healthy, next) in [(1, 0, [0, 2]), (2, 0, [3, 4])] {
        site.scene.lose(lost);
        site.release(sluid, &[healthy]);
        site.confirm_dead(lost);
        site.schedule();
        assert_eq!(site.nodes_of(sluid), next);
    }
}

#[test]
fn two_jobs_that_restart_do_not_take_each_others_nodes() {
    let mut site = Site::new("");
    let jobs = [site.start(expedited(3)), site.start(expedited(3))];
    for (sluid, lost, healthy) in [(jobs[1], 5, [3, 4]), (jobs[0], 2, [0, 1])] {
        site.scene.lose(lost);
        site.release(sluid, &healthy);
        site.confirm_dead(lost);
        site.schedule();
    }
    assert_eq!(running(&site, &jobs), 0);
    site.scene.later(KEPT_NODES_MS_MAX);
    site.schedule();
    assert_eq!(running(&site, &jobs), 1, "neither job ever gives way");
}

#[test]
fn a_job_leaves_a_failing_node_only_when_a_replacement_is_free_and_gets_its_signal_first() {
    let mut site = Site::new("");
    let warn = Some(WarnSignal { signal: 10, seconds_before: 30, batch_only: true });
    let (sluid, others) = behind_a_full_queue(&mut site, changed(resuming(4), |spec| spec.timing.warn = warn), "train");
    site.scene.started(sluid, 0, BATCH);
    let is_signalled = |site: &Site| {
        wanted(&site.scene.cluster, 0).iter().any(|it| matches!(it, NodeOrder::Signal { signal: 10, .. }))
    };
    site.set_state(2, "FAIL");
    site.schedule();
    assert!(!is_signalled(&site));
    site.finish(others[1], 0);
    assert!(is_signalled(&site));
    assert_eq!((site.nodes_of(sluid), running(&site, &others)), (vec![0, 1, 2, 3], 1));
    site.scene.later(30_000);
    site.scene.lead(Body::ExpireJobs(ExpireJobs {
        sluids: site.scene.cluster.due(site.scene.now_ms, 9),
        ..Default::default()
    }));
    site.release(sluid, &[0, 1, 2, 3]);
    assert_eq!(site.nodes_of(sluid), [0, 1, 3, 5]);
}

#[test]
fn a_job_stays_if_its_node_is_resumed_in_time_or_if_it_has_not_asked() {
    let mut site = Site::new("");
    let (sluid, others) = behind_a_full_queue(&mut site, resuming(4), "train");
    site.set_state(2, "FAIL");
    site.set_state(4, "FAIL");
    site.schedule();
    site.set_state(2, "RESUME");
    site.finish(others[1], 0);
    assert_eq!((site.nodes_of(sluid), site.nodes_of(others[0])), (vec![0, 1, 2, 3], vec![4]));
    assert_eq!((site.interruption(sluid), running(&site, &others)), (None, 2));
}
