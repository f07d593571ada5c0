//! The nodes and jobs of the benchmark. They are the same in each run.

use anyhow::{Error, Result};
use muster_model::resources::BitSet;
use muster_proto::durable::{
    Allocation, ArraySpec, CommitPlan, ConfigFile, ConfigFiles, JobSpec, NodeAllocation, Placement, Request, TaskRange,
    Timing, command::Body,
};
use muster_simulate::VirtualCluster;

use super::{Mix, Sched, commit};
use crate::bench::accounts;

/// Users on a site without accounts.
const USERS: u32 = 500;
/// Running jobs on each busy node.
const JOBS_ON_NODE: u32 = 4;
/// Node types that have the feature of one rack.
const RACK_TYPES: u32 = 40;
/// Nodes in a base block.
const BLOCK_NODES: u32 = 16;
const PREEMPT: &str =
    "PreemptType=preempt/partition_prio\nPreemptMode=CANCEL\nPartitionName=urgent Nodes=ALL PriorityTier=2\n";

impl Sched {
    /// The cluster without jobs.
    pub(super) fn cluster(&self) -> Result<VirtualCluster> {
        let nodes: String = (0..self.node_types).map(|node_type| self.node_line(node_type)).collect();
        let text = format!(
            "ClusterName=bench\nSlurmctldHost=c1\nSelectType=select/cons_tres\nSelectTypeParameters=CR_Core_Memory\n\
             GresTypes=gpu\nMaxJobCount=10000000\n{}{nodes}PartitionName=p Nodes=ALL Default=YES MaxTime=INFINITE\n",
            match self.mix {
                Mix::Accounts => accounts::CONF,
                Mix::Preempt => PREEMPT,
                Mix::Shared => "PartitionName=DEFAULT OverSubscribe=FORCE:2\n",
                Mix::Usual | Mix::Arrays | Mix::Wide => "",
            },
        );
        let mut files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text }] };
        files.files.extend(self.blocks.then(|| ConfigFile { path: "topology.yaml".into(), text: self.topology() }));
        let mut cluster = VirtualCluster::new(&files).map_err(Error::msg)?;
        for command in accounts::commands().into_iter().filter(|_| self.mix == Mix::Accounts) {
            cluster.request(Body::ChangeAccounting(command)).map_err(Error::msg)?;
        }
        Ok(cluster)
    }

    fn topology(&self) -> String {
        let of_type = |node_type| (0..self.nodes_of(node_type)).map(move |number| format!("t{node_type}n{number}"));
        let names: Vec<String> = (0..self.node_types).flat_map(of_type).collect();
        let block = |(at, nodes): (usize, &[String])| format!("    - {{block: b{at}, nodes: '{}'}}\n", nodes.join(","));
        let blocks: String = names.chunks(BLOCK_NODES as usize).enumerate().map(block).collect();
        let sizes = [BLOCK_NODES, 4 * BLOCK_NODES];
        format!("- topology: racks\n  block:\n    block_sizes: {sizes:?}\n    blocks:\n{blocks}")
    }

    fn nodes_of(&self, node_type: u32) -> u32 {
        (self.nodes + node_type) / self.node_types
    }

    fn node_line(&self, node_type: u32) -> String {
        let count = self.nodes_of(node_type);
        let (cores, gib, gres) = match node_type {
            0 => (64, 256, ""),
            _ => (
                pick(&[16, 24, 32, 40, 48, 64, 96, 128], node_type, 1),
                pick(&[64, 128, 256, 512, 1024], node_type, 2),
                pick(&["", "", "", "Gres=gpu:4", "Gres=gpu:8"], node_type, 3),
            ),
        };
        // One range has at most 65,536 names.
        let ranges = (0..count).step_by(50_000).map(|first| format!("{first}-{}", count.min(first + 50_000) - 1));
        let ranges = ranges.collect::<Vec<_>>().join(",");
        // As on nodes that report their own memory, so that no two types are equal.
        let (mib, rack) = (gib * 1_024 + node_type, node_type / RACK_TYPES);
        format!("NodeName=t{node_type}n[{ranges}] CoresPerSocket={cores} RealMemory={mib} Features=rack{rack} {gres}\n")
    }

    /// Starts jobs on the busy nodes, and returns their sluids.
    pub(super) fn fill(&self, cluster: &mut VirtualCluster) -> Result<Vec<u64>> {
        let (inventory, mut running) = (cluster.state().inventory(), Vec::new());
        for node in (0..self.nodes).filter(|node| mixed(*node) % 100 < self.busy) {
            let cpus = inventory.node_type(node).total.cores / JOBS_ON_NODE;
            for part in 0..JOBS_ON_NODE {
                let number = node * JOBS_ON_NODE + part;
                let spec = self.job(one_task(cpus, 100), 3_600 + mixed(number) % 86_400, number);
                let sluid = cluster.submit(spec).map_err(Error::msg)?;
                let placements = vec![placement(sluid, inventory.node(node).index, part, cpus)];
                commit(cluster, CommitPlan { placements, ..CommitPlan::default() })?;
                running.push(sluid);
            }
        }
        Ok(running)
    }

    /// The waiting job with this number.
    pub(super) fn waiting(&self, number: u32) -> JobSpec {
        let kind = number % self.kinds;
        let mut spec = self.job(self.request(kind), 60 * (1 + mixed(kind) % 1_440), kind);
        if self.blocks && kind.is_multiple_of(2) && spec.request.min_nodes.is_multiple_of(BLOCK_NODES) {
            spec.tuning.get_or_insert_default().segment_size = BLOCK_NODES / 2;
        }
        let array = ArraySpec { ranges: vec![TaskRange { first: 0, last: 99, step: 1 }], ..ArraySpec::default() };
        JobSpec { array: Some(array).filter(|_| self.mix == Mix::Arrays && number.is_multiple_of(10)), ..spec }
    }

    /// A job of one CPU and five minutes. One that may preempt is larger, so that it has to.
    pub(super) fn small(&self, number: u32) -> JobSpec {
        let mut spec = self.job(one_task(1, 500), 300, number);
        if self.mix == Mix::Preempt {
            (spec.policy.partitions, spec.request.cpus_per_task) = ("urgent".into(), 32);
        }
        spec
    }

    fn job(&self, request: Request, limit_s: u32, number: u32) -> JobSpec {
        let timing = Timing { time_limit_s: Some(limit_s), ..Timing::default() };
        let users = if self.mix == Mix::Accounts { accounts::USERS } else { USERS };
        accounts::of_user(JobSpec { request, timing, ..JobSpec::default() }, number % users)
    }

    /// As on real sites: most jobs are small, and few are huge.
    fn request(&self, kind: u32) -> Request {
        let on_nodes = |nodes: u32, cpus: u32| {
            let nodes = nodes.min(self.nodes / 4);
            Request { min_nodes: nodes, max_nodes: nodes, ntasks: nodes, ..one_task(cpus, 1_000) }
        };
        match mixed(!kind) % 10 {
            _ if self.mix == Mix::Wide => on_nodes(1 + mixed(!kind) % 1_000, 64),
            0..6 => one_task(pick(&[1, 1, 2, 4, 8, 16], kind, 1), pick(&[500, 1_000, 2_000, 4_000], kind, 2)),
            6..9 => on_nodes(pick(&[1, 2, 4, 8, 16], kind, 1), 16),
            _ => on_nodes(pick(&[32, 64, 128, 256, 512, 1_000], kind, 1), 16),
        }
    }
}

fn one_task(cpus_per_task: u32, mem_per_cpu_mib: u64) -> Request {
    Request { min_nodes: 1, ntasks: 1, cpus_per_task, mem_per_cpu_mib: Some(mem_per_cpu_mib), ..Request::default() }
}

/// The job gets this part of the node.
fn placement(sluid: u64, node: u32, part: u32, cpus: u32) -> Placement {
    let mut cores = BitSet::default();
    (part * cpus..(part + 1) * cpus).for_each(|core| cores.insert(core));
    let (cores, mem_mib) = (cores.to_bytes().into(), u64::from(cpus) * 100);
    let nodes = vec![NodeAllocation { node, cores, cpus, mem_mib, tasks: 1, ..NodeAllocation::default() }];
    let allocation = Some(Allocation { partition: "p".into(), nodes, ..Allocation::default() });
    Placement { sluid, allocation, ..Placement::default() }
}

fn pick<T: Copy>(list: &[T], number: u32, salt: u32) -> T {
    list[mixed(number.wrapping_mul(7).wrapping_add(salt)) as usize % list.len()]
}

/// Spreads numbers evenly.
fn mixed(number: u32) -> u32 {
    let mut mixed = number.wrapping_add(0x9e37_79b9);
    for factor in [0x85eb_ca6b, 0xc2b2_ae35] {
        mixed = (mixed ^ (mixed >> 16)).wrapping_mul(factor);
    }
    mixed ^ (mixed >> 16)
}
