//! Settings and options that decide which cores of a node a job gets, through the scheduler and apply.

use muster_dialect::jobid::print_ids;
use muster_proto::durable::{NodeAllocation, Request, Sharing};

use super::updates::schedule;
use crate::cluster::Outcome;
use crate::cluster::testing::*;
use crate::resources::BitSet;

/// n1 has two sockets of two cores, and `node_keys`. The partitions `p` and `q` have only n1, and `p` has `keys`.
fn conf(node_keys: &str, keys: &str) -> String {
    let nodes =
        CONF.replace("Sockets=1 CoresPerSocket=4", "Sockets=2 CoresPerSocket=2").replace("Features=fast", node_keys);
    format!("{nodes}DefMemPerCPU=100\nPartitionName=p Nodes=n1 {keys}\nPartitionName=q Nodes=n1\n")
}

fn site(conf: &str) -> Scene {
    Scene::up_with(conf)
}

/// Submits a job and runs a cycle. `Err`: "refused" or "waits".
fn start(
    scene: &mut Scene,
    partition: &str,
    change: impl FnOnce(&mut Request),
) -> Result<NodeAllocation, &'static str> {
    let mut spec = changed(batch(), |spec| spec.policy.partitions = partition.into());
    change(&mut spec.request);
    let Outcome::Done(answer) = scene.try_submit(spec) else { return Err("refused") };
    schedule(scene);
    let attempt = scene.job(answer.sluid).live_attempt().ok_or("waits")?;
    Ok(attempt.allocation.as_ref().unwrap().nodes[0].clone())
}

fn cores(scene: &mut Scene, partition: &str, change: impl FnOnce(&mut Request)) -> String {
    match start(scene, partition, change) {
        Ok(share) => print_ids(&Vec::from_iter(BitSet::from_bytes(&share.cores).iter()), 0),
        Err(why) => why.to_owned(),
    }
}

fn cpus(count: u32) -> impl FnOnce(&mut Request) {
    move |request| request.cpus_per_task = count
}

#[test]
fn only_the_partition_with_cr_socket_gives_whole_sockets() {
    let conf = conf("", "SelectTypeParameters=CR_Socket_Memory");
    assert_eq!(cores(&mut site(&conf.replace("CR_Core_Memory", "CR_CPU_Memory")), "p", cpus(1)), "0");
    let mut scene = site(&conf);
    assert_eq!(["p", "q"].map(|name| cores(&mut scene, name, cpus(1))), ["0-1", "2"]);
}

#[test]
fn memory_counts_only_in_the_partitions_that_allocate_it() {
    let without = conf("", "SelectTypeParameters=CR_Core");
    let with = conf("", "SelectTypeParameters=CR_Core_Memory").replacen("CR_Core_Memory", "CR_Core", 1);
    for (conf, order) in [(without, ["p", "q", "p", "q"]), (with, ["q", "p", "q", "p"])] {
        let mut scene = site(&conf);
        let memory = |name| start(&mut scene, name, |it| it.mem_per_node_mib = Some(3_000)).map(|it| it.mem_mib);
        assert_eq!(order.map(memory), [Ok(0), Ok(3_000), Ok(0), Err("waits")]);
    }
}

#[test]
fn a_partition_leaves_the_rest_of_each_socket_to_others() {
    let conf = conf("", "MaxCPUsPerSocket=1");
    assert_eq!(cores(&mut site(&conf), "p", |it| it.set_sharing(Sharing::Exclusive)), "0-3");
    let mut scene = site(&conf);
    assert_eq!([3, 1, 1, 1].map(|count| cores(&mut scene, "p", cpus(count))), ["refused", "0", "2", "waits"]);
    assert_eq!(cores(&mut scene, "q", cpus(2)), "1,3");
}

#[test]
fn a_restricted_core_goes_only_with_its_gpu() {
    let conf = conf("RestrictedCoresPerGPU=1", "");
    let with_gpu = |scene: &mut Scene, count: u32| {
        cores(scene, "p", |request| {
            request.cpus_per_task = count;
            request.tres_per_node = "gres:gpu:1".into();
        })
    };
    assert_eq!([4, 3].map(|count| with_gpu(&mut site(&conf), count)), ["refused", "0,2-3"]);
    let mut scene = site(&conf);
    assert_eq!([3, 2, 1].map(|count| cores(&mut scene, "p", cpus(count))), ["refused", "2-3", "waits"]);
    assert_eq!(with_gpu(&mut scene, 1), "0", "the waiting job does not keep the node");
    let plain = scene.submit(batch());
    assert!(scene.place(plain, &[(0, 0b10)]).is_err(), "apply refuses the core too");
}

#[test]
fn core_spec_replaces_that_of_the_node_if_the_site_allows_it() {
    let forbidden = conf("CoreSpecCount=2", "");
    let allowed = format!("{forbidden}AllowSpecResourcesUsage=yes\n");
    let with = |mut scene: Scene, count: u32| cores(&mut scene, "p", |it| it.set_spec_cores(Some(count)));
    assert_eq!([0, 1, 2, 3].map(|count| with(site(&allowed), count)), ["0-3", "0-2", "0-1", "0"]);
    assert_eq!(with(site(&forbidden), 0), "0");
}

#[test]
fn the_threads_of_thread_spec_are_charged_and_not_used() {
    let forbidden = conf("", "").replace("CoresPerSocket=2 ThreadsPerCore=1", "CoresPerSocket=1 ThreadsPerCore=2");
    let allowed = format!("{forbidden}AllowSpecResourcesUsage=yes\n");
    let with = |conf: &str, count: u32| {
        let share = start(&mut site(conf), "p", |it| it.options_mut().thread_spec = count);
        share.map(|it| (it.cpus, it.task_cpus(), it.mem_mib))
    };
    assert_eq!([1, 2, 4].map(|count| with(&allowed, count)), [Ok((4, 3, 300)), Ok((4, 2, 200)), Err("refused")]);
    assert_eq!(with(&forbidden, 1), Ok((2, 2, 200)));
}

#[test]
fn each_partition_that_shares_cores_counts_its_own_jobs() {
    let conf = format!("{}PartitionName=r Nodes=n1 OverSubscribe=FORCE:2\n", conf("", "OverSubscribe=FORCE:2"));
    let running = |mut scene: Scene, order: &[&str]| {
        let started = order.iter().filter(|name| start(&mut scene, name, cpus(4)).is_ok()).count();
        assert_eq!(scene.cluster.jobs.awaiting_turn().count(), 0);
        started
    };
    assert_eq!(running(site(&conf), &["p", "r", "p", "r", "r"]), 4);
    assert_eq!(running(site(&conf), &["p", "q"]), 1);
    assert_eq!(running(site(&conf), &["q", "p"]), 1);
    assert_eq!(running(site(&format!("{conf}PreemptMode=GANG\n")), &["p", "r"]), 1);
}
