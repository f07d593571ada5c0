//! Properties of every plan, checked against a simple model: time passes, jobs end at their limits,
//! and cores are counted one by one.

use proptest::prelude::*;

use crate::sched::Limits;
use crate::sched::demand::Demand;
use crate::sched::prepared::Prepared;
use crate::sched::queue::{ClassQueue, Order, Place, Scope, Skip};
use crate::sched::start_now::Found;
use crate::sched::testing::{NOW_MS, World};

const SITE: &str = "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\nGresTypes=gpu\nDefMemPerCPU=100\n\
    NodeName=a[1-2] CPUs=4 CoresPerSocket=4 RealMemory=1000 Gres=gpu:2 Features=x\n\
    NodeName=b1 CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=2000 Weight=2\n\
    NodeName=c[1-2] CPUs=2 CoresPerSocket=2 RealMemory=500";

const NODES: [(&str, u8); 5] = [("a1", 15), ("a2", 15), ("b1", 15), ("c1", 3), ("c2", 3)];

pub(super) fn flags() -> impl Strategy<Value = String> {
    let nodes = prop_oneof![Just(String::new()), (1u32..4).prop_map(|n| format!("-N{n}")), Just("-N1-3".to_string())];
    let extra = prop_oneof![
        4 => Just(""),
        1 => Just("--exclusive"),
        1 => Just("--gres=gpu:1"),
        1 => Just("-C x"),
        1 => Just("--mem=900"),
        1 => Just("--mem-per-cpu=240"),
        1 => Just("-w a2"),
        1 => Just("--ntasks-per-node=2"),
        1 => Just("--gpus=3"),
        1 => Just("--exclusive=user"),
        1 => Just("-p all,debug"),
    ];
    (nodes, 1u32..10, 1u32..3, 1u32..40, extra).prop_map(|(nodes, tasks, cpus, minutes, extra)| {
        format!("{nodes} -n{tasks} -c{cpus} -t {} {extra} --user={}", minutes * 60, tasks % 3)
    })
}

prop_compose! {
    fn world()(
        running in prop::collection::vec((0usize..5, 0u8..16, 1u64..3_600), 0..6),
        jobs in prop::collection::vec((flags(), 0u32..5), 1..14),
        down in prop::option::of(0usize..5),
        arrays in any::<bool>(),
    ) -> World {
        let mut world = World::of(SITE, &["all Nodes=ALL Tier=2"]);
        let mut taken = [0u8; 5];
        for (sluid, (node, cores, end_s)) in (100..).zip(running) {
            let cores = cores & NODES[node].1 & !taken[node];
            if cores != 0 {
                taken[node] |= cores;
                world.runs(sluid, NODES[node].0, cores, end_s);
            }
        }
        if let Some(down) = down {
            world.down(NODES[down].0);
        }
        for (sluid, (flags, priority)) in (1..).zip(jobs) {
            if arrays && sluid % 4 == 0 {
                world.array(sluid, priority, &flags, 3, 2);
            } else {
                world.job(sluid, priority, &flags);
            }
        }
        world
    }
}

/// The order in which jobs are considered for the first time.
fn order(world: &World) -> Vec<u64> {
    let standing = world.standing();
    let mut walk = standing.queue.walk(Order::Priority);
    let mut order: Vec<u64> = Vec::new();
    while let Some(turn) = walk.next(&Nothing) {
        if !order.contains(&turn.sluid) {
            order.push(turn.sluid);
        }
    }
    order
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn nothing_is_promised_twice_and_nothing_on_nodes_that_are_not_usable(world in world()) {
        let plan = world.standing().plan(&Limits::default());
        prop_assert_eq!(world.check_no_overcommit(&plan), Ok(()));
    }

    #[test]
    fn every_placement_is_what_was_asked_for(world in world()) {
        for placement in world.standing().plan(&Limits::default()).placements {
            let request = &world.waiting[&placement.sluid].class.request;
            let nodes = &placement.allocation.as_ref().unwrap().nodes;
            prop_assert!(nodes.len() as u32 >= request.min_nodes);
            prop_assert!(request.max_nodes == 0 || nodes.len() as u32 <= request.max_nodes);
            prop_assert!(nodes.iter().map(|share| share.tasks).sum::<u32>() >= request.ntasks);
            prop_assert!(nodes.iter().all(|share| share.cpus >= share.tasks * request.cpus_per_task));
            prop_assert!(nodes.windows(2).all(|pair| pair[0].node < pair[1].node));
        }
    }

    /// Groups of jobs are skipped that request more than is free. No job may wait beside idle nodes because of that.
    #[test]
    fn nobody_is_skipped_who_could_start(world in world(), reserved in 1u32..5) {
        let mut standing = world.standing();
        standing.plan(&Limits { reserved, estimates: false, ..Limits::default() });
        for job in standing.jobs.values().filter(|job| job.array.is_none()) {
            for turn in standing.queue.turns(job.class, job.rank) {
                let partition = &world.inventory.partitions[&turn.place.scope.partition];
                let prepared = Prepared::new(&standing.pool, &turn.queue.class, &turn.place.scope, partition).unwrap();
                let open = standing.pool.open_nodes(partition);
                let found = standing.pool.find(&prepared, &turn.place.demand, &open);
                prop_assert!(!matches!(found, Found::Nodes(_)), "job {} could start: {:?}", turn.sluid, found);
            }
        }
    }

    #[test]
    fn the_same_state_gives_the_same_plan(world in world()) {
        prop_assert_eq!(world.standing().plan(&Limits::default()), world.standing().plan(&Limits::default()));
    }

    #[test]
    fn who_comes_later_changes_nothing_for_who_comes_first(world in world()) {
        let limits = Limits { reserved: u32::MAX, ..Limits::default() };
        let full = world.standing().plan(&limits);
        let Some(last) = order(&world).pop() else { return Ok(()) };
        let mut without = world.clone();
        without.waiting.remove(&last);
        let plan = without.standing().plan(&limits);
        let others = |plan: &muster_proto::durable::CommitPlan| {
            plan.waiting_jobs.iter().filter(|v| v.sluid != last).cloned().collect::<Vec<_>>()
        };
        prop_assert_eq!(others(&full), others(&plan));
    }

    #[test]
    fn the_first_to_wait_starts_no_later_than_it_was_promised(world in world()) {
        let limits = Limits::default();
        let Some(first) = order(&world).first().copied() else { return Ok(()) };
        let waiting = world.standing().plan(&limits).waiting_jobs;
        let promised = waiting.iter().find(|v| v.sluid == first).map_or(0, |v| v.estimated_start_ms);
        if promised == 0 {
            return Ok(());
        }
        let mut now = world;
        let mut plans = Vec::new();
        for _ in 0..200 {
            let next = now.standing().plan(&limits);
            plans.push(((now.now_ms - NOW_MS) / 1_000, now.told(&next)));
            if next.placements.iter().any(|p| p.sluid == first) {
                return Ok(());
            }
            let promised_s = (promised - NOW_MS) / 1_000;
            prop_assert!(now.now_ms < promised, "job {first} was promised for +{promised_s} s: {plans:#?}");
            now.carry_out(&next);
            now.pass_until(now.running.iter().map(|(job, _)| job.end_ms).min().unwrap());
        }
    }
}

/// Leaves out nothing.
struct Nothing;

impl Skip for Nothing {
    fn is_hopeless(&self, _: &Scope, _: &Demand) -> bool {
        false
    }

    fn is_at_limit(&self, _: &Scope, _: &ClassQueue, _: &Demand) -> bool {
        false
    }

    fn is_closed(&self, _: u64, _: &ClassQueue, _: &Place) -> bool {
        false
    }
}
