//! Questions to the node daemon of this host: `scontrol pidinfo PID` and `scontrol show slurmd`.

use muster_dialect::conf::logging::level_number;
use muster_dialect::{SLURM_VERSION, address, date};
use muster_fields::records::Job;
use muster_proto::durable::JobTarget;
use muster_proto::wire::{DaemonStatus, ListJobs, ListPids, NodeInfo};

use super::Control;
use crate::connect::{Reach, Site, block_on};

/// Slurm lets a job without a time limit end after a year.
const YEAR_MS: u64 = 365 * 86_400_000;

pub(super) struct LocalNode {
    pub(super) reach: Reach,
    pub(super) node: NodeAddress,
    site: Site,
}

pub(super) struct NodeAddress {
    pub(super) name: String,
    hostname: String,
    /// `host:port` of its daemon.
    address: String,
}

impl LocalNode {
    /// The node of this name, that of the calling task, or the first of this host. Errors are printed.
    pub(super) fn find(control: &Control, name: Option<&String>) -> Result<Self, u8> {
        let site = control.site()?;
        let reach = control.reach()?;
        let name = name.cloned().or_else(|| std::env::var("SLURMD_NODENAME").ok());
        let is_meant = |node: &NodeAddress| match &name {
            Some(name) => node.name == *name,
            None => super::is_this_host(&node.hostname),
        };
        let mut node = nodes_of_files(&site).find(is_meant);
        if node.is_none() && site.config.room_for_nodes() != 0 {
            node = nodes_of_cluster(&reach).map_err(|why| control.fail(&why))?.into_iter().find(is_meant);
        }
        let node = node.ok_or_else(|| control.fail("this host is no node of the cluster: set SLURMD_NODENAME"))?;
        Ok(Self { reach, node, site })
    }

    pub(super) fn address(&self) -> String {
        self.node.address.clone()
    }
}

fn nodes_of_files(site: &Site) -> impl Iterator<Item = NodeAddress> {
    site.config.nodes.iter().map(|node| NodeAddress {
        name: node.name.clone(),
        hostname: node.hostname.clone(),
        address: address::join(&node.addr, node.port),
    })
}

/// Only the controllers know the dynamic nodes.
fn nodes_of_cluster(reach: &Reach) -> Result<Vec<NodeAddress>, String> {
    let list = block_on(reach.client.nodes()).map_err(|refusal| refusal.text)?;
    let convert = |node: NodeInfo| {
        let address = address::join(&node.address, node.port);
        Some(NodeAddress { name: node.row?.name, hostname: node.host_name, address })
    };
    Ok(list.nodes.into_iter().filter_map(convert).collect())
}

/// The job of a process, and when it ends.
pub(super) fn pidinfo(control: &Control, words: &[String]) -> u8 {
    let pid = match words {
        [] => return control.fail("missing argument for keyword:pidinfo"),
        [pid] => pid.parse().unwrap_or(0),
        _ => return control.fail("too many arguments for keyword:pidinfo"),
    };
    answer(control, async |local| {
        let unknown = "Failed to locate job for requested pid";
        let list = local.reach.nodes().list_pids(&local.node.name, &local.address(), &ListPids::default()).await?;
        let job_id = list.pids.iter().find(|process| process.pid == pid).ok_or(unknown)?.job_id;
        let question = ListJobs { targets: vec![JobTarget { job_id, ..JobTarget::default() }], ..ListJobs::default() };
        let list = local.reach.client.jobs(question).await.map_err(|refusal| refusal.text)?;
        let jobs = Job::all(list.jobs, list.now_ms, &local.reach.cluster);
        let job = jobs.iter().find(|job| job.row.job_id == job_id).ok_or(unknown)?;
        let end_ms = if job.end_ms() == 0 { job.run_start_ms() + YEAR_MS } else { job.end_ms() };
        let end = date::asctime((end_ms / 1_000) as i64, &control.form.printer.zone);
        let left_s = end_ms.saturating_sub(list.now_ms) / 1_000;
        Ok(format!("Slurm JobId={job_id} ends at {end}\nJob remaining time is {left_s} seconds\n"))
    })
}

pub(super) fn show_daemon(control: &Control) -> u8 {
    answer(control, async |local| {
        Ok(page(control, local, local.reach.nodes().describe(&local.node.name, &local.address()).await?))
    })
}

fn answer(control: &Control, ask: impl AsyncFnOnce(&LocalNode) -> Result<String, String>) -> u8 {
    match LocalNode::find(control, None).map(|local| block_on(ask(&local))) {
        Ok(Ok(text)) => control.print(&text),
        Ok(Err(why)) => control.fail(&why),
        Err(code) => code,
    }
}

fn page(control: &Control, LocalNode { node, site, .. }: &LocalNode, status: DaemonStatus) -> String {
    let (hardware, config) = (status.hardware.unwrap_or_default(), &site.config);
    let log = config.slurmd_log_file.as_deref().unwrap_or("(null)");
    let rows = [
        ("Active Steps", if status.steps.is_empty() { "NONE".to_owned() } else { status.steps.join(", ") }),
        ("Actual CPUs", hardware.cpus.to_string()),
        ("Actual Boards", "1".to_owned()),
        ("Actual sockets", hardware.sockets.to_string()),
        ("Actual cores", hardware.cores_per_socket.to_string()),
        ("Actual threads per core", hardware.threads_per_core.to_string()),
        ("Actual real memory", format!("{} MB", hardware.real_memory_mib)),
        ("Actual temp disk space", format!("{} MB", hardware.tmp_disk_mib)),
        ("Boot time", control.form.date(status.start_ms, "NONE")),
        ("Hostname", node.name.clone()),
        ("Last slurmctld msg time", control.form.date(status.contact_ms, "NONE")),
        ("Slurmd PID", status.pid.to_string()),
        ("Slurmd Debug", level_number(&config.slurmd_debug).unwrap_or(0).to_string()),
        ("Slurmd Logfile", log.replace("%n", &node.name).replace("%h", &node.hostname)),
        ("Version", SLURM_VERSION.to_owned()),
    ];
    rows.map(|(name, value)| format!("{name:<24} = {value}\n")).concat()
}
