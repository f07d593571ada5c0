//! A node that has failed a launch and stays in service gets no job of that user for a while.

use muster_dialect::state::Reason;
use muster_proto::durable::RecordRefused;

use super::automation::fail_all_epilogs;
use super::*;

const MINUTE_MS: u64 = 60_000;

/// The user has drained n1 to n3, which is the bound.
fn site_at_the_bound() -> Site {
    let mut site = Site::new("");
    let wide = site.start(plain(3));
    fail_all_epilogs(&mut site, wide);
    site
}

/// Starts a job of one node, and lets its prolog fail.
fn fail_prolog(site: &mut Site, spec: JobSpec) -> u64 {
    let sluid = site.start(spec);
    let node = site.nodes_of(sluid)[0];
    let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
    let report = RecordRefused { sluid, attempt: 1, node, epoch, ..RecordRefused::default() };
    site.scene.node(Body::RecordRefused(RecordRefused { prolog_failed: true, tombstone: true, ..report }));
    sluid
}

#[test]
fn the_epilog_after_a_failed_prolog_drains_beyond_the_bound() {
    let mut site = site_at_the_bound();
    let sluid = site.start(on_n4());
    let epoch = site.scene.cluster.nodes.get(3).unwrap().row.epoch;
    let report = RecordRefused { sluid, attempt: 1, node: 3, epoch, tombstone: true, ..RecordRefused::default() };
    let epilog_failure = "Epilog error".to_owned();
    site.scene.node(Body::RecordRefused(RecordRefused { prolog_failed: true, epilog_failure, ..report }));
    assert_eq!(site.drained(), [0, 1, 2, 3]);
}

fn on_n4() -> JobSpec {
    changed(plain(1), |spec| spec.request.required_nodes = "n4".into())
}

#[test]
fn the_node_gets_jobs_of_other_users_and_those_of_this_user_take_other_nodes() {
    let mut site = site_at_the_bound();
    let failed = fail_prolog(&mut site, plain(1));
    assert!(site.scene.job(failed).is_held());
    let own = [(); 3].map(|()| site.scene.submit(plain(1)));
    site.schedule();
    assert_eq!(own.map(|sluid| site.nodes_of(sluid)), [vec![4], vec![5], vec![]]);
    let of_bob = site.start(changed(plain(1), |spec| spec.identity.uid = BOB));
    assert_eq!((site.nodes_of(of_bob), site.drained().len()), (vec![3], 3));
}

#[test]
fn the_pause_lasts_five_minutes_and_doubles_and_only_the_first_job_is_held() {
    let mut site = site_at_the_bound();
    fail_prolog(&mut site, on_n4());
    for minutes in [5, 10, 20] {
        let waiting = site.scene.submit(on_n4());
        site.scene.later(minutes * MINUTE_MS - 1_000);
        site.schedule();
        assert_eq!(site.scene.job(waiting).reason(), Reason::ReqNodeNotAvail);
        site.scene.later(1_000);
        assert!(site.standing.is_due(site.scene.now_ms));
        site.schedule();
        assert_eq!(site.nodes_of(waiting), [3]);
        site.finish(waiting, 0);

        let failed = fail_prolog(&mut site, on_n4());
        assert!(!site.scene.job(failed).is_held());
        site.scene.cancel(ALICE, site.scene.job(failed).row.job_id);
    }
}

#[test]
fn a_restart_does_not_wait_for_the_node_and_a_resume_ends_the_pause() {
    let mut site = site_at_the_bound();
    let sluid = fail_prolog(&mut site, resuming(1));
    site.schedule();
    assert_eq!(site.nodes_of(sluid), [4]);
    site.set_state(3, "RESUME");
    let named = site.start(on_n4());
    assert_eq!(site.nodes_of(named), [3]);
}
