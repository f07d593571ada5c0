//! A small cluster for tests of the scheduler: nodes from configuration text, jobs from command-line flags.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::state::PartitionState;
use muster_dialect::tres::TresWeights;
use muster_proto::durable::{
    CommitPlan, ConfigFile, ConfigFiles, GresBinding, GresFound, NodeAllocation, Request, Sharing, TaskRange,
};

use crate::config::{InForce, NodeLine, Partition};
use crate::inventory::{Inventory, InventoryNode};
use crate::placement::request::ResourceRequest;
use crate::policy::priority::{Course, QueuePriority};
use crate::policy::topology::blocked_by;
use crate::resources::JobClass;
use crate::resources::licenses::{FreeLicenses, Licenses};
use crate::resources::{NodeFree, licenses};
use crate::sched::limits::Limits;
use crate::sched::pool::Running;
use crate::sched::standing::{Standing, Waiting};

/// Four nodes with four CPUs each, two of them with two devices. Slurm's recorded outputs come from the same nodes.
pub(crate) const GOLDEN: &str = "
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
Licenses=matlab:4,ansys:2
GresTypes=gpu
DefMemPerCPU=100
NodeName=n[1-2] Sockets=1 CoresPerSocket=4 ThreadsPerCore=1 RealMemory=4000 Features=fast,intel Gres=gpu:2
NodeName=n[3-4] Sockets=1 CoresPerSocket=4 ThreadsPerCore=1 RealMemory=4000 Features=slow,amd
";

/// Cluster time in tests, ms.
pub(crate) const NOW_MS: u64 = 1_800_000_000_000;

#[derive(Clone, Debug)]
pub(crate) struct World {
    pub(crate) inventory: Arc<Inventory>,
    pub(crate) now_ms: u64,
    /// By sluid.
    pub(crate) waiting: BTreeMap<u64, Waiting>,
    pub(crate) running: Vec<(Running, Vec<NodeAllocation>)>,
    /// Positions.
    down: BTreeSet<u32>,
    numbers: BTreeMap<Vec<u8>, u64>,
}

impl World {
    /// `partitions`: one string each, as `name Nodes=… [MaxTime=s] [Tier=n] …`. The partition
    /// `debug` with all nodes always exists.
    pub(crate) fn of(conf: &str, partitions: &[&str]) -> Self {
        Self::with(conf, partitions, "", &[])
    }

    /// The same with a topology.conf, and with what each node has found of its devices.
    pub(crate) fn with(conf: &str, partitions: &[&str], topology: &str, found: &[GresFound]) -> Self {
        let files = vec![
            ConfigFile { path: "slurm.conf".into(), text: format!("ClusterName=test\nSlurmctldHost=c1\n{conf}") },
            ConfigFile { path: "topology.conf".into(), text: topology.into() },
        ];
        let config = InForce::parse(1, &ConfigFiles { files }).unwrap();
        let mut lines: Vec<NodeLine> = config.node_lines().collect();
        lines.iter_mut().for_each(|line| line.take_devices(found, &BTreeMap::new()));
        let index: BTreeMap<String, u32> = (0..).zip(&lines).map(|(i, line)| (line.name.clone(), i)).collect();
        let nodes = (0..).zip(&lines).map(|(index, line)| {
            let node = InventoryNode { index, name: line.name.clone(), node_type: 0, weight: line.weight };
            (node, line.total.clone(), line.features.as_str(), Vec::new())
        });
        let all = std::iter::once("debug Nodes=ALL").chain(partitions.iter().copied());
        let partitions: Vec<Partition> = all.map(|text| partition(text, &index)).collect();
        let inventory = Arc::new(Inventory::new(&config, nodes, partitions.into_iter(), &BTreeMap::new()));
        let (waiting, running, down, numbers) = Default::default();
        Self { inventory, now_ms: NOW_MS, waiting, running, down, numbers }
    }

    pub(crate) fn golden() -> Self {
        Self::of(GOLDEN, &[])
    }

    /// Adds a waiting job. Sluids give the order of submission.
    pub(crate) fn job(&mut self, sluid: u64, priority: u32, flags: &str) -> &mut Waiting {
        let class = class(flags);
        let next = self.numbers.len() as u64;
        let class_number = *self.numbers.entry(class.key()).or_insert(next);
        let priority = QueuePriority { course: Course::Fixed, value: priority.into(), steady_at_ms: 0 };
        let submit_ms = self.now_ms;
        let waiting = Waiting { priority, submit_ms, class_number, class: Arc::new(class), ..Waiting::default() };
        self.waiting.entry(sluid).insert_entry(waiting).into_mut()
    }

    pub(crate) fn array(&mut self, sluid: u64, priority: u32, flags: &str, tasks: u32, room: u32) {
        let job = self.job(sluid, priority, flags);
        job.tasks = Some(vec![TaskRange { first: 1, last: tasks, step: 1 }]);
        job.readiness.array_room = room;
        job.array_job_id = sluid as u32;
    }

    /// Adds a running job that uses `cores` of `node` until `end_s` seconds from now.
    pub(crate) fn runs(&mut self, sluid: u64, node: &str, cores: u8, end_s: u64) -> &mut Running {
        let position = self.inventory.positions[node];
        let cpus = cores.count_ones() * self.inventory.node_type(position).total.cpus_per_core();
        let allocation = NodeAllocation {
            node: position,
            cores: vec![cores].into(),
            cpus,
            mem_mib: u64::from(cpus) * 100,
            ..NodeAllocation::default()
        };
        let end_ms = NOW_MS + end_s * 1_000;
        self.running
            .push((Running { sluid, partition: "debug".into(), end_ms, ..Running::default() }, vec![allocation]));
        &mut self.running.last_mut().unwrap().0
    }

    pub(crate) fn down(&mut self, node: &str) {
        self.down.insert(self.inventory.positions[node]);
    }

    /// The placements run until their time limits.
    pub(crate) fn carry_out(&mut self, plan: &CommitPlan) {
        for placement in &plan.placements {
            let (job, allocation) = (&self.waiting[&placement.sluid], placement.allocation.as_ref().unwrap());
            // A task of an array gets a record of its own.
            let next = self.running.iter().map(|(job, _)| job.sluid + 1).max().unwrap_or(0).max(1_000);
            let running = Running {
                sluid: placement.array_task.map_or(placement.sluid, |_| next),
                partition: allocation.partition.clone(),
                user: job.class.user,
                user_exclusive: job.class.request.sharing() == Sharing::User,
                whole_nodes: allocation.whole_nodes,
                end_ms: self.now_ms + u64::from(job.class.time_limit_s.unwrap()) * 1_000,
                positions: allocation.nodes.iter().map(|part| part.node).collect(),
                blocked: blocked_by(allocation, &self.inventory),
                qos: job.class.qos.clone(),
                start_ms: self.now_ms,
                licenses: licenses(&job.class.request.licenses),
                ..Running::default()
            };
            self.running.push((running, allocation.nodes.clone()));
            if job.tasks.is_none() {
                self.waiting.remove(&placement.sluid);
            }
        }
    }

    /// Time passes, and jobs end at their limits.
    pub(crate) fn pass_until(&mut self, now_ms: u64) {
        self.now_ms = now_ms;
        self.running.retain(|(job, _)| job.end_ms > now_ms);
    }

    pub(crate) fn free(&self, position: u32) -> NodeFree {
        NodeFree::beside(&self.inventory.node_type(position).total, self.allocations(position).map(|(_, it)| it))
    }

    fn allocations(&self, position: u32) -> impl Iterator<Item = (u64, &NodeAllocation)> {
        let all = self.running.iter().flat_map(|(job, nodes)| nodes.iter().map(|it| (job.sluid, it)));
        all.filter(move |(_, it)| it.node == position)
    }

    pub(crate) fn is_usable(&self, position: u32) -> bool {
        !self.down.contains(&position)
    }

    pub(crate) fn standing(&self) -> Standing {
        let mut standing = Standing::new(self.inventory.clone(), self.now_ms);
        let mut free = FreeLicenses(self.inventory.licenses.clone());
        for (job, _) in &self.running {
            free.take(&job.licenses);
            standing.put_running(job.sluid, Some(job.clone()), std::iter::empty());
        }
        standing.pool.licenses.free = free;
        for position in 0..self.inventory.nodes.len() as u32 {
            standing.put_node(position, self.is_usable(position), self.free(position), self.allocations(position));
        }
        for (sluid, job) in &self.waiting {
            standing.put_waiting(*sluid, Some(job.clone()));
        }
        standing
    }

    /// The plan as text: `job: node=cores/tasks …` for each placement, and `job: reason` for each waiting job.
    pub(crate) fn planned(&self, limits: &Limits) -> Vec<String> {
        self.told(&self.standing().plan(limits))
    }
}

fn partition(text: &str, index: &BTreeMap<String, u32>) -> Partition {
    let (name, keys) = text.split_once(' ').unwrap();
    let keys: BTreeMap<&str, &str> = keys.split(' ').filter_map(|word| word.split_once('=')).collect();
    let nodes = match keys["Nodes"] {
        "ALL" => index.values().copied().collect(),
        list => muster_dialect::hostlist::parse(list).unwrap().iter().map(|n| index[n]).collect(),
    };
    let number = |key: &str| keys.get(key).map(|value| value.parse::<u32>().unwrap());
    Partition {
        name: name.into(),
        power_down_on_idle: false,
        cpu_bind: Default::default(),
        order: 0,
        nodes,
        state: keys.get("State").map_or(PartitionState::Up, |s| PartitionState::parse(s).unwrap()),
        default: name == "debug",
        max_time_s: number("MaxTime"),
        default_time_s: number("DefaultTime"),
        min_nodes: number("MinNodes").unwrap_or(0),
        max_nodes: number("MaxNodes"),
        max_cpus_per_node: number("MaxCPUsPerNode"),
        max_cpus_per_socket: None,
        consumes: None,
        alloc_nodes: None,
        alternate: String::new(),
        root_only: false,
        disable_root_jobs: false,
        allow_groups: None,
        allow_accounts: keys.get("AllowAccounts").map(|a| vec![a.to_string()]),
        deny_accounts: Vec::new(),
        allow_qos: None,
        deny_qos: Vec::new(),
        qos: String::new(),
        priority_tier: number("Tier").unwrap_or(1),
        priority_job_factor: number("PriorityJobFactor").unwrap_or(1),
        exclusive_user: false,
        exclusive_topo: false,
        topology: String::new(),
        oversubscribe: muster_dialect::conf::OverSubscribe::parse(keys.get("OverSubscribe").unwrap_or(&"NO")).unwrap(),
        least_loaded: keys.get("LLN") == Some(&"YES"),
        preempt_mode: Default::default(),
        grace_s: 0,
        hidden: false,
        requires_reservation: false,
        over_time_limit_ms: None,
        def_mem_per_node_mib: 0,
        def_mem_per_cpu_mib: 0,
        max_mem_per_node_mib: number("MaxMemPerNode").unwrap_or(0).into(),
        max_mem_per_cpu_mib: number("MaxMemPerCPU").unwrap_or(0).into(),
        billing_weights: keys.get("TRESBillingWeights").map(|text| TresWeights::parse(text).unwrap()),
        conf: None,
        overrides: BTreeMap::new(),
    }
}

/// A job class from flags of `sbatch`. `-t` is in seconds.
pub(crate) fn class(flags: &str) -> JobClass {
    let mut class = JobClass { partitions: vec!["debug".into()], ..JobClass::default() };
    let words: Vec<&str> = flags.split_whitespace().collect();
    let mut at = 0;
    while at < words.len() {
        let (flag, mut value) = match words[at].split_once('=') {
            Some((flag, value)) => (flag, value),
            None if words[at].starts_with("--") => (words[at], ""),
            None => words[at].split_at(2),
        };
        if value.is_empty() && matches!(flag, "-p" | "-w" | "-x" | "-C" | "-L" | "-t") {
            at += 1;
            value = words[at];
        }
        set(&mut class, flag, value);
        at += 1;
    }
    class
}

fn set(class: &mut JobClass, flag: &str, value: &str) {
    let number = || value.parse::<u32>().unwrap();
    let request: &mut Request = &mut class.request;
    match flag {
        "-N" => {
            let (min, max) = value.split_once('-').unwrap_or((value, value));
            (request.min_nodes, request.max_nodes) = (min.parse().unwrap(), max.parse().unwrap());
        }
        "-n" => (request.ntasks, request.ntasks_set) = (number(), true),
        "-c" => request.cpus_per_task = number(),
        "-t" => class.time_limit_s = Some(number()),
        "-p" => class.partitions = value.split(',').map(String::from).collect(),
        "-w" => request.required_nodes = value.into(),
        "-x" => request.excluded_nodes = value.into(),
        "-C" => request.features = value.into(),
        "-L" => request.licenses = value.into(),
        "-O" => request.overcommit = true,
        "--mem" => request.mem_per_node_mib = Some(u64::from(number())),
        "--mem-per-cpu" => request.mem_per_cpu_mib = Some(u64::from(number())),
        "--exclusive" if value == "user" => request.set_sharing(Sharing::User),
        "--exclusive" if value == "topo" => request.set_sharing(Sharing::Topo),
        "--segment" => request.options_mut().segment_size = number(),
        "--spread-segments" => request.options_mut().spread_segments = true,
        "--consolidate-segments" => request.options_mut().consolidate_segments = true,
        "--exclusive" => request.set_sharing(Sharing::Exclusive),
        "--gres" => request.tres_per_node = format!("gres:{value}"),
        "--gpus" => request.tres_per_job = format!("gres:gpu:{value}"),
        "--gpus-per-task" => request.tres_per_task = format!("gres:gpu:{value}"),
        "--ntasks-per-node" => request.ntasks_per_node = number(),
        "--ntasks-per-socket" => request.ntasks_per_socket = number(),
        "--ntasks-per-core" => request.ntasks_per_core = number(),
        "--threads-per-core" => request.threads_per_core = number(),
        "--mincpus" => request.min_cpus_per_node = number(),
        "--contiguous" => request.contiguous = true,
        "--distribution" => request.distribution = value.into(),
        "--core-spec" => request.core_spec = number(),
        "--cpus-per-gpu" => request.options_mut().cpus_per_gpu = number(),
        "--ntasks-per-gpu" => request.options_mut().ntasks_per_gpu = number(),
        "--enforce-binding" => request.options_mut().set_gres_binding(GresBinding::Enforced),
        "--prefer" => request.options_mut().prefer = value.into(),
        "--spread-job" => request.options_mut().spread_job = true,
        "--use-min-nodes" => request.options_mut().use_min_nodes = true,
        "--user" => class.user = number(),
        "--account" => class.account = value.into(),
        _ => panic!("unknown flag {flag}"),
    }
}

/// What these flags request in the partition `debug`.
pub(crate) fn request(flags: &str) -> ResourceRequest {
    let world = World::golden();
    ResourceRequest::of(&class(flags).request, &world.inventory.partitions["debug"], &world.inventory).unwrap()
}

impl World {
    pub(crate) fn told(&self, plan: &CommitPlan) -> Vec<String> {
        let mut lines = Vec::new();
        for placement in &plan.placements {
            let task = placement.array_task.map_or(String::new(), |task| format!("_{task}"));
            let mark = if placement.backfill { " backfill" } else { "" };
            let nodes = placement.allocation.as_ref().unwrap().nodes.iter().map(|share| {
                let name = &self.inventory.node(self.inventory.position_of(share.node).unwrap()).name;
                format!(" {name}:{}c{}t", share.cpus, share.tasks)
            });
            lines.push(format!("{}{task}:{}{mark}", placement.sluid, nodes.collect::<String>()));
        }
        for waiting_job in &plan.waiting_jobs {
            let reason = muster_dialect::state::Reason::from_code(waiting_job.reason as u16).unwrap();
            let text =
                if waiting_job.detail.is_empty() { reason.text().to_string() } else { waiting_job.detail.clone() };
            let start = match waiting_job.estimated_start_ms {
                0 => String::new(),
                at => format!(" +{}s {}", (at - self.now_ms) / 1_000, waiting_job.estimated_nodes),
            };
            lines.push(format!("{}: {text}{start}", waiting_job.sluid));
        }
        lines
    }

    /// Checks that no resource is allocated twice: each allocation fits beside the earlier ones.
    pub(crate) fn check_no_overcommit(&self, plan: &CommitPlan) -> Result<(), String> {
        let mut free: Vec<NodeFree> = (0..self.inventory.nodes.len() as u32).map(|at| self.free(at)).collect();
        for placement in &plan.placements {
            for share in &placement.allocation.as_ref().unwrap().nodes {
                let position = self.inventory.position_of(share.node).unwrap();
                if !self.is_usable(position) {
                    return Err(format!("job {} on unusable node {position}", placement.sluid));
                }
                let free = &mut free[position as usize];
                free.fits(share, self.inventory.select.memory)
                    .map_err(|m| format!("job {}: {m:?}", placement.sluid))?;
                free.take(share);
            }
        }
        Ok(())
    }
}

/// For property tests: all license names in `text` are free.
pub(crate) fn licenses(text: &str) -> Licenses {
    licenses::parse(text).unwrap()
}
