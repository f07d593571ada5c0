//! The rules of the partition in which a job starts, with the answers of Slurm 26.05.

use muster_proto::durable::{JobField, JobSpec, JobTarget, UpdateJob, command::Body};

use super::updates::schedule;
use crate::cluster::testing::*;
use crate::cluster::*;

const PARTITIONS: &str = "DefMemPerCPU=100
PartitionName=thin Nodes=n1 MaxMemPerCPU=500 DefCpuPerGPU=2 DefMemPerGPU=300
PartitionName=fat Nodes=n2 MaxMemPerCPU=4000 DefCpuPerGPU=3 DefMemPerGPU=700
";

fn site() -> Scene {
    Scene::up_with(&format!("{CONF}{PARTITIONS}"))
}

fn job(partitions: &str, change: fn(&mut JobSpec)) -> JobSpec {
    let mut spec = changed(batch(), change);
    spec.policy.partitions = partitions.to_owned();
    spec
}

/// The CPUs and the memory with which the job starts.
fn allocated(scene: &mut Scene, sluid: u64) -> (u32, u64) {
    schedule(scene);
    let share = &scene.job(sluid).live_attempt().unwrap().allocation.as_ref().unwrap().nodes[0];
    (share.cpus, share.mem_mib)
}

#[test]
fn a_job_gets_the_rules_of_the_partition_in_which_it_starts() {
    type Case = (fn(&mut JobSpec), (u32, u64), (u32, u64));
    let cases: [Case; 3] = [
        (|spec| spec.request.mem_per_node_mib = Some(2_000), (4, 2_000), (1, 2_000)),
        (|spec| spec.request.mem_per_cpu_mib = Some(2_000), (4, 2_000), (1, 2_000)),
        (|spec| spec.request.tres_per_job = "gres:gpu:1".into(), (2, 300), (3, 700)),
    ];
    for (change, in_thin, in_fat) in cases {
        for partitions in ["thin,fat", "fat,thin"] {
            for (other_node, expected) in [(1, in_thin), (0, in_fat)] {
                let mut scene = site();
                scene.run(batch(), &[(other_node, 15)]);
                let sluid = scene.submit(job(partitions, change));
                assert_eq!(allocated(&mut scene, sluid), expected, "{partitions}");
            }
        }
    }
}

#[test]
fn a_job_that_is_too_large_for_one_partition_runs_in_the_other() {
    let mut scene = site();
    let sluid = scene.submit(job("thin,fat", |spec| spec.request.mem_per_cpu_mib = Some(4_000)));
    assert_eq!(allocated(&mut scene, sluid), (1, 4_000));
    assert_eq!(scene.job(sluid).request().cpus_per_task, 1, "its tasks are told so");
}

#[test]
fn a_job_that_moves_to_another_partition_gives_back_the_cpus_of_the_first() {
    let mut scene = site();
    let sluid = scene.submit(job("thin", |spec| spec.request.mem_per_cpu_mib = Some(2_000)));
    assert_eq!(scene.job(sluid).request().cpus_per_task, 4);
    let mut update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    update.set(JobField::Partitions, |spec| spec.policy.partitions = "fat".into());
    assert!(matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Done(_)));
    assert_eq!(allocated(&mut scene, sluid), (1, 2_000));
}

#[test]
fn a_request_that_no_rule_changes_stays_as_it_is() {
    let mut scene = site();
    let sluid = scene.submit(job("thin,fat", |spec| spec.request.mem_per_cpu_mib = Some(500)));
    assert_eq!(scene.job(sluid).request().placement_options, None);
}

#[test]
fn tasks_divide_the_cpus_that_their_memory_needs_if_they_still_fit_on_a_node() {
    for (partition, tasks, expected) in [("thin", 1, 4), ("thin", 2, 2), ("thin", 3, 1), ("fat", 1, 1)] {
        let mut scene = site();
        let mut spec = job(partition, |spec| spec.request.mem_per_node_mib = Some(2_000));
        spec.request.ntasks = tasks;
        spec.request.ntasks_set = true;
        let sluid = scene.submit(spec);
        assert_eq!(scene.job(sluid).request().cpus_per_task, expected, "{tasks} in {partition}");
    }
}
