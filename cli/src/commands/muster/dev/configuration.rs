//! The configuration of `muster dev`. Controller `cN` listens on 127.0.0.N, and all nodes on 127.0.0.1.

use std::net::{Ipv4Addr, TcpListener};
use std::ops::Range;
use std::path::{Path, PathBuf};

use muster_dialect::conf;

use super::options::Options;
use super::settings;
use crate::connect::{os_error, own_name};

/// First ports to choose from. The kernel gives higher ones to outgoing connections, which could take a chosen port.
const FIRST_PORTS: Range<u16> = 20_000..31_000;
/// Random first ports that are tried.
const PORT_TRIES_MAX: usize = 200;
/// The controllers have a port for commands, one for each other, and one for REST. The ports of the nodes follow.
const CONTROLLER_PORTS: u16 = 3;
const GPU_TYPE: &str = "a100";

/// One cluster of `muster dev`.
pub(super) struct DevCluster {
    pub(super) name: &'static str,
    /// It has slurm.conf, `log`, `run`, `spool` and `state`.
    pub(super) folder: PathBuf,
    pub(super) port: u16,
}

/// Finds the errors of `--set` before a file is written, so that the folder stays empty.
pub(super) fn check(options: &Options, root: &Path) -> Result<(), String> {
    let cluster = DevCluster { name: "dev", folder: root.to_owned(), port: FIRST_PORTS.start };
    let main_file = root.join("slurm.conf").display().to_string();
    let read = |path: &str| {
        if path == main_file {
            return Ok(slurm_conf(options, &cluster, root));
        }
        muster_channel::read_configuration(path).map_err(|error| os_error(&error))
    };
    match conf::parse(&read, &main_file).diagnostics.iter().find(|found| found.severity == conf::Severity::Error) {
        Some(error) => Err(format!("--set: {}", error.message)),
        None => Ok(()),
    }
}

/// The text of the file. `root` is the folder of munged.
pub(super) fn slurm_conf(options: &Options, cluster: &DevCluster, root: &Path) -> String {
    let DevCluster { name, port, .. } = *cluster;
    let (dir, user) = (cluster.folder.display(), own_name());
    let nodes = node_lines(options, port + CONTROLLER_PORTS).join("\n");
    let root = root.display();
    let (replica_port, rest_port) = (port + 1, port + 2);
    let hosts: Vec<_> = (1..=options.controllers).map(|n| format!("SlurmctldHost=c{n}(127.0.0.{n})")).collect();
    let hosts = hosts.join("\n");
    let defaults = format!(
        "\
# Written by muster dev.
ClusterName={name}
{hosts}
SlurmctldPort={port}
SlurmctldParameters=muster_replica_port={replica_port},muster_rest_port={rest_port},enable_expedited_requeue
SlurmUser={user}
SlurmdUser={user}
AuthInfo=socket={root}/run/munge.sock
AuthAltTypes=auth/jwt
AuthAltParameters=jwt_key={dir}/jwt.key
TLSType=tls/none
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool/%n
SlurmdPidFile={dir}/run/%n.pid
SlurmdParameters=config_overrides
ScronParameters=enable
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/linux
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU=100
ReturnToService=2
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageEnforce=associations,limits,qos
PriorityType=priority/multifactor
PriorityWeightFairshare=10000
NodeName=DEFAULT Sockets=1 CoresPerSocket=8 RealMemory=16000
{nodes}
PartitionName=debug Nodes=ALL Default=YES
"
    );
    settings::apply(&defaults, &options.settings)
}

/// The stand-in GPUs are empty files in `devices`, which all nodes share. There must be at least one.
pub(super) fn gres_conf(options: &Options, devices: &Path) -> String {
    let files = format!("{}/gpu[0-{}]", devices.display(), options.gpus - 1);
    format!("NodeName=n[1-{}] Name=gpu Type={GPU_TYPE} File={files}\n", options.nodes)
}

/// Returns a port that is free on all addresses, and the listener that keeps it free.
pub(in super::super) fn reserve_port() -> Result<(u16, TcpListener), String> {
    for _ in 0..PORT_TRIES_MAX {
        let port = rand::random_range(FIRST_PORTS);
        if let Ok(listener) = TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)) {
            return Ok((port, listener));
        }
    }
    Err(format!("no port from {} to {} is free", FIRST_PORTS.start, FIRST_PORTS.end))
}

/// The first of successive free ports: those of the controllers, and one for each node.
pub(super) fn first_free_port(options: &Options) -> Result<u16, String> {
    let count = CONTROLLER_PORTS + options.nodes;
    let is_free =
        |port| (1..=options.controllers).all(|n| TcpListener::bind((Ipv4Addr::new(127, 0, 0, n), port)).is_ok());
    let mut tries = std::iter::repeat_with(|| rand::random_range(FIRST_PORTS)).take(PORT_TRIES_MAX);
    let found = tries.find(|first| (*first..first + count).all(is_free));
    found.ok_or(format!("the loopback interface has no {count} successive free ports from {} on", FIRST_PORTS.start))
}

/// The first half of the nodes has the feature `fast`, and the others have `slow`.
fn node_lines(options: &Options, first_port: u16) -> Vec<String> {
    let mut lines = Vec::new();
    let mut gres = String::new();
    if options.gpus > 0 {
        lines.extend(["GresTypes=gpu", "AccountingStorageTRES=gres/gpu"].map(str::to_owned));
        gres = format!(" Gres=gpu:{GPU_TYPE}:{}", options.gpus);
    }
    for (number, port) in (1..=options.nodes).zip(first_port..) {
        let feature = if number <= options.nodes.div_ceil(2) { "fast" } else { "slow" };
        lines.push(format!("NodeName=n{number} NodeAddr=127.0.0.1 Port={port} Features={feature}{gres}"));
    }
    lines
}
