//! The order in which `muster dev` starts new clusters.

use std::collections::BTreeSet;

use muster_dialect::conf::AccountingStorage;
use tokio::time::sleep;

use super::configuration::DevCluster;
use super::folder::{Folder, SECOND_CLUSTER};
use super::options::Options;
use super::processes::{POLL_INTERVAL, Processes};
use super::progress::last_warning;
use super::{daemons, reopen};
use crate::connect::own_name;

/// Returns when all clusters are ready, and know each other. `processes` are then turned to the first.
pub(super) async fn start(options: &Options, folder: &Folder, processes: &mut Processes) -> Result<(), String> {
    folder.fill()?;
    let first = folder.add_cluster("dev", "", options)?;
    processes.start_munged().await?;
    start_cluster(options, &first, processes).await?;
    if options.has_second_cluster {
        // Only now are the ports of the first one taken.
        let second = folder.add_cluster(SECOND_CLUSTER, SECOND_CLUSTER, options)?;
        processes.turn_to(&second.folder);
        start_cluster(options, &second, processes).await?;
        add_to_list(&first, processes).await?;
        processes.turn_to(&first.folder);
        add_to_list(&second, processes).await?;
    }
    reopen::record(options, folder)
}

async fn add_to_list(other: &DevCluster, processes: &mut Processes) -> Result<(), String> {
    processes.run(&["cluster", "add", other.name, &format!("127.0.0.1:{}", other.port)]).await.map(drop)
}

/// Returns when all controllers vote, all nodes have registered, and the calling user has an account.
async fn start_cluster(options: &Options, cluster: &DevCluster, processes: &mut Processes) -> Result<(), String> {
    (1..=options.controllers).try_for_each(|number| processes.start_controller(&format!("c{number}")))?;
    processes.progress.waits_for("the controller c1");
    processes.run_patiently(&["init", "--force", "--name", "c1"]).await?;
    let config = daemons::read_config(&cluster.folder)?;
    let nodes: Vec<String> = daemons::nodes(&config).map(|node| node.name).collect();
    for name in &nodes {
        processes.start_node(name)?;
    }
    if config.accounting_storage != AccountingStorage::None {
        add_own_account(processes).await?;
    }
    for number in 2..=options.controllers {
        processes.progress.waits_for(&format!("the controller c{number}"));
        processes.run_patiently(&["replica", "add", &format!("c{number}")]).await?;
    }
    if nodes.is_empty() {
        return Ok(());
    }
    loop {
        let listed =
            processes.run_patiently(&["sinfo", "-ahN", "-n", &nodes.join(","), "-t", "unknown", "-o", "%N"]).await?;
        if listed.is_empty() {
            return Ok(());
        }
        let missing = Vec::from_iter(BTreeSet::from_iter(listed.lines()));
        processes.progress.waits_for_nodes(&missing, |node| last_warning(&processes.log_of(node)));
        sleep(POLL_INTERVAL).await;
    }
}

async fn add_own_account(processes: &mut Processes) -> Result<(), String> {
    processes.run(&["sacctmgr", "-i", "add", "account", "dev"]).await?;
    let user = format!("name={}", own_name());
    processes.run(&["sacctmgr", "-i", "add", "user", &user, "account=dev", "defaultaccount=dev"]).await.map(drop)
}
