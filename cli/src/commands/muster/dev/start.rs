//! The order in which `muster dev` starts its clusters.

use super::configuration::DevCluster;
use super::folder::Folder;
use super::options::Options;
use super::processes::Processes;
use crate::connect::own_name;

/// Returns when all clusters are ready, and know each other. `processes` are then turned to the first.
pub(super) async fn start(options: &Options, folder: &Folder, processes: &mut Processes) -> Result<(), String> {
    let first = folder.add_cluster("dev", "", options)?;
    processes.start_munged().await?;
    start_cluster(options, processes).await?;
    if options.has_second_cluster {
        // Only now are the ports of the first one taken.
        let second = folder.add_cluster("dev2", "dev2", options)?;
        processes.turn_to(&second.folder);
        start_cluster(options, processes).await?;
        add_to_list(&first, processes).await?;
        processes.turn_to(&first.folder);
        add_to_list(&second, processes).await?;
    }
    Ok(())
}

async fn add_to_list(other: &DevCluster, processes: &mut Processes) -> Result<(), String> {
    processes.run(&["cluster", "add", other.name, &format!("127.0.0.1:{}", other.port)]).await.map(drop)
}

/// Returns when all controllers vote, all nodes are idle, and the calling user has an account.
async fn start_cluster(options: &Options, processes: &mut Processes) -> Result<(), String> {
    (1..=options.controllers).try_for_each(|number| processes.start_controller(&format!("c{number}")))?;
    processes.run(&["init", "--name", "c1"]).await?;
    (1..=options.nodes).try_for_each(|number| processes.start_node(&format!("n{number}")))?;
    processes.run(&["sacctmgr", "-i", "add", "account", "dev"]).await?;
    let user = format!("name={}", own_name());
    processes.run(&["sacctmgr", "-i", "add", "user", &user, "account=dev", "defaultaccount=dev"]).await?;
    for number in 2..=options.controllers {
        processes.run(&["replica", "add", &format!("c{number}")]).await?;
    }
    processes.wait_for(&["sinfo", "-h", "-o", "%T"], |states| states == "idle\n").await
}
