//! The slurm.conf of `muster dev`. Controller `cN` listens on 127.0.0.N, and all nodes on 127.0.0.1.

use std::net::{Ipv4Addr, TcpListener};
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::options::Options;
use crate::connect::own_name;

/// First ports to choose from. The kernel gives higher ones to outgoing connections, which could take a chosen port.
const FIRST_PORTS: Range<u16> = 20_000..31_000;
/// Random first ports that are tried.
const PORT_TRIES_MAX: usize = 200;

/// One cluster of `muster dev`.
pub(super) struct DevCluster {
    pub(super) name: &'static str,
    /// It has slurm.conf, `log`, `run`, `spool` and `state`.
    pub(super) folder: PathBuf,
    pub(super) port: u16,
}

/// The text of the file. `root` is the folder of munged.
pub(super) fn slurm_conf(options: &Options, cluster: &DevCluster, root: &Path) -> String {
    let DevCluster { name, port, .. } = *cluster;
    let (dir, user, nodes) = (cluster.folder.display(), own_name(), options.nodes);
    let root = root.display();
    let (replica_port, first_node_port, last_node_port) = (port + 1, port + 2, port + 1 + nodes);
    let hosts: Vec<_> = (1..=options.controllers).map(|n| format!("SlurmctldHost=c{n}(127.0.0.{n})")).collect();
    let hosts = hosts.join("\n");
    format!(
        "\
# Written by muster dev.
ClusterName={name}
{hosts}
SlurmctldPort={port}
SlurmctldParameters=muster_replica_port={replica_port}
SlurmUser={user}
SlurmdUser={user}
AuthInfo=socket={root}/run/munge.sock
TLSType=tls/none
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool/%n
SlurmdPidFile={dir}/run/%n.pid
SlurmdParameters=config_overrides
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
NodeName=n[1-{nodes}] NodeAddr=127.0.0.1 Port=[{first_node_port}-{last_node_port}] Sockets=1 CoresPerSocket=8 RealMemory=16000
PartitionName=debug Nodes=ALL Default=YES
"
    )
}

/// The first of successive free ports: two for the controllers, and one for each node.
pub(super) fn first_free_port(options: &Options) -> Result<u16, String> {
    let count = 2 + options.nodes;
    let is_free =
        |port| (1..=options.controllers).all(|n| TcpListener::bind((Ipv4Addr::new(127, 0, 0, n), port)).is_ok());
    let mut tries = std::iter::repeat_with(|| rand::random_range(FIRST_PORTS)).take(PORT_TRIES_MAX);
    let found = tries.find(|first| (*first..first + count).all(is_free));
    found.ok_or(format!("the loopback interface has no {count} successive free ports from {} on", FIRST_PORTS.start))
}
