//! Later jobs start early only if that delays no earlier job.

use crate::sched::Limits;
use crate::sched::testing::{GOLDEN, World, licenses};

fn planned(world: World) -> Vec<String> {
    world.planned(&Limits::default())
}

/// n1 is full for 1,000 s. Job 1 then needs all four nodes.
fn one_waits() -> World {
    let mut world = World::golden();
    world.runs(9, "n1", 0b1111, 1_000);
    world.job(1, 100, "-N4 -n16 -t 600");
    world
}

#[test]
fn a_job_that_ends_in_time_starts_early() {
    let mut world = one_waits();
    world.job(2, 90, "-N1 -n4 -t 1000");
    assert_eq!(planned(world), ["2: n2:4c4t backfill", "1: Resources +1000s n[1-4]"]);
}

#[test]
fn a_job_that_would_delay_another_waits_and_is_told_until_when() {
    let mut world = one_waits();
    world.job(2, 90, "-N1 -n4 -t 1001");
    assert_eq!(planned(world), ["1: Resources +1000s n[1-4]", "2: Priority +1600s n1"]);
}

#[test]
fn no_job_delays_the_first_ones_of_a_partition() {
    let mut world = one_waits();
    world.job(2, 90, "-N2 -n8 -t 300");
    world.job(3, 80, "-N3 -n12 -t 600");
    world.job(4, 70, "-N1 -n4 -t 900");
    let first = ["2: n2:4c4t n3:4c4t backfill", "4: n4:4c4t backfill", "1: Resources +1000s n[1-4]"];
    assert_eq!(world.planned(&Limits::default())[..3], first);
    let plan = [
        "2: n2:4c4t n3:4c4t backfill",
        "1: Resources +1000s n[1-4]",
        "3: Priority +300s n[2-4]",
        "4: Priority +1600s n1",
    ];
    assert_eq!(world.planned(&Limits { reserved: 2, ..Limits::default() }), plan);
}

/// Each partition has a first job, however many wait in the others.
#[test]
fn nobody_delays_the_first_job_of_any_partition() {
    let mut world = World::of(GOLDEN, &["a Nodes=n[1-2]", "b Nodes=n[3-4]"]);
    world.runs(9, "n1", 0b1111, 1_000);
    world.runs(8, "n3", 0b1111, 1_000);
    for sluid in 1..=10 {
        world.job(sluid, 100, "-N2 -n8 -t 600 -p a");
    }
    world.job(11, 50, "-N2 -n8 -t 600 -p b");
    world.job(12, 40, "-N1 -n4 -t 1001 -p b");
    let starts = |world: &World| world.standing().plan(&Limits::default()).placements.len();
    assert_eq!(starts(&world), 0);
    world.waiting.remove(&11);
    assert_eq!(starts(&world), 1);
}

#[test]
fn a_reservation_takes_cores_and_not_the_whole_node() {
    let mut world = World::golden();
    world.runs(9, "n1", 0b0001, 1_000);
    world.job(1, 100, "-N1 -w n1 -n4 -t 600");
    world.job(2, 90, "-N1 -w n1 -n2 -t 900");
    world.job(3, 80, "-N1 -w n1 -n1 -t 9000");
    assert_eq!(planned(world), ["2: n1:2c2t backfill", "1: Resources +1000s n1", "3: Priority +1600s n1"]);
}

#[test]
fn beyond_the_window_there_is_an_estimate_and_no_reservation() {
    let mut world = World::golden();
    world.runs(9, "n1", 0b1111, 365 * 86_400);
    world.job(1, 100, "-N4 -n16");
    world.job(2, 90, "-N1 -n4");
    let plan = planned(world);
    assert_eq!(plan, ["2: n2:4c4t backfill", "1: Resources +31536000s n[1-4]"]);
}

/// The cause: jobs that end after `bf_window`, and that are always followed by others.
#[test]
fn the_first_job_keeps_its_nodes_free_even_beyond_the_window() {
    let day = 24 * 3600;
    let mut world = World::golden();
    world.runs(9, "n1", 0b1111, 2 * day);
    world.job(1, 100, "-N4 -n16 -t 600");
    world.job(2, 90, "-N1 -n4 -t 259200");
    world.job(3, 80, "-N1 -n4 -t 86400");
    let plan = ["3: n2:4c4t backfill", "1: Resources +172800s n[1-4]", "2: Priority +173400s n1"];
    assert_eq!(planned(world), plan);
}

#[test]
fn a_job_that_waits_for_a_license_is_not_delayed_by_later_jobs() {
    let mut world = World::golden();
    world.runs(9, "n4", 0b0001, 500).licenses = licenses("ansys:2");
    world.job(1, 100, "-N3 -n12 -L ansys -t 600");
    world.job(2, 90, "-N3 -n12 -t 864000");
    world.job(3, 80, "-N1 -n4 -t 500");
    let plan = ["3: n1:4c4t backfill", "1: Licenses +500s n[1-2,4]", "2: Priority +1100s n[1-2,4]"];
    assert_eq!(planned(world), plan);
}

#[test]
fn however_many_jobs_wait_a_later_one_starts_on_nodes_that_are_free() {
    let mut world = World::of(GOLDEN, &["a Nodes=n[1-2]", "b Nodes=n[3-4]"]);
    world.runs(9, "n1", 0b1111, 1_000);
    for sluid in 1..=10 {
        world.job(sluid, 100, "-N2 -n8 -t 600 -p a");
    }
    world.job(11, 50, "-N1 -n4 -t 1000 -p a");
    world.job(12, 50, "-N1 -n4 -t 1001 -p a");
    world.job(13, 50, "-N1 -n4 -t 9999 -p b");
    let plan = world.standing().plan(&Limits { max_jobs_backfill: 3, ..Limits::default() });
    let started: Vec<u64> = plan.placements.iter().map(|placement| placement.sluid).collect();
    assert_eq!(started, [13, 11]);
}

/// Two jobs of each kind in a cycle would take 10 cycles here.
#[test]
fn an_idle_partition_fills_in_one_cycle() {
    let mut world = World::of(GOLDEN, &["a Nodes=n[1-2]", "b Nodes=n[3-4]"]);
    world.runs(9, "n1", 0b1111, 1_000);
    for sluid in 1..=500 {
        world.job(sluid, 100, "-N2 -n8 -t 600 -p a");
    }
    for sluid in 501..=520 {
        world.job(sluid, 50, "-n1 -t 600 -p b");
    }
    let plan = world.standing().plan(&Limits { max_jobs_backfill: 3, ..Limits::default() });
    assert_eq!(plan.placements.len(), 8);
}

#[test]
fn neighbouring_nodes_are_kept_free_too() {
    let mut world = World::golden();
    world.runs(9, "n2", 0b0001, 500);
    world.runs(8, "n3", 0b0001, 900);
    world.job(1, 100, "-N3 -n12 --contiguous -t 600");
    world.job(2, 90, "-N1 -n4 -t 864000");
    world.job(3, 80, "-N1 -n4 -t 900");
    let plan = ["2: n4:4c4t backfill", "3: n1:4c4t backfill", "1: Resources +900s n[1-3]"];
    assert_eq!(planned(world), plan);
}

#[test]
fn licenses_come_back_too() {
    let mut world = World::golden();
    world.runs(9, "n1", 0b0001, 500).licenses = licenses("ansys:2");
    world.job(1, 100, "-L ansys -t 60");
    assert_eq!(planned(world), ["1: Licenses +500s n1"]);
}

#[test]
fn array_tasks_fill_the_gap() {
    let mut world = one_waits();
    world.array(2, 90, "-N1 -n4 -t 600", 5, u32::MAX);
    let plan = planned(world);
    assert_eq!(plan[..3], ["2_1: n2:4c4t backfill", "2_2: n3:4c4t backfill", "2_3: n4:4c4t backfill"]);
    assert_eq!(plan[3..], ["1: Resources +1000s n[1-4]", "2: Priority +1600s n1"]);
}

#[test]
fn an_estimate_that_hardly_moved_is_not_told_again() {
    let mut world = one_waits();
    let first = world.standing().plan(&Limits::default()).waiting_jobs.remove(0);
    let shown = &mut world.waiting.get_mut(&1).unwrap().shown;
    shown.reason = first.reason;
    shown.estimated_start_ms = first.estimated_start_ms + 5_000;
    shown.estimated_nodes = first.estimated_nodes;
    assert_eq!(planned(world), Vec::<String>::new());
}

#[test]
fn the_shortest_job_can_be_the_first_to_fill_a_gap() {
    let mut world = one_waits();
    for (sluid, length) in [(2, 900), (3, 800), (4, 700), (5, 60)] {
        world.job(sluid, 100 - sluid as u32, &format!("-N1 -n4 -t {length}"));
    }
    let started = |shortest_first_s| {
        let limits = Limits { max_jobs_backfill: 1, shortest_first_s, ..Limits::default() };
        let plan = world.standing().plan(&limits);
        plan.placements.iter().map(|placement| placement.sluid).collect::<Vec<u64>>()
    };
    assert_eq!((started(None), started(Some(600))), (vec![2, 3, 4], vec![5, 2, 3]));
}

#[test]
fn shorter_jobs_pass_a_job_only_for_a_bounded_time() {
    let first = |waited_s: u64| {
        let mut world = one_waits();
        world.job(2, 90, "-N1 -n4 -t 900").submit_ms -= waited_s * 1_000;
        world.job(3, 90, "-N1 -n4 -t 60");
        world.standing().plan(&Limits { shortest_first_s: Some(600), ..Limits::default() }).placements[0].sluid
    };
    assert_eq!((first(599), first(600)), (3, 2));
}

/// Of jobs that have waited about equally long, the smallest is the first to fill a gap.
#[test]
fn who_has_waited_for_long_fills_a_gap_before_others() {
    let mut world = one_waits();
    for (sluid, minutes, length) in [(2, 100, 900), (3, 99, 100), (4, 40, 10), (5, 5, 900), (6, 4, 10)] {
        world.job(sluid, 90, &format!("-N1 -n4 -t {length}")).submit_ms -= minutes * 60_000;
    }
    let first = |world: &World| -> Vec<u64> {
        world.standing().plan(&Limits::default()).placements.iter().map(|placement| placement.sluid).collect()
    };
    assert_eq!(first(&world), [3, 2, 4]);
    [2, 3].iter().for_each(|sluid| drop(world.waiting.remove(sluid)));
    assert_eq!(first(&world), [4, 5, 6]);
    world.job(7, 91, "-N1 -n4 -t 1000");
    assert_eq!(first(&world), [7, 4, 5]);
}

/// Nothing became free since the first plan, so only the new jobs are considered, beside the starts that were planned.
#[test]
fn a_new_job_is_considered_beside_the_plan_that_stands() {
    let mut world = one_waits();
    world.job(6, 90, "-N1 -n4 -t 5000");
    let mut standing = world.standing();
    let limits = Limits { estimates: false, ..Limits::default() };
    assert_eq!(standing.plan(&limits).placements, []);
    for (sluid, length) in [(2, 1_001), (3, 1_000), (4, 1_000)] {
        let job = world.job(sluid, 90, &format!("-N1 -n4 -t {length}")).clone();
        standing.put_waiting(sluid, Some(job));
    }
    let plan = standing.plan(&limits);
    assert_eq!(
        (world.told(&plan), plan.considered),
        (vec!["3: n2:4c4t backfill".into(), "4: n3:4c4t backfill".into()], 3)
    );
    // It comes before the planned one, which has to be planned again.
    standing.put_waiting(5, Some(world.job(5, 200, "-N1 -n4 -t 5000").clone()));
    let plan = standing.plan(&limits);
    assert_eq!(world.told(&plan), ["5: n4:4c4t", "1: Resources"]);
}

/// Job 1 waits for `MaxCPUsPerNode`. It keeps two CPUs free, and not the whole node.
#[test]
fn a_job_that_waits_for_the_cpus_of_its_partition_keeps_only_these() {
    let started = |first: &str| {
        let mut world = World::of(GOLDEN, &["few Nodes=n1 MaxCPUsPerNode=3"]);
        world.runs(9, "n1", 0b11, 1_000).partition = "few".to_owned();
        world.job(1, 100, first);
        world.job(2, 90, "-p few -n1 -t 2000");
        world.job(3, 80, "-w n1 -n1 -t 2000");
        let plan = world.standing().plan(&Limits::default());
        plan.placements.iter().map(|placement| placement.sluid).collect::<Vec<u64>>()
    };
    assert_eq!(started("-p few -n2 -t 600"), [3, 2]);
    assert_eq!(started("-p few -n3 -t 600"), [3]);
}

#[test]
fn one_user_gets_no_more_planned_starts_than_bf_max_job_user() {
    let started = |user| {
        let mut world = one_waits();
        world.job(2, 90, "-N2 -n8 -t 300");
        world.job(3, 80, "-N3 -n12 -t 600");
        world.job(4, 70, "-N1 -n4 -t 900");
        let shares = crate::sched::ShareLimits { user, ..crate::sched::ShareLimits::NONE };
        let plan = world.standing().plan(&Limits { reserved: u32::MAX, shares, ..Limits::default() });
        plan.placements.iter().map(|placement| placement.sluid).collect::<Vec<_>>()
    };
    assert_eq!(started(0), [2]);
    assert_eq!(started(2), [2]);
    assert_eq!(started(1), [2, 4], "job 3 keeps no node free");
}
