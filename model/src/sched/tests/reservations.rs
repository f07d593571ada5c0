//! Reservations as Slurm 22.05.8 has them: each test says in its words what was seen there.

use muster_dialect::errno::SlurmError;
use muster_proto::durable::{
    AdvanceReservations, DeleteReservation, JobSpec, NameListChange, NextOccurrence, PutReservation,
    ReservationFlag as Flag, UpdatePartition, WantedDevices, command::Body, name_list_change::How,
};

use crate::cluster::Outcome;
use crate::cluster::testing::{ALICE, BOB, CONF, Scene, batch, changed};
use crate::sched::{Limits, Standing};

const MINUTE_MS: u64 = 60_000;

fn names(names: &[(&str, u32)]) -> Option<NameListChange> {
    let (names, uids) = names.iter().map(|(name, uid)| ((*name).to_owned(), *uid)).unzip();
    Some(NameListChange { names, uids, ..NameListChange::default() })
}

/// On some nodes for alice, from now on for ten minutes.
fn on(name: &str, nodes: &str) -> PutReservation {
    PutReservation {
        name: name.into(),
        create: true,
        start_ms: Some(1_000_000),
        duration_s: Some(600),
        nodes: Some(nodes.into()),
        users: names(&[("alice", ALICE)]),
        ..PutReservation::default()
    }
}

fn flagged(put: PutReservation, flags: &[Flag]) -> PutReservation {
    PutReservation { add_flags: flags.iter().map(|flag| (*flag).into()).collect(), ..put }
}

fn update(name: &str) -> PutReservation {
    PutReservation { name: name.into(), ..PutReservation::default() }
}

fn up() -> Scene {
    Scene::up_with(&CONF.replace("matlab:2", "matlab:4"))
}

/// The job of a user with these nodes, a time limit in minutes, and a reservation.
fn job(user: u32, nodes: &str, minutes: u32, reservation: &str) -> JobSpec {
    changed(batch(), |spec| {
        spec.identity.uid = user;
        spec.request.required_nodes = nodes.into();
        spec.request.mem_per_cpu_mib = Some(100);
        spec.timing.time_limit_s = Some(minutes * 60);
        spec.policy.reservation = reservation.into();
    })
}

impl Scene {
    fn put(&mut self, put: PutReservation) -> Result<String, String> {
        match self.client(0, Body::PutReservation(put)) {
            Outcome::Done(answer) => Ok(answer.message),
            Outcome::Rejected(answer) => Err(SlurmError::new(answer.error).text()),
            other => panic!("{other:?}"),
        }
    }

    fn reserve(&mut self, put: PutReservation) {
        self.put(put).expect("it is possible");
    }

    fn delete(&mut self, name: &str) -> Outcome {
        self.client(0, Body::DeleteReservation(DeleteReservation { name: name.into(), groups: Vec::new() }))
    }

    fn refusal(&mut self, spec: JobSpec) -> String {
        match self.try_submit(spec) {
            Outcome::Rejected(answer) => SlurmError::new(answer.error).text(),
            other => panic!("{other:?}"),
        }
    }

    /// Does what time has brought, as the leader does. A repetition is a day later.
    fn advance(&mut self) {
        let due = self.cluster.reservations_due(self.now_ms);
        let next = |row: &muster_proto::durable::ReservationRow| NextOccurrence {
            name: row.name.clone(),
            start_ms: row.start_ms + 24 * 60 * MINUTE_MS,
        };
        let reservations = due.iter().map(next).collect();
        self.lead(Body::AdvanceReservations(AdvanceReservations { reservations }));
    }

    /// One scheduling cycle. All of the plan must be accepted.
    fn schedule(&mut self) {
        let plan = Standing::of(&self.cluster).plan(&Limits::default());
        let accepted = plan.placements.len() as u32;
        let outcome = self.lead(Body::CommitPlan(plan));
        assert_eq!(outcome, Outcome::Planned { accepted, refused: Vec::new() });
    }

    /// `n2` for a job that runs there, else why it waits.
    fn place_of(&self, sluid: u64) -> String {
        let job = self.job(sluid);
        let nodes = job.live_attempt().into_iter().flat_map(|attempt| &attempt.nodes);
        let nodes: Vec<String> = nodes.map(|part| format!("n{}", part.node + 1)).collect();
        match (nodes.is_empty(), job.row.reason_detail.is_empty()) {
            (false, _) => nodes.join(","),
            (true, true) => job.reason().text().to_owned(),
            (true, false) => job.row.reason_detail.clone(),
        }
    }

    fn row(&self, name: &str) -> &muster_proto::durable::ReservationRow {
        self.cluster.reservations.row(name).expect("it exists")
    }

    /// Node numbers and reserved cores, 0 for whole nodes.
    fn parts(&self, name: &str) -> Vec<(u32, u32)> {
        self.row(name).nodes.iter().map(|part| (part.node + 1, part.cores)).collect()
    }

    fn flags(&self, name: &str) -> Vec<Flag> {
        self.row(name).flags().collect()
    }
}

const RESERVED: &str = "ReqNodeNotAvail, May be reserved for other job";
const MAINTENANCE: &str = "ReqNodeNotAvail, Reserved for maintenance";

#[test]
fn only_jobs_that_name_the_reservation_run_on_its_nodes() {
    let mut scene = up();
    scene.reserve(on("r1", "n2"));
    let inside = scene.submit(job(ALICE, "", 5, "r1"));
    let (other, own) = (scene.submit(job(BOB, "n2", 5, "")), scene.submit(job(ALICE, "n2", 5, "")));
    let anywhere = scene.submit(job(BOB, "", 5, ""));
    scene.schedule();
    assert_eq!([inside, other, own, anywhere].map(|it| scene.place_of(it)), ["n2", RESERVED, RESERVED, "n1"]);
    assert_eq!(scene.refusal(job(BOB, "", 5, "r1")), "Access denied to requested reservation");
    assert_eq!(scene.refusal(job(ALICE, "", 5, "nosuch")), "Requested reservation is invalid");
    assert_eq!(scene.refusal(job(ALICE, "n3", 5, "r1")), "Requested node configuration is not available");
    let two = changed(job(ALICE, "", 5, "r1"), |spec| (spec.request.min_nodes, spec.request.ntasks) = (2, 2));
    assert_eq!(scene.refusal(two), "Requested node configuration is not available");
    assert!(matches!(scene.delete("r1"), Outcome::Rejected(answer) if answer.error == 2055));
    scene.held(inside, 1);
    scene.cancel(ALICE, 1);
    scene.released(inside, 1);
    assert!(matches!(scene.delete("r1"), Outcome::Done(_)));
    scene.schedule();
    assert_eq!([other, own].map(|it| scene.place_of(it)), ["n2", "n2"]);
    assert!(matches!(scene.delete("r1"), Outcome::Rejected(answer) if answer.error == 2053));
}

#[test]
fn before_it_begins_only_jobs_run_there_that_end_in_time() {
    let mut scene = up();
    scene.reserve(PutReservation { start_ms: Some(1_000_000 + 5 * MINUTE_MS), ..on("r1", "n1") });
    let inside = scene.submit(job(ALICE, "", 3, "r1"));
    let (long, short) = (scene.submit(job(BOB, "n1", 10, "")), scene.submit(job(BOB, "n1", 3, "")));
    scene.schedule();
    assert_eq!([inside, long, short].map(|it| scene.place_of(it)), ["Reservation", RESERVED, "n1"]);
    scene.reserve(PutReservation { start_ms: Some(1_000_000 + 60 * MINUTE_MS), ..update("r1") });
    scene.schedule();
    assert_eq!([inside, long].map(|it| scene.place_of(it)), ["Reservation", "n1"]);
    scene.later(60 * MINUTE_MS);
    let started = PutReservation { start_ms: Some(9_000_000), ..update("r1") };
    assert_eq!(scene.put(started), Err("Reservation already started".to_owned()));
    scene.schedule();
    assert_eq!(scene.place_of(inside), "n1");
}

#[test]
fn what_a_reservation_must_have() {
    let mut scene = up();
    scene.reserve(on("r1", "n2"));
    let mut refused = |put| scene.put(put).unwrap_err();
    assert_eq!(refused(on("r1", "n3")), "Duplicate reservation name");
    assert_eq!(refused(on("r2", "n2")), "Requested reservation overlaps with another reservation");
    assert_eq!(refused(on("r2", "nosuch")), "Invalid node name specified");
    assert_eq!(
        refused(PutReservation { users: None, ..on("r2", "n3") }),
        "Reservation request lacks users, groups or accounts"
    );
    assert_eq!(refused(PutReservation { start_ms: Some(1), ..on("r2", "n3") }), "Invalid time specified");
    assert_eq!(refused(PutReservation { duration_s: None, ..on("r2", "n3") }), "Invalid time specified");
    let partition = Some("nosuch".to_owned());
    assert_eq!(refused(PutReservation { partition, ..on("r2", "n3") }), "Invalid partition name specified");
    let groups = names(&[("bio", 0)]);
    assert!(refused(PutReservation { groups, ..on("r2", "n3") }).contains("only one or the other"));
    assert_eq!(refused(update("nosuch")), "Requested reservation is invalid");
    let counted = PutReservation { nodes: None, node_counts: vec![1], ..on("r2", "") };
    assert_eq!(refused(flagged(counted, &[Flag::SpecNodes])), "Requested operation not supported on this system");
    let by_user = scene.client(ALICE, Body::PutReservation(on("r2", "n3")));
    assert!(matches!(by_user, Outcome::Rejected(_)));
}

#[test]
fn a_reservation_without_a_name_is_called_after_its_first_user_or_account() {
    let mut scene = up();
    scene.reserve(on("r1", "n4"));
    let counted = PutReservation { nodes: None, node_counts: vec![1], ..on("", "") };
    assert_eq!(scene.put(counted.clone()), Ok("alice_2".to_owned()));
    assert_eq!((scene.parts("alice_2"), scene.row("alice_2").partition.as_str()), (vec![(1, 0)], "debug"));
    let of_account = PutReservation { users: None, accounts: names(&[("pa", 0)]), ..counted.clone() };
    assert_eq!(scene.put(of_account), Ok("pa_3".to_owned()));
}

#[test]
fn from_level_15_a_reservation_for_more_nodes_than_there_are_is_refused() {
    let counted = |name, count| PutReservation { nodes: None, node_counts: vec![count], ..on(name, "") };
    let mut scene = Scene::up_at(14, CONF);
    scene.reserve(counted("r1", 9));
    assert_eq!(scene.parts("r1").len(), 4);
    scene.delete("r1");
    scene.raise_level();
    assert_eq!(scene.put(counted("r2", 5)), Err("Requested nodes are busy".to_owned()));
    scene.reserve(counted("r2", 4));
}

#[test]
fn users_nodes_duration_and_flags_of_a_running_reservation_change() {
    let mut scene = up();
    scene.reserve(on("r1", "n2"));
    let users = |how: How, list: &[(&str, u32)]| names(list).map(|it| NameListChange { how: how.into(), ..it });
    scene.reserve(PutReservation { users: users(How::Add, &[("bob", BOB)]), ..update("r1") });
    scene.submit(changed(job(BOB, "", 5, "r1"), |spec| spec.policy.account = "pa".into()));
    scene.reserve(PutReservation { users: users(How::Remove, &[("alice", ALICE)]), ..update("r1") });
    assert_eq!(scene.row("r1").users.iter().map(|user| user.name.as_str()).collect::<Vec<_>>(), ["bob"]);
    scene.reserve(PutReservation { duration_s: Some(1_200), ..update("r1") });
    assert_eq!(scene.row("r1").end_ms, 1_000_000 + 20 * MINUTE_MS);
    scene.reserve(PutReservation { nodes: Some("n2,n3".into()), ..update("r1") });
    scene.reserve(flagged(update("r1"), &[Flag::Maint]));
    assert_eq!((scene.parts("r1"), scene.flags("r1")), (vec![(2, 0), (3, 0)], vec![Flag::Maint, Flag::SpecNodes]));
    let accounts = names(&[("pa", 0)]);
    scene.reserve(PutReservation { users: users(How::Set, &[]), accounts, ..update("r1") });
    assert!(scene.row("r1").users.is_empty() && scene.row("r1").accounts == ["pa"]);
}

#[test]
fn at_the_end_running_jobs_time_out_and_waiting_ones_are_held() {
    let mut scene = up();
    scene.reserve(on("r1", "n2"));
    scene.reserve(flagged(on("r2", "n3"), &[Flag::NoHoldJobsAfter]));
    let whole = |reservation| changed(job(ALICE, "", 60, reservation), |spec| spec.request.ntasks = 4);
    let [runs, waits, runs_too, goes_on] = ["r1", "r1", "r2", "r2"].map(|reservation| scene.submit(whole(reservation)));
    scene.schedule();
    assert_eq!([runs, runs_too].map(|it| scene.place_of(it)), ["n2", "n3"]);
    scene.later(11 * MINUTE_MS);
    scene.advance();
    assert_eq!(scene.job(runs).state().long(), "TIMEOUT");
    assert_eq!(
        (scene.long_state(waits), scene.place_of(waits)),
        ("RESV_DEL_HOLD", "Reservation r1 was deleted".into())
    );
    assert!(scene.cluster.reservations.rows().next().is_none());
    scene.schedule();
    assert_eq!((scene.place_of(goes_on), scene.job(goes_on).spec().policy.reservation.as_str()), ("n1".into(), ""));
}

#[test]
fn reserved_cores_leave_the_others_of_the_node_free() {
    let mut scene = up();
    scene.reserve(PutReservation { core_counts: vec![2, 3], ..on("r1", "n[1-2]") });
    assert_eq!(scene.parts("r1"), [(1, 2), (2, 3)]);
    let tasks = |user, count, reservation: &str| {
        changed(job(user, if reservation.is_empty() { "n2" } else { "" }, 5, reservation), |spec| {
            (spec.request.ntasks, spec.request.max_nodes) = (count, 1);
        })
    };
    let [first, second] = [1, 1].map(|count| scene.submit(tasks(BOB, count, "")));
    let inside = scene.submit(tasks(ALICE, 3, "r1"));
    scene.schedule();
    assert_eq!([first, inside].map(|it| scene.place_of(it)), ["n2", "n2"]);
    assert_ne!(scene.place_of(second), "n2");
    scene.delete("r1");
    let cores = PutReservation { nodes: None, core_counts: vec![2], node_counts: vec![1], ..on("r2", "") };
    scene.reserve(PutReservation { features: Some("slow".into()), ..cores });
    assert_eq!(scene.parts("r2"), [(3, 2)]);
}

#[test]
fn maintenance_and_overlap_take_nodes_that_are_reserved() {
    let mut scene = up();
    scene.reserve(on("r1", "n1"));
    scene.reserve(flagged(on("r2", "n1"), &[Flag::Overlap]));
    let root = PutReservation { users: names(&[("root", 0)]), ..on("r3", "ALL") };
    scene.reserve(flagged(root, &[Flag::Maint]));
    assert_eq!(scene.flags("r3"), [Flag::Maint, Flag::SpecNodes, Flag::AllNodes]);
    let (inside, outside) = (scene.submit(job(ALICE, "", 5, "r1")), scene.submit(job(BOB, "", 5, "")));
    scene.schedule();
    assert_eq!([inside, outside].map(|it| scene.place_of(it)), [MAINTENANCE, MAINTENANCE]);
    scene.delete("r3");
    scene.delete("r2");
    scene.schedule();
    assert_eq!([inside, outside].map(|it| scene.place_of(it)), ["n1", "n2"]);
}

#[test]
fn a_node_with_a_running_job_is_reserved_after_its_end_or_with_ignore_jobs() {
    let mut scene = up();
    let runs = scene.submit(job(BOB, "n1", 10, ""));
    scene.schedule();
    scene.held(runs, 0);
    assert_eq!(scene.put(on("r1", "n1")), Err("Requested nodes are busy".to_owned()));
    scene.reserve(PutReservation { start_ms: Some(1_000_000 + 11 * MINUTE_MS), ..on("r2", "n1") });
    scene.reserve(flagged(on("r3", "n1"), &[Flag::IgnoreJobs]));
    scene.schedule();
    assert_eq!(scene.place_of(runs), "n1");
}

#[test]
fn a_repeating_reservation_begins_again_and_can_skip() {
    let mut scene = up();
    scene.reserve(flagged(on("r1", "n1"), &[Flag::Daily]));
    let day_ms = 24 * 60 * MINUTE_MS;
    scene.reserve(PutReservation { skip: true, skip_to_ms: 1_000_000 + day_ms, ..update("r1") });
    assert_eq!((scene.row("r1").start_ms, scene.row("r1").end_ms), (1_000_000 + day_ms, 1_600_000 + day_ms));
    let waits = scene.submit(job(ALICE, "", 5, "r1"));
    scene.later(day_ms + 11 * MINUTE_MS);
    scene.advance();
    assert_eq!(scene.row("r1").start_ms, 1_000_000 + 2 * day_ms);
    scene.schedule();
    assert_eq!(scene.place_of(waits), "Reservation");
    // Half an hour before the second occurrence, on the same node.
    scene.now_ms = 1_000_000 + 2 * day_ms - 30 * MINUTE_MS;
    let meets = PutReservation { start_ms: Some(scene.now_ms), duration_s: Some(3_600), ..on("r2", "n1") };
    assert!(scene.put(meets).unwrap_err().contains("overlaps"));
    let once = PutReservation { skip: true, skip_to_ms: 1, ..update("r1") };
    assert!(scene.put(once).unwrap_err().contains("not skipable"));
}

#[test]
fn reserved_licenses_are_for_the_reservation_and_its_jobs_run_anywhere() {
    let mut scene = up();
    let licenses = |text: &str| PutReservation { nodes: None, licenses: Some(text.into()), ..on("r1", "") };
    assert_eq!(
        scene.put(flagged(licenses("matlab:9"), &[Flag::AnyNodes])),
        Err("Invalid license specification".into())
    );
    scene.reserve(flagged(licenses("matlab:3"), &[Flag::AnyNodes]));
    let with = |user, reservation, count| {
        changed(job(user, "", 5, reservation), |spec| spec.request.licenses = format!("matlab:{count}"))
    };
    let [two, one] = [2, 1].map(|count| scene.submit(with(BOB, "", count)));
    let inside = scene.submit(with(ALICE, "r1", 3));
    scene.schedule();
    assert_eq!([two, one, inside].map(|it| scene.place_of(it)), ["Licenses", "n1", "n1"]);
}

#[test]
fn the_nodes_follow_their_partition_and_nodes_that_fail_are_replaced() {
    let mut scene = up();
    let short = PutReservation { partition: Some("short".into()), start_ms: Some(9_000_000), ..on("r1", "ALL") };
    scene.reserve(flagged(short, &[Flag::PartNodes]));
    assert_eq!(scene.flags("r1"), [Flag::SpecNodes, Flag::PartNodes]);
    let keys = [("Nodes".to_owned(), "n[1-3]".to_owned())].into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "short".into(), keys, ..Default::default() }));
    assert_eq!(scene.parts("r1").len(), 3);
    scene.reserve(PutReservation { nodes: None, node_counts: vec![1], ..on("r2", "") });
    assert_eq!(scene.parts("r2"), [(1, 0)]);
    scene.lose(0);
    scene.advance();
    assert_eq!(scene.parts("r2"), [(2, 0)]);
    assert!(scene.cluster.reservations_due(scene.now_ms).is_empty());
}

#[test]
fn a_reservation_that_is_idle_for_too_long_is_purged() {
    let mut scene = up();
    scene.reserve(PutReservation { purge_after_s: Some(5), ..flagged(on("r1", "n1"), &[Flag::PurgeComp]) });
    scene.advance();
    let runs = scene.submit(job(ALICE, "", 5, "r1"));
    scene.schedule();
    scene.held(runs, 0);
    for _ in 0..2 {
        scene.later(6_000);
        scene.advance();
    }
    assert_eq!(scene.parts("r1"), [(1, 0)]);
    scene.cancel(ALICE, 1);
    scene.released(runs, 0);
    for _ in 0..2 {
        scene.advance();
        scene.later(6_000);
    }
    assert!(scene.cluster.reservations.rows().next().is_none());
}

#[test]
fn magnetic_reservations_attract_and_flexible_ones_lift_time_and_place() {
    let mut scene = up();
    scene.reserve(flagged(on("r1", "n4"), &[Flag::Magnetic]));
    let (attracted, other) = (scene.submit(job(ALICE, "", 5, "")), scene.submit(job(BOB, "", 5, "")));
    scene.schedule();
    assert_eq!([attracted, other].map(|it| scene.place_of(it)), ["n4", "n1"]);
    assert_eq!(scene.job(attracted).own_reservation(), Some("r1"));
    let later = PutReservation { start_ms: Some(1_000_000 + 5 * MINUTE_MS), ..on("r2", "n2") };
    scene.reserve(flagged(later, &[Flag::Flex]));
    let flexible = [("n2", 60), ("n3", 60)].map(|(node, minutes)| scene.submit(job(ALICE, node, minutes, "r2")));
    scene.schedule();
    assert_eq!(flexible.map(|it| scene.place_of(it)), ["n2", "n3"]);
}

#[test]
fn the_first_reservation_of_a_list_that_has_room_is_used() {
    let mut scene = up();
    scene.reserve(PutReservation { start_ms: Some(9_000_000), ..on("r1", "n1") });
    scene.reserve(on("r2", "n3"));
    let runs = scene.submit(job(ALICE, "", 5, "r1,r2"));
    scene.schedule();
    assert_eq!((scene.place_of(runs), scene.job(runs).own_reservation()), ("n3".into(), Some("r2")));
}

#[test]
fn nobody_uses_a_floating_reservation_and_long_jobs_never_start_before_it() {
    let mut scene = up();
    let ahead = PutReservation { start_ms: Some(1_000_000 + 10 * MINUTE_MS), ..on("r1", "n1") };
    scene.reserve(flagged(ahead, &[Flag::TimeFloat]));
    assert_eq!(scene.refusal(job(ALICE, "", 5, "r1")), "Access denied to requested reservation");
    scene.later(60 * MINUTE_MS);
    let (long, short) = (scene.submit(job(BOB, "n1", 20, "")), scene.submit(job(BOB, "n1", 5, "")));
    scene.schedule();
    assert_eq!([long, short].map(|it| scene.place_of(it)), [RESERVED, "n1"]);
}

#[test]
fn a_flexible_job_prefers_the_reserved_nodes_and_outlives_the_reservation() {
    let mut scene = up();
    scene.reserve(flagged(on("r1", "n3"), &[Flag::Flex]));
    let runs = scene.submit(job(ALICE, "", 60, "r1"));
    scene.schedule();
    scene.held(runs, 2);
    scene.later(11 * MINUTE_MS);
    scene.advance();
    assert_eq!((scene.place_of(runs), scene.long_state(runs)), ("n3".into(), "RUNNING"));
    assert!(scene.cluster.reservations.rows().next().is_none());
}

#[test]
fn licenses_are_reserved_once_and_take_no_nodes_along() {
    let mut scene = up();
    let licenses = |name| PutReservation { nodes: None, licenses: Some("matlab:3".into()), ..on(name, "") };
    assert_eq!(scene.put(licenses("r1")), Err("Invalid node name specified".into()));
    scene.reserve(flagged(licenses("r1"), &[Flag::AnyNodes]));
    let second = flagged(licenses("r2"), &[Flag::AnyNodes]);
    assert_eq!(scene.put(second.clone()), Err("Invalid license specification".into()));
    scene.reserve(PutReservation { start_ms: Some(1_000_000 + 10 * MINUTE_MS), ..second });
    assert_eq!(scene.put(PutReservation { longer_s: 60, ..update("r1") }), Err("Invalid license specification".into()));
}

#[test]
fn a_repetition_is_in_the_way_however_far_ahead() {
    let mut scene = up();
    scene.reserve(flagged(on("r1", "n1"), &[Flag::Daily]));
    let after = |minutes| PutReservation { start_ms: Some(1_000_000 + minutes * MINUTE_MS), ..on("r2", "n1") };
    assert!(scene.put(after(100 * 24 * 60 + 5)).unwrap_err().contains("overlaps"));
    scene.reserve(after(100 * 24 * 60 + 10));
}

#[test]
fn replace_keeps_idle_nodes_and_static_keeps_its_own() {
    let mut scene = up();
    let counted = |name| PutReservation { nodes: None, node_counts: vec![1], ..on(name, "") };
    assert_eq!(scene.put(flagged(on("r1", "n1"), &[Flag::Replace])), Err("Invalid node name specified".into()));
    scene.reserve(flagged(counted("r1"), &[Flag::Replace]));
    scene.reserve(flagged(counted("r2"), &[Flag::StaticAlloc, Flag::Overlap]));
    scene.submit(job(ALICE, "", 5, "r1"));
    scene.schedule();
    scene.lose(1);
    scene.advance();
    assert_eq!([scene.parts("r1"), scene.parts("r2")], [[(3, 0)], [(2, 0)]]);
}

#[test]
fn with_user_delete_its_users_may_delete_it_when_no_job_needs_it() {
    let mut scene = up();
    scene.reserve(PutReservation { users: None, groups: names(&[("alice", 0)]), ..on("r1", "n1") });
    let deletes = |scene: &mut Scene, user, group: &str| {
        let delete = DeleteReservation { name: "r1".into(), groups: vec![group.into()] };
        matches!(scene.client(user, Body::DeleteReservation(delete)), Outcome::Done(_))
    };
    assert!(!deletes(&mut scene, ALICE, "alice"));
    scene.reserve(flagged(update("r1"), &[Flag::UserDelete]));
    scene.submit(job(ALICE, "", 5, "r1"));
    assert!(!deletes(&mut scene, ALICE, "alice"));
    scene.cancel(ALICE, 1);
    assert!(!deletes(&mut scene, BOB, "bob") && deletes(&mut scene, ALICE, "alice"));
}

#[test]
fn with_user_resv_delete_its_users_may_delete_it_without_the_flag() {
    let mut scene = Scene::up_with(&format!("{CONF}SlurmctldParameters=user_resv_delete\n"));
    scene.reserve(PutReservation { users: None, groups: names(&[("alice", 0)]), ..on("r1", "n1") });
    let mut deletes = |user, group: &str| {
        let delete = DeleteReservation { name: "r1".into(), groups: vec![group.into()] };
        matches!(scene.client(user, Body::DeleteReservation(delete)), Outcome::Done(_))
    };
    assert!(!deletes(BOB, "bob"));
    assert!(deletes(ALICE, "alice"));
}

fn of_gpus(name: &str, count: u32, per_node: bool) -> PutReservation {
    let devices = Some(WantedDevices { name: "gpu".into(), r#type: String::new(), count, per_node });
    PutReservation { nodes: None, devices, ..on(name, "") }
}

#[test]
fn reserved_gpus_come_with_their_cores_and_from_nodes_that_have_them() {
    let mut scene = up();
    let busy = Err("Requested nodes are busy".to_owned());
    assert_eq!(scene.put(of_gpus("all", 5, false)), busy);
    scene.reserve(PutReservation { node_counts: vec![2], ..of_gpus("each", 1, true) });
    assert_eq!(scene.parts("each"), [(1, 2), (2, 2)]);
    assert_eq!(scene.put(of_gpus("pair", 2, true)), busy);
    scene.reserve(PutReservation { nodes: Some("n2".into()), core_counts: vec![1], ..of_gpus("last", 1, false) });
    assert_eq!(scene.parts("last"), [(2, 1)]);
    assert_eq!(scene.put(PutReservation { nodes: Some("n2".into()), ..of_gpus("more", 1, false) }), busy);
    assert!(scene.put(PutReservation { nodes: Some("n3".into()), ..update("last") }).is_err());
}

#[test]
fn a_reserved_gpu_is_kept_for_the_jobs_of_its_reservation() {
    let mut scene = up();
    scene.reserve(PutReservation { nodes: Some("n1".into()), ..of_gpus("r1", 1, false) });
    let with_gpus = |user, count: u32, reservation| {
        changed(job(user, "n1", 5, reservation), |it| it.request.tres_per_node = format!("gres:gpu:{count}"))
    };
    let (too_many, other) = (scene.submit(with_gpus(BOB, 2, "")), scene.submit(with_gpus(BOB, 1, "")));
    // Apply checks what the scheduler would plan without the reservation.
    let mut without = up();
    without.submit(with_gpus(BOB, 2, ""));
    let plan = Standing::of(&without.cluster).plan(&Limits::default());
    assert_eq!(plan.placements[0].sluid, too_many);
    let outcome = scene.lead(Body::CommitPlan(plan));
    assert!(format!("{outcome:?}").contains("reserv"), "{outcome:?}");
    scene.cancel(BOB, scene.job(too_many).row.job_id);
    let (second, own) = (scene.submit(with_gpus(BOB, 1, "")), scene.submit(with_gpus(ALICE, 1, "r1")));
    scene.schedule();
    assert_eq!([other, second, own].map(|it| scene.place_of(it) == "n1"), [true, false, true]);
}

#[test]
fn a_reservation_lets_in_the_jobs_of_its_qos_and_partitions() {
    let mut scene = Scene::up_with(&format!("{CONF}AccountingStorageType=accounting_storage/slurmdbd\n"));
    let list =
        |name: &str, excluded| Some(NameListChange { names: vec![name.into()], excluded, ..NameListChange::default() });
    let open = |name| PutReservation { users: None, ..on(name, "n1") };
    assert_eq!(
        scene.put(PutReservation { qos: list("none", false), ..open("r1") }),
        Err("Invalid qos specification".into())
    );
    assert!(scene.put(PutReservation { allowed_partitions: list("none", false), ..open("r1") }).is_err());
    let for_short = PutReservation { allowed_partitions: list("short", false), ..open("") };
    assert_eq!(scene.put(flagged(for_short, &[Flag::UserDelete])), Ok("resv_1".into()));
    let in_partitions = |names: &str| changed(job(BOB, "", 5, "resv_1"), |it| it.policy.partitions = names.into());
    let denied = "Access denied to requested reservation";
    assert_eq!(["debug", "short,debug"].map(|names| scene.refusal(in_partitions(names))), [denied, denied]);
    let delete = Body::DeleteReservation(DeleteReservation { name: "resv_1".into(), groups: Vec::new() });
    assert!(matches!(scene.client(BOB, delete), Outcome::Rejected(_)), "it is made for no user");
    let sluid = scene.submit(in_partitions("short"));
    scene.schedule();
    assert_eq!(scene.place_of(sluid), "n1");
    scene.reserve(PutReservation { qos: list("Normal", true), ..update("resv_1") });
    assert_eq!(scene.refusal(in_partitions("short")), denied);
}

#[test]
fn force_start_lets_a_repeating_reservation_begin_in_the_past_unless_it_is_over() {
    let past = |seconds| PutReservation { start_ms: Some(1_000), duration_s: Some(seconds), ..on("r", "n1") };
    let mut scene = up();
    assert!(scene.put(flagged(past(3_600), &[Flag::Daily])).is_err());
    assert!(scene.put(flagged(past(60), &[Flag::Daily, Flag::ForceStart])).is_err());
    scene.reserve(flagged(past(3_600), &[Flag::Daily, Flag::ForceStart]));
    assert_eq!(scene.flags("r"), [Flag::Daily, Flag::SpecNodes, Flag::ForceStart]);
}

#[test]
fn named_nodes_override_the_count_of_a_new_reservation_if_they_are_free() {
    let mut scene = up();
    scene.reserve(PutReservation { node_counts: vec![1], ..on("all", "n[1-2]") });
    scene.reserve(PutReservation { node_counts: vec![1], ..on("some", "n[2-4]") });
    assert_eq!(scene.parts("all"), [(1, 0), (2, 0)]);
    assert_eq!(scene.parts("some"), [(3, 0)]);
}

fn by_count(count: u32, features: &str) -> PutReservation {
    PutReservation { nodes: None, node_counts: vec![count], features: Some(features.into()), ..on("r", "") }
}

#[test]
fn counts_of_features_choose_the_nodes_and_their_substitutes() {
    let mut scene = up();
    assert_eq!(scene.put(by_count(3, "slow*3")), Err("Requested nodes are busy".into()));
    scene.reserve(by_count(1, "[fast*1&slow*1]"));
    assert_eq!(scene.parts("r"), [(1, 0), (3, 0)]);
    scene.lose(2);
    scene.advance();
    assert_eq!(scene.parts("r"), [(1, 0), (4, 0)]);
}

#[test]
fn a_substitute_comes_from_the_block_of_the_reservation() {
    let mut scene = up();
    let blocks = "[{block: a, nodes: 'n[1,3]'}, {block: b, nodes: 'n[2,4]'}]";
    scene.add_file("topology.yaml", &format!("- {{topology: t, cluster_default: true, block: {{blocks: {blocks}}}}}"));
    scene.reserve(by_count(1, ""));
    scene.lose(0);
    scene.advance();
    assert_eq!(scene.parts("r"), [(3, 0)]);
}

#[test]
fn devices_of_several_names_are_reserved_on_the_same_nodes() {
    let settings = "GresTypes=gpu,nic\nAccountingStorageTRES=gres/gpu,gres/nic";
    let mut scene = Scene::up_with(&CONF.replace("GresTypes=gpu", settings).replace("gpu:2", "gpu:2,nic:1"));
    let wanted = |name: &str, count| WantedDevices { name: name.into(), count, ..WantedDevices::default() };
    let with = |name: &str, other| PutReservation {
        nodes: None,
        devices: Some(wanted("gpu", 1)),
        further_devices: vec![other],
        ..on(name, "")
    };
    assert!(scene.put(with("r", wanted("nic", 2))).is_err() && scene.put(with("r", wanted("gpu", 1))).is_err());
    for (name, node) in [("first", 0), ("second", 1)] {
        scene.reserve(with(name, wanted("nic", 1)));
        let devices = Vec::from_iter(scene.row(name).devices.iter().map(|it| (it.node, it.name.as_str(), it.count)));
        assert_eq!(devices, [(node, "gpu", 1), (node, "nic", 1)]);
    }
}

#[test]
fn a_magnetic_reservation_draws_only_a_job_that_ends_within_it() {
    let mut scene = up();
    scene.reserve(flagged(on("r1", "n4"), &[Flag::Magnetic]));
    let with_minimum = changed(job(ALICE, "", 50, ""), |spec| spec.timing.time_min_s = 180);
    let jobs = [job(ALICE, "", 50, ""), with_minimum, job(ALICE, "n4", 50, ""), job(ALICE, "", 50, "r1")];
    let jobs = jobs.map(|it| scene.submit(it));
    scene.schedule();
    assert_eq!(jobs.map(|it| scene.place_of(it)), ["n1", "n1", RESERVED, "n4"]);

    // Its end does not end the jobs of a flexible one.
    scene.reserve(flagged(update("r1"), &[Flag::Flex]));
    scene.schedule();
    assert_eq!(scene.job(jobs[2]).own_reservation(), Some("r1"));
}

#[test]
fn a_job_that_has_waited_too_long_is_not_drawn_any_more() {
    let mut scene = up();
    scene.reserve(flagged(on("r1", "n4"), &[Flag::Magnetic]));
    let first = scene.submit(changed(job(ALICE, "n4", 5, ""), |spec| spec.request.ntasks = 4));
    let second = scene.submit(job(ALICE, "n4", 5, ""));
    scene.schedule();
    scene.later(6 * MINUTE_MS);
    scene.cancel(ALICE, scene.job(first).row.job_id);
    scene.released(first, 3);
    scene.schedule();
    assert_eq!(scene.place_of(second), RESERVED);
}

#[test]
fn root_and_the_slurm_user_may_use_every_reservation() {
    let mut scene = up();
    scene.reserve(on("r1", "n2"));
    let of_slurm = changed(job(BOB, "", 5, "r1"), |spec| spec.identity.user_name = "slurm".to_owned());
    let jobs = [job(0, "", 5, "r1"), of_slurm].map(|it| scene.submit(it));
    scene.schedule();
    assert_eq!(jobs.map(|it| scene.place_of(it)), ["n2", "n2"]);
    assert_eq!(scene.refusal(job(BOB, "", 5, "r1")), "Access denied to requested reservation");
}

#[test]
fn an_update_ends_a_reservation_at_once_and_never_in_the_past() {
    let ended_by = |change: fn(&mut PutReservation, u64)| {
        let mut scene = up();
        scene.reserve(on("r1", "n2"));
        scene.later(4 * MINUTE_MS);
        let mut put = update("r1");
        change(&mut put, scene.now_ms);
        scene.put(put).map(|_| scene.row("r1").end_ms == scene.cluster.now_ms())
    };
    assert_eq!(ended_by(|put, now_ms| put.end_ms = Some(now_ms)), Ok(true));
    assert_eq!(ended_by(|put, now_ms| put.end_ms = Some(now_ms - 30_000)), Ok(true));
    assert_eq!(ended_by(|put, _| put.duration_s = Some(60)), Ok(true));
    assert_eq!(ended_by(|put, _| put.longer_s = -1_200), Ok(true));
    assert_eq!(ended_by(|put, now_ms| put.end_ms = Some(now_ms - 100_000)), Err("Invalid time specified".to_owned()));
}

#[test]
fn a_maintenance_keeps_a_node_that_is_down() {
    let mut scene = up();
    let counted = PutReservation { nodes: None, node_counts: vec![1], ..on("r1", "") };
    scene.reserve(flagged(counted, &[Flag::Maint]));
    scene.lose(0);
    scene.advance();
    assert_eq!(scene.parts("r1"), [(1, 0)]);
}

#[test]
fn an_update_may_not_shut_out_the_owner_of_a_job() {
    let mut scene = up();
    scene.reserve(on("course", "n1"));
    let waits = scene.submit(job(ALICE, "", 5, "course"));
    let for_bob = || PutReservation { users: names(&[("bob", BOB)]), ..update("course") };
    assert_eq!(scene.put(for_bob()), Err("Requested reservation is in use".to_owned()));
    scene.reserve(PutReservation { users: names(&[("alice", ALICE), ("bob", BOB)]), ..update("course") });
    scene.cancel(ALICE, scene.job(waits).row.job_id);
    scene.reserve(for_bob());
}

#[test]
fn an_overlapping_reservation_takes_its_nodes_from_the_other_one() {
    let mut scene = up();
    scene.reserve(on("term", "n[1-2]"));
    scene.reserve(flagged(on("exam", "n1"), &[Flag::Overlap]));
    let jobs =
        [("n1", "term"), ("n2", "term"), ("n1", "exam")].map(|(node, name)| scene.submit(job(ALICE, node, 5, name)));
    scene.schedule();
    assert_eq!(jobs.map(|sluid| scene.job(sluid).live_attempt().is_some()), [false, true, true]);
}
