//! `--auto-resume` and `--hang-timeout`: when a script starts again, and how often.

use muster_dialect::state::Reason;
use muster_proto::durable::EndHungJob;

use super::*;

#[test]
fn a_script_that_keeps_failing_at_once_is_held_after_max_batch_requeue() {
    let mut site = Site::new("MaxBatchRequeue=2");
    let sluid = site.start(resuming(2));
    for _ in 0..3 {
        assert_eq!(site.nodes_of(sluid), [0, 1]);
        site.finish(sluid, FAILED);
        site.sit_out_pause(sluid);
    }
    let job = site.scene.job(sluid);
    assert_eq!((job.is_held(), job.reason(), job.row.restarts), (true, Reason::JobHoldMaxRequeue, 3));
}

#[test]
fn a_script_that_fails_late_ends_after_its_max_restarts() {
    let mut site = Site::new("MaxBatchRequeue=0");
    let sluid = site.start(JobSpec { max_restarts: Some(2), ..resuming(2) });
    for _ in 0..3 {
        site.scene.later(3_600_000);
        site.finish(sluid, FAILED);
    }
    assert_eq!((site.scene.long_state(sluid), site.scene.job(sluid).row.restarts), ("FAILED", 2));
}

#[test]
fn a_job_cannot_keep_its_nodes_for_ever_by_failing_before_its_time_limit() {
    let mut site = Site::new("");
    let sluid = site.start(changed(resuming(6), |spec| spec.timing.time_limit_s = Some(3_600)));
    let other = site.start(small());
    for other_nodes in [vec![], vec![0]] {
        site.scene.later(3_000_000);
        site.finish(sluid, FAILED);
        assert_eq!(site.nodes_of(other), other_nodes);
    }
    assert_eq!(site.scene.job(sluid).reason(), Reason::BeginTime);
}

#[test]
fn a_job_avoids_the_node_whose_tasks_failed_first_twice_unless_it_needs_it() {
    for (nodes, last) in [(4, vec![0, 1, 3, 4]), (6, vec![0, 1, 2, 3, 4, 5])] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(nodes));
        for _ in 0..2 {
            assert!(site.nodes_of(sluid).contains(&2));
            let step = site.srun(sluid);
            site.scene.exit(sluid, 2, step, FAILED);
            site.scene.exit(sluid, 0, step, FAILED);
            site.finish(sluid, FAILED);
        }
        site.sit_out_pause(sluid);
        assert_eq!(site.nodes_of(sluid), last);
    }
}

#[test]
fn the_times_of_a_recovery_are_kept_and_counted_by_cause() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(4));
    site.scene.lose(2);
    site.release(sluid, &[0, 1, 3]);
    site.scene.later(2_000);
    site.confirm_dead(2);
    site.scene.later(1_000);
    site.schedule();
    let last = site.scene.job(sluid).row.recovery.as_ref().unwrap().last.clone().unwrap();
    let seconds = [last.over_ms - last.ended_ms, last.placed_ms - last.over_ms].map(|ms| ms / 1_000);
    assert_eq!((last.kind(), last.node.as_str(), seconds), (FaultKind::Silence, "n3", [2, 1]));
    let lost_ms = site.scene.cluster.meta().lost_node_ms[&FaultKind::Silence.into()];
    assert_eq!(lost_ms, 4 * (last.resumed_ms - last.began_ms));
    assert!(site.scene.reloaded().jobs == site.scene.cluster.jobs);
}

#[test]
fn a_hang_ends_the_attempt_only_after_its_time_without_a_suspension() {
    for (spec, state) in [(plain(2), "FAILED"), (resuming(2), "RUNNING")] {
        let mut site = Site::new("");
        let sluid = site.start(JobSpec { hang_timeout_s: 60, ..spec });
        let end =
            |site: &mut Site| site.scene.lead(Body::EndHungJob(EndHungJob { sluid, attempt: 1, quiet_ms: 60_000 }));
        site.scene.suspend(sluid, false);
        site.scene.later(600_000);
        site.scene.suspend(sluid, true);
        site.scene.later(59_000);
        assert!(matches!(end(&mut site), Outcome::Stale(_)));
        site.scene.later(1_000);
        assert!(matches!(end(&mut site), Outcome::Done(_)));
        assert_eq!(site.interruption(sluid).unwrap().kind(), FaultKind::Hang);
        site.release(sluid, &[0, 1]);
        assert_eq!(site.scene.long_state(sluid), state);
    }
}

#[test]
fn an_option_that_cannot_act_is_refused_by_name() {
    let refusal = |lines: &str, spec: JobSpec| match Site::new(lines).scene.try_submit(spec) {
        Outcome::Rejected(answer) => answer.message,
        other => panic!("{other:?}"),
    };
    assert!(refusal("SlurmctldParameters=cloud_dns", resuming(1)).contains("enable_expedited_requeue"));
    assert!(refusal("", JobSpec { requeue: Some(false), ..resuming(1) }).contains("--requeue"));
    assert!(refusal("", JobSpec { max_restarts: Some(3), ..plain(1) }).contains("--max-restarts"));
}
