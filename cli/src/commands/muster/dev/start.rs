//! The order in which `muster dev` starts its cluster.

use super::options::Options;
use super::processes::Processes;
use crate::connect::own_name;

/// Returns when all controllers vote, all nodes are idle, and the calling user has an account.
pub(super) async fn start(options: &Options, processes: &mut Processes) -> Result<(), String> {
    processes.start_munged().await?;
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
