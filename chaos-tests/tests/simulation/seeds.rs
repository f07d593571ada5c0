//! The whole cluster with faults, with the same seeds for each commit. `deploy/test full` and `cargo xtask soak` draw
//! new ones. One seed of each kind runs twice, and must give the same trace.

use crate::seed::{count, new_first_seed, once, twice};
use muster_chaos_tests::sim::Shape;

/// Seeds for each commit: two of each kind.
const SEEDS: u64 = 16;
/// Seeds if `MUSTER_FIRST_SEED` names new ones.
const NEW_SEEDS: u64 = 56;
/// The tests that share the seeds, so that they use all cores.
const PARTS: u64 = 6;
/// The kinds of runs, in addition to their random faults.
const KINDS: [&[&str]; 8] = [
    &["--fencing"],
    &[],
    &["--changes"],
    &["--changes", "--fencing"],
    &["--leases"],
    &["--accounts"],
    &["--leases", "--changes"],
    &["--witnesses"],
];
/// Used unless `MUSTER_FIRST_SEED` names another.
const FIRST_SEED: u64 = 20_260_101;

#[test]
fn promises_hold_under_faults_part_1() {
    check_part(0);
}

#[test]
fn promises_hold_under_faults_part_2() {
    check_part(1);
}

#[test]
fn promises_hold_under_faults_part_3() {
    check_part(2);
}

#[test]
fn promises_hold_under_faults_part_4() {
    check_part(3);
}

#[test]
fn promises_hold_under_faults_part_5() {
    check_part(4);
}

#[test]
fn promises_hold_under_faults_part_6() {
    check_part(5);
}

#[test]
fn a_majority_serves_through_faults_that_last() {
    for turn in 0..4 {
        once(first_seed() + turn, if turn % 2 == 0 { &["--bad-day"] } else { &["--bad-day", "--leases"] });
    }
}

#[test]
fn the_features_of_a_site_work_under_faults() {
    let said = twice(first_seed(), &["--site"]) + &once(first_seed() + 1, &["--site"]);
    assert_eq!(count(&said, "imports"), 1);
    assert!(first_seed() != FIRST_SEED || count(&said, "reservations") > 0, "{said}");
    once(first_seed(), &["--gangs"]);
}

#[test]
fn jobs_keep_to_their_racks_while_nodes_come_and_go() {
    assert!(count(&once(first_seed(), &["--racks", "--dynamic"]), "jobs within a rack") > 0);
}

#[test]
fn controllers_repair_their_stores_under_faults() {
    let seeds = if first_seed() == FIRST_SEED { 2 } else { 10 };
    let kinds: [&[&str]; 3] = [&["--repairs"], &["--repairs", "--replicas", "5"], &["--repairs", "--changes"]];
    let said: String =
        (0..seeds).zip(kinds.iter().cycle()).map(|(turn, kind)| once(first_seed() + turn, kind)).collect();
    assert!(said.contains("harmed stores"), "{said}");
}

#[test]
fn a_job_that_asks_for_it_recovers_from_every_fault() {
    let said = twice(first_seed(), &["--training", "--leases"]) + &once(first_seed(), &["--training", "--fencing"]);
    assert!(count(&said, "silent nodes") > 0, "{said}");
}

#[test]
fn healthy_jobs_outlast_the_outage_of_a_rack_a_room_and_a_service() {
    let freezes = |turn| count(&once(first_seed() + turn, &["--outages"]), "leases that froze work") > 0;
    let first_two = [0, 1].map(freezes);
    // Only with some seeds does a node with work lose its lease. Each further seed must keep all guarantees too.
    assert!(first_two.contains(&true) || (2..16).any(freezes), "no lease has frozen work");
}

/// With this seed, all but three of the stalled jobs go on before the first one is overdue.
#[test]
fn the_last_jobs_outlast_a_service_that_returns_just_before_their_timeout() {
    once(1_436_199_339, &["--outages"]);
}

/// With this seed, the rack begins to return while other nodes try the host of its first silent node.
#[test]
fn a_node_is_not_lost_early_at_the_end_of_a_shared_outage() {
    once(4_056_652_773, &["--outages"]);
}

/// With this seed, two of three lost nodes return just before the fence of the third one is due.
#[test]
fn the_last_node_of_a_storm_is_not_fenced_as_it_returns() {
    once(1_771_203_402, &["--story", "a-network-fault"]);
    // Here the leader changes before the third one is back.
    once(770_003, &["--story", "a-network-fault"]);
}

#[test]
fn a_thousand_nodes_return_without_log_entries_and_none_is_lost_in_a_storm() {
    let said = once(first_seed(), &["--crowd", "--nodes", "1000"]);
    assert!(count(&said, "return: log entries") <= 10, "{said}");
    once(first_seed(), &["--crowd", "--nodes", "1000", "--bad-day"]);
}

#[test]
fn no_single_link_costs_a_node_or_a_command() {
    let said: Vec<String> = (0..4).map(|turn| once(first_seed() + turn, &["--each-link", "--leases"])).collect();
    let total = |what| said.iter().map(|said| count(said, what)).sum::<usize>();
    assert_eq!(total("links cut") + total("links that lose large packets"), 60);
    assert_eq!(["nodes lost", "leases that froze work"].map(total), [0, 0]);
    assert!(total("sessions that returned to the direct path") > 0);
}

#[test]
fn one_path_is_enough_under_random_sets_of_cut_links() {
    let said = twice(first_seed(), &["--links", "--fencing"]) + &once(first_seed(), &["--links", "--replicas", "5"]);
    assert!(count(&said, "sessions that took a relay") > 0, "{said}");
}

#[test]
fn no_job_runs_twice_after_a_restore() {
    for turn in 0..2 {
        let said = once(first_seed() + turn, &["--restore"]);
        assert!(first_seed() != FIRST_SEED || count(&said, "restores") == 1, "{said}");
    }
}

#[test]
fn a_calm_cluster_answers_every_submit() {
    let said = twice(first_seed(), &["--calm"]);
    assert_eq!(
        count(&said, "submits accepted"),
        Shape::default().submitters * Shape::default().submits + 1,
        "and what is written on"
    );
    let unwanted = ["submits without an answer", "submits refused", "nodes lost"].map(|what| count(&said, what));
    assert_eq!(count(&said, "sessions that took a relay"), 0);
    assert_eq!((unwanted, count(&said, "elections won")), ([0, 0, 0], 1));
}

#[test]
fn five_replicas_keep_their_promises_too() {
    twice(first_seed(), &["--replicas", "5"]);
}

#[test]
fn one_replica_keeps_its_promises_too() {
    twice(first_seed(), &["--replicas", "1"]);
}

fn check_part(part: u64) {
    let first = first_seed();
    let seeds = if first == FIRST_SEED { SEEDS } else { NEW_SEEDS };
    for turn in (0..seeds).filter(|turn| turn % PARTS == part) {
        let run = if turn < KINDS.len() as u64 { twice } else { once };
        run(first + turn, KINDS[turn as usize % KINDS.len()]);
    }
}

fn first_seed() -> u64 {
    new_first_seed().unwrap_or(FIRST_SEED)
}
