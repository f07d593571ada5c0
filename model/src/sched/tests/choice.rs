//! Which nodes, cores and devices a job gets.

use muster_dialect::jobid::print_ids;
use muster_proto::durable::{Device, GresFound, NodeAllocation};

use crate::resources::BitSet;
use crate::sched::Limits;
use crate::sched::testing::World;

const GLOBALS: &str =
    "DefMemPerCPU=100\nGresTypes=gpu,shard,mps\nNodeName=DEFAULT Sockets=2 CoresPerSocket=4 RealMemory=4000\n";
const FOUR: &str = "NodeName=n1 Gres=gpu:2 Features=fast,r1\nNodeName=n2 Gres=gpu:2 Features=fast,r2\n\
    NodeName=n3 Gres=gpu:2 Features=slow,r1\nNodeName=n4 Gres=gpu:2 Features=slow,r2\n";

fn site(nodes: &str, topology: &str, gpus: &[Device]) -> World {
    let devices: Vec<_> = (0..).zip(gpus).map(|(index, gpu)| Device { index, ..gpu.clone() }).collect();
    let found = (!gpus.is_empty()).then(|| GresFound { name: "gpu".into(), devices, ..GresFound::default() });
    World::with(&format!("{GLOBALS}{nodes}"), &[], topology, found.as_slice())
}

/// Each socket has a GPU.
fn four() -> World {
    site(FOUR, "", &[0x0f, 0xf0].map(|cores: u8| Device { cores: vec![cores].into(), ..Device::default() }))
}

/// Starts a job. For each node: `name:tasks:cores`, and `:devices` if it has some. Empty: it waits.
fn start(world: &mut World, flags: &str) -> String {
    world.waiting.clear();
    world.job(world.running.len() as u64 + 1, 1, &format!("-t100 {flags}"));
    let plan = world.standing().plan(&Limits::default());
    world.check_no_overcommit(&plan).unwrap();
    world.carry_out(&plan);
    let numbers = |bytes: &[u8]| print_ids(&BitSet::from_bytes(bytes).iter().collect::<Vec<_>>(), 0);
    let text = |part: &NodeAllocation| {
        let devices: String = part.gres.iter().map(|gres| format!(":{}", numbers(&gres.indices))).collect();
        format!("{}:{}:{}{devices}", world.inventory.node(part.node).name, part.tasks, numbers(&part.cores))
    };
    plan.placements
        .iter()
        .flat_map(|it| &it.allocation)
        .flat_map(|it| &it.nodes)
        .map(text)
        .collect::<Vec<_>>()
        .join(" ")
}

fn each_alone(world: &World, cases: &[(&str, &str)]) {
    assert_eq!(
        cases.iter().map(|(flags, _)| (*flags, start(&mut world.clone(), flags))).collect::<Vec<_>>(),
        owned(cases)
    );
}

fn in_turn(mut world: World, cases: &[(&str, &str)]) {
    assert_eq!(cases.iter().map(|(flags, _)| (*flags, start(&mut world, flags))).collect::<Vec<_>>(), owned(cases));
}

fn owned<'a>(cases: &[(&'a str, &str)]) -> Vec<(&'a str, String)> {
    cases.iter().map(|(flags, expected)| (*flags, expected.to_string())).collect()
}

/// What Slurm 22.05.8 gave the same jobs. The cases with `-c6`, `-c3` and `--ntasks-per-node` are from 26.05.
#[test]
fn cores_and_gpus_are_those_of_slurm() {
    let cases = [
        ("-n3", "n1:3:0-1,4"),
        ("-c6", "n1:1:0-5"),
        ("-n3 -c2", "n1:3:0-5"),
        ("-n2 -c3", "n1:2:0-5"),
        ("-n2 --distribution=block:block", "n1:2:0-1"),
        ("-n2 --core-spec=2", "n1:2:0-2,4-6:0-1"),
        ("-N2-3 --ntasks-per-node=2", "n1:2:0-1 n2:2:0-1 n3:2:0-1"),
        ("-n6 --spread-job", "n1:3:0-1,4 n2:1:0 n3:1:0 n4:1:0"),
        ("-n10 -N1-4 --use-min-nodes", "n1:8:0-7 n2:2:0,4"),
        ("-n2 --gres=gpu:1", "n1:2:0-1:0"),
        ("-n1 --gres=gpu:2 --enforce-binding", "n1:1:0,4:0-1"),
        ("-n6 -N1 --gres=gpu:1 --enforce-binding", ""),
        ("-n2 --gres=gpu:2 --cpus-per-gpu=2", "n1:2:0-1,4-5:0-1"),
    ];
    each_alone(&four(), &cases);
}

/// What Slurm 22.05.8 gave the same jobs.
#[test]
fn threads_are_counted_as_in_slurm() {
    let cases = [
        ("-N2 -n4", "t1:2:0 t2:2:0"),
        ("-N2 -n5", "t1:3:0,2 t2:2:0"),
        ("-N2 -n3 -c3", "t1:2:0-2 t2:1:0-1"),
        ("-n2 -c3 --ntasks-per-core=1", "t1:2:0-3"),
        ("--threads-per-core=1 --exclusive", "t1:4:0-3"),
    ];
    each_alone(&site("NodeName=t[1-2] CoresPerSocket=2 ThreadsPerCore=2", "", &[]), &cases);
}

#[test]
fn tasks_and_cpus_follow_the_gpus() {
    let cases = [
        ("--gpus=3 -n6 --ntasks-per-gpu=2", "n1:4:0-1,4-5:0-1 n2:2:0-1:0"),
        ("--gpus=2 --cpus-per-gpu=5", "n1:5:0-4:0 n2:5:0-4:0"),
        ("--gpus=4 -N2 -n16 --enforce-binding", "n1:8:0-7:0-1 n2:8:0-7:0-1"),
    ];
    each_alone(&four(), &cases);
    in_turn(
        four(),
        &[
            ("-c3", "n1:1:0-2"),
            ("-c2 --gres=gpu:1", "n1:1:4-5:1"),
            ("-c2 --gres=gpu:1 --enforce-binding", "n2:1:0-1:0"),
        ],
    );
}

#[test]
fn gpus_with_links_between_them_are_taken_together() {
    let gpus = [[0, 0, 0], [0, 0, 2], [0, 2, 0]].map(|links| Device { links: links.into(), ..Device::default() });
    in_turn(site("NodeName=n1 Gres=gpu:3", "", &gpus), &[("--gres=gpu:2", "n1:1:0:1-2")]);
}

#[test]
fn a_request_without_a_type_gets_the_type_that_is_left() {
    in_turn(
        site("NodeName=n1 Gres=gpu:a:1,gpu:b:1", "", &[]),
        &[("--gres=gpu", "n1:1:0:0"), ("--gres=gpu", "n1:1:1:1")],
    );
}

#[test]
fn a_gpu_is_given_whole_or_in_parts() {
    let shards = [
        ("--gres=shard:5", ""),
        ("--gres=shard:3", "n1:1:0:0"),
        ("--gres=gpu:2", ""),
        ("--gres=gpu:1", "n1:1:1:1"),
        ("--gres=shard:2", ""),
        ("--gres=shard:1", "n1:1:2:0"),
    ];
    in_turn(site("NodeName=n1 Gres=gpu:2,shard:8", "", &[]), &shards);
    in_turn(site("NodeName=n1 Gres=gpu:2,mps:200", "", &[]), &[("--gres=mps:60", "n1:1:0:0"), ("--gres=mps:60", "")]);
}

#[test]
fn shards_do_not_delay_the_job_that_waits_for_their_gpu() {
    let mut world = site("NodeName=n1 Gres=gpu:1,shard:8", "", &[]);
    start(&mut world, "--gres=shard:1");
    world.job(2, 9, "-t100 --gres=gpu:1");
    world.job(3, 1, "-t500 --gres=shard:1");
    world.job(4, 1, "-t50 --gres=shard:1");
    assert_eq!(world.standing().plan(&Limits::default()).placements.iter().map(|it| it.sluid).collect::<Vec<_>>(), [4]);
}

#[test]
fn features_are_counted_matched_and_preferred() {
    let cases = [
        ("-N2 -C [r1|r2]", "n1:1:0 n3:1:0"),
        ("-N2 -C [r1|r2] -x n3", "n2:1:0 n4:1:0"),
        ("-N3 -C [r1|r2]", ""),
        ("-C [fast*1&slow*2]", "n1:1:0 n3:1:0 n4:1:0"),
        ("-C [fast*1&r1*2]", "n1:1:0 n2:1:0 n3:1:0"),
        ("-C r2&[(fast|slow)*2]", "n2:1:0 n4:1:0"),
        ("--prefer=slow", "n3:1:0"),
        ("--prefer=slow -N3", "n1:1:0 n2:1:0 n3:1:0"),
    ];
    each_alone(&four(), &cases);
}

#[test]
fn a_job_lies_below_the_lowest_and_fullest_switch() {
    let switches =
        "SwitchName=a Nodes=n[1,3,5]\nSwitchName=b Nodes=n[2,4]\nSwitchName=top Switches=a,b\nSwitchName=c Nodes=n6";
    let cases =
        [("-N2", "n2:1:0 n4:1:0"), ("-N2 -w n5", "n1:1:0 n5:1:0"), ("-N4", "n1:1:0 n2:1:0 n3:1:0 n5:1:0"), ("-N6", "")];
    each_alone(&site("TopologyPlugin=topology/tree\nNodeName=n[1-6]", switches, &[]), &cases);
}

#[test]
fn a_job_waits_for_the_smallest_block_that_holds_it() {
    let blocks = "BlockName=a Nodes=n[1-2]\nBlockName=b Nodes=n[3-4]";
    let cases = [("-N2 -x n1", "n3:1:0 n4:1:0"), ("-N2 -x n[1,3]", ""), ("-N3 -x n1", "n2:1:0 n3:1:0 n4:1:0")];
    each_alone(&site("TopologyPlugin=topology/block\nNodeName=n[1-4]", blocks, &[]), &cases);
}
