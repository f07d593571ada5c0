//! A job that recovers runs until a coming reservation begins. The jobs here have a time limit of a day.

use muster_dialect::state::Reason;
use muster_proto::durable::{
    DeleteReservation, EndCause, ExpireJobs, JobField, JobTarget, RequeueJob, UpdateJob, WarnSignal,
};

use super::*;

const DAY: u32 = 24 * 60;

/// The job has lost a node, an hour before a maintenance of all nodes.
fn struck(lines: &str, spec: JobSpec) -> (Site, u64) {
    let mut site = Site::new(lines);
    let sluid = site.start(spec);
    site.reserve("ALL", 60);
    site.strike(sluid);
    (site, sluid)
}

fn pass_minutes(site: &mut Site, minutes: u64) {
    site.scene.later(minutes * 60_000);
    let sluids = site.scene.cluster.due(site.scene.now_ms, 10);
    site.scene.lead(Body::ExpireJobs(ExpireJobs { sluids, ..ExpireJobs::default() }));
    site.schedule();
}

#[test]
fn a_restart_runs_until_the_reservation_and_is_requeued_with_its_full_limit() {
    for spec in [resuming(2), expedited(2)] {
        let (mut site, sluid) = struck("OverTimeLimit=30", spec);
        assert_eq!((site.nodes_of(sluid), site.runs_for(sluid)), (vec![0, 2], Some(60)));
        pass_minutes(&mut site, 60);
        assert_eq!(site.scene.job(sluid).newest_attempt().unwrap().cause(), EndCause::Requeued);
        site.release(sluid, &[0, 2]);
        pass_minutes(&mut site, 30);
        assert_eq!(site.runs_for(sluid), None);
        pass_minutes(&mut site, 31);
        assert_eq!(site.runs_for(sluid), Some(DAY));
        pass_minutes(&mut site, u64::from(DAY) + 30);
        site.release(
            sluid,
            &site.scene.job(sluid).newest_attempt().unwrap().nodes.iter().map(|it| it.node).collect::<Vec<_>>(),
        );
        assert_eq!(site.scene.long_state(sluid), "TIMEOUT");
    }
}

#[test]
fn nothing_else_is_shortened() {
    let (mut site, sluid) = struck("", plain(2));
    let new = site.start(resuming(2));
    pass_minutes(&mut site, 5);
    assert_eq!([sluid, new].map(|sluid| site.runs_for(sluid)), [None, None]);

    let (site, sluid) = struck("", changed(resuming(2), |spec| spec.timing.time_min_s = 7_200));
    assert_eq!(site.runs_for(sluid), None, "below its --time-min");
}

#[test]
fn a_job_waits_if_less_than_ten_minutes_are_left() {
    for (minutes, limit) in [(9, None), (10, Some(10))] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(2));
        site.reserve("ALL", minutes);
        site.strike(sluid);
        assert_eq!(site.runs_for(sluid), limit);
        assert_eq!(site.scene.job(sluid).reason() == Reason::ReqNodeNotAvail, limit.is_none());
    }
}

#[test]
fn a_job_takes_the_nodes_that_stay_free_for_longest() {
    for (second, expected) in [("n6", (vec![3, 4], Some(DAY))), ("n[4-6]", (vec![3, 4], Some(300)))] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(1));
        let wide = site.start(resuming(2));
        site.reserve("n[1-3]", 60);
        site.reserve(second, 300);
        site.set_state(1, "DOWN");
        site.set_state(2, "DOWN");
        site.release(wide, &[1, 2]);
        assert_eq!((site.nodes_of(wide), site.runs_for(wide)), expected);
        assert_eq!(site.runs_for(sluid), Some(DAY));
    }
}

#[test]
fn a_floating_reservation_shortens_nothing() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(2));
    let mut floating = PutReservation { nodes: Some("ALL".to_owned()), ..maintenance() };
    floating.add_flags.push(ReservationFlag::TimeFloat.into());
    site.reserve_with(60, floating);
    site.strike(sluid);
    assert_eq!(site.runs_for(sluid), None);
}

#[test]
fn a_job_is_still_shortened_when_it_keeps_no_nodes_any_more() {
    let (mut site, sluid) = struck("", resuming(6));
    pass_minutes(&mut site, 20);
    site.set_state(5, "RESUME");
    site.schedule();
    assert_eq!(site.runs_for(sluid), Some(40));
}

#[test]
fn a_job_leaves_a_failing_node_before_a_maintenance() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(2));
    site.reserve("ALL", 60);
    site.set_state(1, "FAIL");
    site.schedule();
    site.release(sluid, &[0, 1]);
    assert_eq!((site.nodes_of(sluid), site.runs_for(sluid)), (vec![0, 2], Some(60)));
}

#[test]
fn a_shortened_run_recovers_again() {
    let (mut site, sluid) = struck("", resuming(2));
    pass_minutes(&mut site, 20);
    site.strike(sluid);
    assert_eq!(site.runs_for(sluid), Some(40));
    assert_eq!(site.scene.job(sluid).newest_attempt().unwrap().asked_limit_s, DAY * 60);
}

#[test]
fn a_script_that_exits_is_requeued_only_after_its_signal() {
    let warn = |batch_only| Some(WarnSignal { signal: 10, seconds_before: 120, batch_only });
    let cases = [
        (warn(true), 59, "PENDING"),
        (warn(true), 57, "COMPLETED"),
        (warn(false), 59, "COMPLETED"),
        (None, 59, "COMPLETED"),
    ];
    for (warn, minutes, state) in cases {
        let (mut site, sluid) = struck("", changed(resuming(2), |spec| spec.timing.warn = warn));
        pass_minutes(&mut site, minutes);
        site.finish(sluid, 0);
        assert_eq!(site.scene.long_state(sluid), state, "{warn:?} after {minutes} minutes");
    }
}

#[test]
fn only_a_limit_that_is_set_as_a_whole_ends_the_job() {
    for (field, state) in [(JobField::TimeLimit, "TIMEOUT"), (JobField::TimeLimitLess, "PENDING")] {
        let (mut site, sluid) = struck("", resuming(2));
        let update = UpdateJob {
            target: Some(JobTarget { sluid, ..JobTarget::default() }),
            fields: vec![field.into()],
            spec: Some(changed(batch(), |spec| spec.timing.time_limit_s = Some(1_800))),
            ..UpdateJob::default()
        };
        site.scene.client(ALICE, Body::UpdateJob(update));
        // Without a further reservation, the requeued job would start again at once.
        site.scene.later(25 * 60_000);
        site.reserve("ALL", 5);
        pass_minutes(&mut site, 5);
        site.release(sluid, &[0, 2]);
        assert_eq!(site.scene.long_state(sluid), state);
    }
}

#[test]
fn a_run_gets_the_time_that_its_reservation_no_longer_takes() {
    let (mut site, sluid) = struck("", resuming(2));
    let began_ms = site.scene.now_ms;
    pass_minutes(&mut site, 20);
    for (minutes, limit) in [(120, 120), (90, 120), (10, 120)] {
        let start_ms = Some(began_ms + minutes * 60_000 + 30_000);
        let put = PutReservation { name: "in60".to_owned(), start_ms, duration_s: Some(3_600), ..Default::default() };
        assert!(matches!(site.scene.client(0, Body::PutReservation(put)), Outcome::Done(_)));
        assert_eq!(site.runs_for(sluid), Some(limit), "moved to minute {minutes}");
    }
    site.scene.client(0, Body::DeleteReservation(DeleteReservation { name: "in60".to_owned(), groups: Vec::new() }));
    assert_eq!((site.runs_for(sluid), site.scene.job(sluid).shortened_until_ms()), (Some(DAY), None));
}

#[test]
fn a_run_that_has_had_its_signal_keeps_its_limit_and_is_requeued_at_its_exit() {
    let warn = |batch_only| Some(WarnSignal { signal: 10, seconds_before: 120, batch_only });
    let cases = [
        (warn(true), 59, 60, "PENDING"),
        (warn(true), 57, DAY, "COMPLETED"),
        (warn(false), 59, 60, "COMPLETED"),
        (None, 59, DAY, "COMPLETED"),
    ];
    for (warn, minutes, limit, state) in cases {
        let (mut site, sluid) = struck("", changed(resuming(2), |spec| spec.timing.warn = warn));
        pass_minutes(&mut site, minutes);
        let delete = DeleteReservation { name: "in60".to_owned(), groups: Vec::new() };
        site.scene.client(0, Body::DeleteReservation(delete));
        assert_eq!(site.runs_for(sluid), Some(limit), "{warn:?} after {minutes} minutes");
        // Without a further reservation, the requeued job would start again at once.
        site.reserve("ALL", 5);
        site.finish(sluid, 0);
        assert_eq!(site.scene.long_state(sluid), state, "{warn:?} after {minutes} minutes");
    }
}

#[test]
fn a_shortened_run_that_is_requeued_is_shortened_again() {
    let (mut site, sluid) = struck("", resuming(2));
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    site.scene.client(0, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    site.release(sluid, &[0, 2]);
    pass_minutes(&mut site, 5);
    assert_eq!(site.runs_for(sluid), Some(55));
}

#[test]
fn a_limit_that_reaches_into_the_reservation_by_seconds_is_shortened_too() {
    let mut site = Site::new("");
    let sluid = site.start(changed(resuming(2), |spec| spec.timing.time_limit_s = Some(3_600)));
    site.reserve("ALL", 60);
    site.scene.later(40_000);
    site.strike(sluid);
    assert_eq!(site.runs_for(sluid), Some(59));
}

#[test]
fn a_run_is_not_shortened_to_the_lead_of_its_signal() {
    let warn = Some(WarnSignal { signal: 10, seconds_before: 3_500, ..WarnSignal::default() });
    let (site, sluid) = struck("", changed(resuming(2), |spec| spec.timing.warn = warn));
    assert_eq!(site.runs_for(sluid), None);
}

#[test]
fn nodes_that_become_free_one_after_the_other_are_kept_for_a_shortened_run() {
    for waited_minutes in [0, 11] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(2));
        let lasting = |minutes: u32| changed(plain(2), |spec| spec.timing.time_limit_s = Some(minutes * 60));
        let one = |minutes| changed(lasting(minutes), |spec| spec.request = on_nodes(1).request);
        site.start(lasting(300));
        let [first, second] = [20, 30].map(|minutes| site.start(one(minutes)));
        let later = site.start(one(120));
        site.reserve("ALL", 600);
        site.set_state(0, "DOWN");
        site.set_state(1, "DOWN");
        site.release(sluid, &[0, 1]);
        pass_minutes(&mut site, waited_minutes);
        site.finish(first, 0);
        assert_eq!(site.runs_for(later), None);
        site.finish(second, 0);
        assert_eq!(site.nodes_of(sluid), [4, 5]);
    }
}

#[test]
fn a_shortened_run_keeps_the_advantages_of_a_restart() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(6));
    let other = site.start(plain(5));
    pass_minutes(&mut site, 180);
    site.reserve("ALL", 60);
    for _ in 0..2 {
        site.finish(sluid, FAILED);
        assert!(site.runs_for(sluid).is_some_and(|minutes| minutes <= 60), "a failure of its script");
        pass_minutes(&mut site, 15);
    }
    pass_minutes(&mut site, 30);
    site.release(sluid, &[0, 1, 2, 3, 4, 5]);
    pass_minutes(&mut site, 61);
    assert_eq!([sluid, other].map(|sluid| site.runs_for(sluid)), [Some(DAY), None], "after the maintenance");
}

#[test]
fn no_job_is_preempted_shortly_before_the_reservation() {
    for (minutes, state) in [(19, "RUNNING"), (21, "COMPLETING")] {
        let mut site = Site::new("PreemptType=preempt/partition_prio\nPreemptMode=CANCEL");
        let sluid = site.start(resuming(2));
        let victim = site.start(changed(plain(4), |spec| spec.policy.partitions = "low".to_owned()));
        site.reserve("ALL", minutes);
        site.strike(sluid);
        assert_eq!(site.scene.long_state(victim), state);
    }
}

#[test]
fn a_job_that_waits_for_the_end_of_a_reservation_keeps_no_nodes() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(6));
    site.reserve("ALL", 9);
    site.finish(sluid, FAILED);
    let short = site.start(small());
    assert_eq!([sluid, short].map(|sluid| site.runs_for(sluid)), [None, Some(3)]);
}
