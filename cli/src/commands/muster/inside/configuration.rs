//! The configuration of the private cluster, from the outer job and the reports of the starters.

use std::collections::BTreeSet;
use std::net::{IpAddr, UdpSocket};
use std::path::Path;

use muster_dialect::hostlist;

use super::memory;
use super::messages::{Files, Report};
use super::options::Options;
use super::outer_job::{OuterJob, Share};
use crate::connect::{host_name, own_name};

/// Inner ids begin above the largest id of Slurm, so no `slurm-ID.out` of an outer job is overwritten.
const LOWEST_JOB_ID: u64 = 100_000_000;
const IDS_PER_RANGE: u64 = 100_000;
/// A prime, with which all ids fit into a signed number of 32 bits.
const RANGES: u64 = 19_997;
/// Keeps the further clusters of one outer job away from the ranges of the next jobs.
const RANGES_PER_STEP: u64 = 7_919;

/// Room for the nodes that stand for the site's excluded nodes and features.
const OUTSIDE_NODES_MAX: usize = 4_096;

pub(super) struct Layout<'a> {
    job: Option<&'a OuterJob>,
    nodes: Vec<Node>,
    pub(super) controllers: Vec<Controller>,
}

pub(super) struct Controller {
    pub(super) name: String,
    address: String,
    /// The node whose starter runs it. `None`: the coordinator does.
    pub(super) node: Option<String>,
}

struct Node {
    report: Report,
    share: Share,
    address: String,
    /// For inner jobs.
    memory_mib: u64,
}

impl<'a> Layout<'a> {
    pub(super) fn new(job: Option<&'a OuterJob>, reports: Vec<Report>, options: &Options<'_>) -> Result<Self, String> {
        let is_local = matches!(&reports[..], [only] if job.is_none() || is_own_node(only));
        let mut nodes = Vec::new();
        for report in reports {
            let share = job.and_then(|job| job.shares.get(&report.node)).cloned().unwrap_or_default();
            let address =
                if is_local { "127.0.0.1" } else { share.address.as_deref().unwrap_or(&report.host) }.to_owned();
            let memory_mib = if share.memory_mib == 0 { report.host_memory_mib } else { share.memory_mib };
            nodes.push(Node { report, share, address, memory_mib });
        }
        let controllers = place_controllers(&nodes, options.controllers)?;
        for Node { report, memory_mib, .. } in &mut nodes {
            let has_controller = controllers.iter().any(|it| it.node.as_ref() == Some(&report.node));
            *memory_mib = if is_local || is_own_node(report) || has_controller {
                memory::beside_command(*memory_mib, report.cpus, options.own_mib).map_err(|why| why.to_string())?
            } else {
                memory::beside_node_daemon(*memory_mib, report.cpus)
            };
        }
        Ok(Self { job, nodes, controllers })
    }

    /// The outer job and step, which tell this cluster from others. Outside a job, the pid stands for the job.
    pub(super) fn outer_ids(&self) -> (u32, u32) {
        let step = self.nodes.iter().map(|node| node.report.step).min().unwrap_or(0);
        (self.job.map_or_else(std::process::id, |job| job.id), step)
    }

    /// `ports`: those of the controllers for commands, and for each other.
    pub(super) fn files(&self, folder: &Path, ports: [u16; 2]) -> Files {
        Files::from([
            ("slurm.conf".to_owned(), self.settings(folder, ports) + &self.resources()),
            ("slurm.key".to_owned(), hex::encode(rand::random::<[u8; 32]>())),
        ])
    }

    fn settings(&self, folder: &Path, [port, replica_port]: [u16; 2]) -> String {
        let (dir, user) = (folder.display(), own_name());
        let cluster = std::env::var("SLURM_CLUSTER_NAME").unwrap_or_else(|_| "inside".to_owned());
        let (job, step) = self.outer_ids();
        let first_id =
            LOWEST_JOB_ID + (u64::from(job) + u64::from(step) * RANGES_PER_STEP) % RANGES * IDS_PER_RANGE + 1;
        // Where the outer system has not said which CPUs are the job's, a binding would choose those of other jobs.
        let binding = if self.nodes.iter().all(|node| node.report.is_bound) { "affinity" } else { "none" };
        let memory = self.nodes.iter().map(|node| node.memory_mib / node.report.cpus.max(1)).min().unwrap_or(0).max(1);
        let node_count = self.nodes.len() + OUTSIDE_NODES_MAX;
        format!(
            "\
# Written by muster inside. Muster ignores the next key, and Slurm's commands print its value in their error.
KeepAliveTime=\"Slurm's own commands cannot reach the cluster of muster inside. Put {dir}/bin first in PATH again\"
ClusterName={cluster}
SlurmctldPort={port}
SlurmctldParameters=muster_replica_port={replica_port}
SlurmUser={user}
SlurmdUser={user}
AuthType=auth/slurm
CommunicationParameters=disable_http
TLSType=tls/s2n
TLSParameters=ca_cert_file={dir}/pki/ca_cert.pem,\
ctld_cert_file={dir}/pki/replica/%n_cert.pem,ctld_cert_key_file={dir}/pki/replica/%n_cert_key.pem,\
slurmd_cert_file={dir}/pki/node/%n_cert.pem,slurmd_cert_key_file={dir}/pki/node/%n_cert_key.pem
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool/%n
SlurmdPidFile={dir}/run/%n.pid
SlurmdParameters=config_overrides
SlurmdTimeout=0
ProctrackType=proctrack/linuxproc
TaskPlugin=task/{binding}
JobAcctGatherType=jobacct_gather/linux
JobAcctGatherParams=DisableGPUAcct
AccountingStorageType=accounting_storage/slurmdbd
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU={memory}
GresTypes=gpu
SchedulerParameters=requeue_delay=1
MaxNodeCount={node_count}
EnforcePartLimits=ALL
MailProg=/bin/true
FirstJobId={first_id}
MaxJobId=2147483647
MaxJobCount=1000000
MaxArraySize=1000001
"
        )
    }

    fn resources(&self) -> String {
        let mut lines = Vec::new();
        for Controller { name, address, .. } in &self.controllers {
            lines.push(format!("SlurmctldHost={name}({address})"));
        }
        if let Some(licenses) = self.job.and_then(|job| job.licenses.as_ref()) {
            lines.push(format!("Licenses={licenses}"));
        }
        lines.extend(self.nodes.iter().map(Node::line));
        let partition = self.job.and_then(|job| job.partition.as_deref()).unwrap_or("debug");
        let names = hostlist::fold(&Vec::from_iter(self.nodes.iter().map(|node| &node.report.node)));
        lines.push(format!("PartitionName={partition} Nodes={names} Default=YES\n"));
        lines.join("\n")
    }
}

impl Node {
    fn line(&self) -> String {
        let Report { node, port, cpus, gpus, .. } = &self.report;
        let mut words = vec![
            format!("NodeName={node} NodeAddr={} Port={port}", self.address),
            format!("Sockets=1 CoresPerSocket={cpus} RealMemory={}", self.memory_mib),
        ];
        match &self.share.gpu_type {
            _ if *gpus == 0 => {}
            Some(kind) => words.push(format!("Gres=gpu:{kind}:{gpus}")),
            None => words.push(format!("Gres=gpu:{gpus}")),
        }
        if let Some(features) = &self.share.features {
            words.push(format!("Features={features}"));
        }
        if let Some(mib) = &self.share.tmp_disk_mib {
            words.push(format!("TmpDisk={mib}"));
        }
        words.join(" ")
    }
}

/// All controllers have the same port, so each needs an address of its own.
fn place_controllers(nodes: &[Node], count: usize) -> Result<Vec<Controller>, String> {
    // A site may call its nodes c1, c2 and so on, and all daemons have their logs in one folder.
    let controller = |number: usize, address, node| Controller { name: format!("controller{number}"), address, node };
    if nodes.iter().all(|node| node.address.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())) {
        return Ok((1..=count).map(|number| controller(number, format!("127.0.0.{number}"), None)).collect());
    }
    let own = nodes.iter().find(|node| is_own_node(&node.report));
    let mut all = vec![controller(1, own.map_or_else(|| login_address(nodes), |node| node.address.clone()), None)];
    for node in nodes {
        if all.len() < count && all.iter().all(|other| other.address != node.address) {
            all.push(controller(all.len() + 1, node.address.clone(), Some(node.report.node.clone())));
        }
    }
    if all.len() < count {
        return Err(format!("--controllers {count} needs a job on one host, or on at least {count}"));
    }
    Ok(all)
}

/// The address by which all nodes know this host, or else its name.
fn login_address(nodes: &[Node]) -> String {
    let seen = BTreeSet::from_iter(nodes.iter().map(|node| node.report.caller.as_ref()?.parse::<IpAddr>().ok()));
    match Vec::from_iter(seen)[..] {
        // Behind a router that translates addresses, it is not one of this host.
        [Some(only)] if !only.is_loopback() && UdpSocket::bind((only, 0)).is_ok() => only.to_string(),
        _ => host_name(),
    }
}

/// Whether the coordinator runs on this node. Under `salloc`, it may run on a login host.
fn is_own_node(report: &Report) -> bool {
    std::env::var("SLURMD_NODENAME").is_ok_and(|name| name == report.node)
}
