//! Jobs in a block topology: where they start, and when they are planned.

use proptest::prelude::*;
use proptest::sample::select;

use crate::sched::Limits;
use crate::sched::testing::{NOW_MS, World};

/// Six blocks of four nodes, a to f. The first four form a block of 16. Each node is busy for so many seconds.
fn site(busy: &[(&str, u64)]) -> World {
    let lines = |line: &str| ["a", "b", "c", "d", "e", "f"].map(|name| line.replace('?', name)).concat();
    let nodes = lines("NodeName=?[1-4] CoresPerSocket=2 RealMemory=4000\n");
    let conf = format!("TopologyPlugin=topology/block\nDefMemPerCPU=100\n{nodes}");
    let mut world = World::with(&conf, &[], &(lines("BlockName=? Nodes=?[1-4]\n") + "BlockSizes=4,16"), &[]);
    for (list, end_s) in busy {
        for node in muster_dialect::hostlist::parse(list).unwrap() {
            world.runs(100 + world.running.len() as u64, &node, 0b11, *end_s);
        }
    }
    world
}

/// The seconds until each job starts, and its nodes. Those that start now run afterwards.
fn starts(world: &mut World, jobs: &[&str]) -> Vec<String> {
    world.waiting.clear();
    (1..).zip(jobs).for_each(|(sluid, flags)| _ = world.job(sluid, 1, &format!("-t100 {flags}")));
    let plan = world.standing().plan(&Limits { estimates: true, ..Limits::default() });
    world.carry_out(&plan);
    let start = |sluid| match plan.placements.iter().find(|it| it.sluid == sluid) {
        Some(it) => Some(format!("0 {}", world.inventory.fold(world.inventory.positions_in(it.allocation.as_ref()?)))),
        None => {
            let it = plan.waiting_jobs.iter().find(|it| it.sluid == sluid)?;
            Some(format!("{} {}", it.estimated_start_ms.checked_sub(world.now_ms)? / 1_000, it.estimated_nodes))
        }
    };
    (1..=jobs.len() as u64).map(|sluid| start(sluid).unwrap_or_else(|| "never".to_owned())).collect()
}

#[test]
fn a_job_takes_the_fewest_and_fullest_blocks_or_waits_for_them() {
    let world = site(&[("a1,b[1-2]", 300), ("c[1-2]", 200), ("d[1-3],e[1-2],f[1-4]", 400)]);
    for (flags, expected) in [
        ("-N2", "0 b[3-4]"),
        ("-n6", "0 a[2-4]"),
        ("-N4", "200 c[1-4]"),
        ("-N2-4", "0 a[2-4]"),
        ("-N5", "0 a[2-4],b[3-4]"),
        ("-N6", "200 b[3-4],c[1-4]"),
        ("-N5 -w c3", "0 a[2-4],c[3-4]"),
        ("-N2 -w a2,b3", "never"),
        ("-N8 --segment=2", "0 a[2-3],b[3-4],c[3-4],e[3-4]"),
        ("-N5-7 --segment=2", "0 b[3-4],c[3-4],e[3-4]"),
        ("-N8 --segment=2 --consolidate-segments", "200 a[2-3],b[3-4],c[1-4]"),
        ("-N3 --segment=1 --spread-segments", "0 b3,c3,d4"),
        ("-N7 --segment=1 --spread-segments", "never"),
        ("-N4 --segment=8", "200 c[1-4]"),
        ("-N1 --exclusive=topo", "200 c1"),
    ] {
        assert_eq!(starts(&mut world.clone(), &[flags]), [expected], "{flags}");
    }
}

#[test]
fn a_planned_start_keeps_its_block_and_no_other() {
    for first in ["-N4 --exclusive", "--exclusive=topo"] {
        let jobs = [first, "-w c4 -t300", "-w c3 -t150", "-w a4 -t900"];
        let found = starts(&mut site(&[("a1,b1,d1,e1,f1", 900), ("c1", 200)]), &jobs);
        assert_eq!(found[1..], ["300 c4", "0 c3", "0 a4"], "{first}");
    }
}

#[test]
fn an_exclusive_job_blocks_its_neighbours_and_delays_no_planned_start() {
    let mut world = site(&[("b1", 50)]);
    let jobs =
        ["-N8 -w b[1-4],c[2-4] -x c1,a[1-4] --segment=1", "--exclusive=topo -w a1", "-w a2", "--exclusive=topo -w c1"];
    assert_eq!(starts(&mut world, &jobs)[1..], ["0 a1", "100 a2", "150 c1"]);
    assert_eq!(starts(&mut world, &["-w a3"]), ["100 a3"]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_job_that_is_too_wide_rules_out_no_job_that_fits(
        busy in prop::collection::vec(prop::bool::weighted(0.3), 24),
        pairs in prop::array::uniform2(1..10u32),
        options in prop::array::uniform2(select(&["", "--segment=2", "--segment=2 --spread-segments"][..])),
    ) {
        let mut world = site(&[]);
        for (node, _) in world.inventory.clone().nodes.iter().zip(busy).filter(|(_, is_busy)| *is_busy) {
            world.runs(100 + u64::from(node.index), &node.name, 0b11, 600);
        }
        let [first, second] = [0, 1].map(|at| format!("-N{} {}", 2 * pairs[at], options[at]));
        let start_now = |jobs: &[&str]| Vec::from_iter(starts(&mut world.clone(), jobs).iter().map(|it| it.starts_with("0 ")));
        let both = start_now(&[&first, &second]);
        prop_assert!(both[0] || both[1] == start_now(&[&second])[0]);
    }

    #[test]
    fn a_job_starts_at_its_planned_time_and_could_not_start_earlier(
        ends in prop::collection::vec(0..6u64, 24),
        pairs in 1..7u32,
        options in select(&["", "--segment=2", "--segment=2 --spread-segments", "--segment=2 --consolidate-segments", "--exclusive=topo"][..]),
    ) {
        let (mut world, flags) = (site(&[]), format!("-N{} {options}", 2 * pairs));
        for (node, end) in world.inventory.clone().nodes.iter().zip(ends).filter(|(_, end)| *end != 0) {
            world.runs(100 + u64::from(node.index), &node.name, 0b11, 60 * end);
        }
        let wait_at = |seconds: u64| {
            let mut world = world.clone();
            world.pass_until(NOW_MS + seconds * 1_000);
            starts(&mut world, &[&flags])[0].split(' ').next().unwrap().parse::<u64>().unwrap()
        };
        prop_assert_eq!(Some(wait_at(0)), (0..=300).step_by(60).find(|seconds| wait_at(*seconds) == 0));
    }
}
