//! `muster_suspect_nodes`.

use super::*;

const SUSPECTS: &str = "SlurmctldParameters=muster_suspect_nodes";

fn of_user(uid: u32) -> JobSpec {
    changed(small(), |spec| spec.identity.uid = uid)
}

/// Jobs of these users run on the first nodes. Then ten more of theirs come, and each fails that gets the last node. Returns
/// how many have failed.
fn failures_on_the_last_node(site: &mut Site, users: &[u32]) -> usize {
    let mut users = users.iter().copied().cycle();
    for uid in users.by_ref().take(NODES as usize - 1) {
        site.start(of_user(uid));
    }
    site.scene.later(10_000);
    let mut failures = 0;
    for uid in users.take(10) {
        let sluid = site.start(of_user(uid));
        if !site.nodes_of(sluid).is_empty() {
            site.finish(sluid, FAILED);
            failures += 1;
        }
    }
    failures
}

#[test]
fn a_node_that_fails_the_jobs_of_two_users_is_drained_after_four() {
    let mut site = Site::new(SUSPECTS);
    assert_eq!(failures_on_the_last_node(&mut site, &[ALICE, BOB]), 4);
    let reason = &site.scene.cluster.nodes.get(5).unwrap().row.reason;
    assert_eq!(
        (reason.as_str(), site.faults_of(5)),
        ("Fails jobs: 6,7,8,9 of 2 users failed at once", vec![FaultKind::FailedJobs])
    );
}

#[test]
fn no_user_alone_drains_a_node() {
    assert_eq!(failures_on_the_last_node(&mut Site::new(SUSPECTS), &[ALICE]), 10, "one user has drained a node");
}

#[test]
fn no_node_is_drained_unless_the_site_asks() {
    assert_eq!(failures_on_the_last_node(&mut Site::new(""), &[ALICE, BOB]), 10);
}

#[test]
fn jobs_that_fail_everywhere_drain_no_node() {
    let mut site = Site::new(SUSPECTS);
    for uid in [ALICE, BOB].repeat(5) {
        let sluid = site.start(of_user(uid));
        assert_eq!(site.nodes_of(sluid), [0]);
        site.finish(sluid, FAILED);
    }
}

#[test]
fn only_a_small_part_of_the_nodes_is_drained() {
    let mut site = Site::new(SUSPECTS);
    failures_on_the_last_node(&mut site, &[ALICE, BOB]);
    let on_fifth = |site: &Site| site.scene.cluster.nodes.get(4).unwrap().allocations.keys().next().copied();
    let mut failures = 0;
    while let Some(sluid) = on_fifth(&site) {
        site.finish(sluid, FAILED);
        failures += 1;
    }
    assert_eq!((failures, site.faults_of(4)), (7, vec![]));
}

/// A job of root has all nodes but the last, and ten jobs of two users wait. Each fails that gets the last node. Returns how
/// many have failed.
fn failures_in_a_full_cluster(site: &mut Site) -> usize {
    site.start(changed(plain(NODES - 1), |spec| spec.identity.uid = 0));
    for uid in [ALICE, BOB].repeat(5) {
        site.scene.submit(of_user(uid));
    }
    site.schedule();
    let on_last = |site: &Site| site.scene.cluster.nodes.get(5).unwrap().allocations.keys().next().copied();
    let mut failures = 0;
    while let Some(sluid) = on_last(site) {
        site.finish(sluid, FAILED);
        failures += 1;
    }
    failures
}

fn is_drained_after_the_pause(site: &mut Site) -> bool {
    site.scene.later(120_000);
    site.scene.lead(Body::ResumeNodes(Default::default()));
    site.scene.cluster.nodes.get(5).unwrap().row.drain
}

#[test]
fn a_node_only_pauses_if_the_failed_jobs_have_not_run_elsewhere() {
    let mut site = Site::new(SUSPECTS);
    assert_eq!(failures_in_a_full_cluster(&mut site), 4);
    let reason = &site.scene.cluster.nodes.get(5).unwrap().row.reason;
    assert_eq!(reason, "Fails jobs, perhaps: 2,3,4,5 of 2 users failed at once");
    assert!(!is_drained_after_the_pause(&mut site));
}

#[test]
fn the_end_of_a_pause_does_not_end_the_drain_of_an_operator() {
    let mut site = Site::new(SUSPECTS);
    failures_in_a_full_cluster(&mut site);
    site.set_state(5, "DRAIN");
    assert!(is_drained_after_the_pause(&mut site));
}

#[test]
fn the_end_of_a_pause_does_not_end_the_fault_of_a_gpu() {
    let mut site = Site::new(SUSPECTS);
    failures_in_a_full_cluster(&mut site);
    site.fail_gpu(5);
    assert!(!is_drained_after_the_pause(&mut site));
    let row = &site.scene.cluster.nodes.get(5).unwrap().row;
    assert_eq!((row.fail, row.reason.as_str()), (true, "Xid 79"));
}

#[test]
fn jobs_that_share_only_their_name_with_a_good_one_drain_no_node() {
    let mut site = Site::new(SUSPECTS);
    for uid in [ALICE, BOB] {
        site.start(of_user(uid));
    }
    site.scene.later(10_000);
    for uid in [ALICE, BOB].repeat(3) {
        let mistyped = site.start(changed(of_user(uid), |spec| spec.exec.args = vec!["pyhton".into()]));
        site.finish(mistyped, FAILED);
    }
    assert_eq!(site.drained(), [0; 0]);
}

#[test]
fn jobs_that_did_well_only_on_the_same_node_drain_no_node() {
    let mut site = Site::new(SUSPECTS);
    for uid in [ALICE, BOB] {
        let sluid = site.start(of_user(uid));
        site.finish(sluid, 0);
    }
    for uid in [ALICE, BOB].repeat(3) {
        let sluid = site.start(of_user(uid));
        assert_eq!(site.nodes_of(sluid), [0]);
        site.finish(sluid, FAILED);
    }
    assert_eq!(site.drained(), [0; 0]);
}

#[test]
fn a_job_that_runs_well_speaks_for_its_node() {
    let of_user = |uid| changed(of_user(uid), |spec| spec.policy.partitions = "debug".to_owned());
    for (has_neighbour, failures) in [(false, 4), (true, 10)] {
        let mut site =
            Site::new(&format!("{SUSPECTS}\nNodeName=n[7-9] CPUs=2 RealMemory=1000\nPartitionName=debug Nodes=ALL"));
        for node in NODES..NODES + 3 {
            site.scene.register(node, "boot-1", 1);
        }
        if has_neighbour {
            site.scene.run(of_user(0), &[(NODES, 0b10)]);
        }
        for (node, uid) in [(NODES + 1, ALICE), (NODES + 2, BOB)] {
            site.scene.run(of_user(uid), &[(node, 1)]);
        }
        site.scene.later(10_000);
        let mut failed = 0;
        for uid in [ALICE, BOB].repeat(5) {
            if site.drained().is_empty() {
                let sluid = site.scene.run(of_user(uid), &[(NODES, 1)]);
                site.finish(sluid, FAILED);
                failed += 1;
            }
        }
        assert_eq!(failed, failures);
    }
}

#[test]
fn a_test_job_neither_adds_a_failure_nor_clears_one() {
    let mut site = Site::new(SUSPECTS);
    let test = changed(of_user(0), |spec| spec.request.is_test = true);
    for (spec, status) in [(of_user(ALICE), FAILED), (test.clone(), FAILED), (test, 0)] {
        let sluid = site.start(spec);
        site.finish(sluid, status);
        let record = site.scene.cluster.nodes.get(0).unwrap().row.fault_record.as_ref();
        assert_eq!(record.unwrap().quick_failures.len(), 1);
    }
}
