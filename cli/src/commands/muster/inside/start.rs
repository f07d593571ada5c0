//! The order in which the private cluster starts.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use super::super::dev::processes::Processes;
use super::super::dev::reserve_port;
use super::super::links::failure_at;
use super::configuration::Layout;
use super::folder::Folder;
use super::messages::{Files, Setup};
use super::options::Options;
use super::outer_job::OuterJob;
use super::starters::Starters;
use crate::connect::own_name;

/// Returns when all controllers vote and all nodes are idle.
pub(super) async fn start<'a>(
    job: Option<&'a OuterJob>,
    options: &Options<'_>,
    folder: &Folder,
    processes: &mut Processes,
    starters: &mut Starters,
) -> Result<Layout<'a>, String> {
    let layout = Layout::new(job, starters.reports().await?, options)?;
    let setup = found(&layout, folder, processes).await;
    let setup = setup.map_err(|why| folder.with_log(&why, &layout.controllers[0].name))?;
    starters.send(&setup).await?;
    tokio::select! {
        completed = complete(job, &layout, processes) => completed?,
        Err(why) = starters.next_report() => return Err(why),
    }
    Ok(layout)
}

/// Writes the files, and starts the controllers of this host.
async fn found(layout: &Layout<'_>, folder: &Folder, processes: &mut Processes) -> Result<Setup, String> {
    let reserved = [reserve_port()?, reserve_port()?];
    let mut files = layout.files(folder.path(), reserved.each_ref().map(|(port, _)| *port));
    folder.store(&files)?;
    // Without TLS, another user could take the port of a controller that has ended, and give orders to the nodes.
    processes.run(&["pki", "init"]).await?;
    processes.run(&["pki", "issue", "all"]).await?;
    add_certificates(folder.path(), &mut files).map_err(failure_at(folder.path()))?;
    drop(reserved);
    let mut controllers = BTreeMap::new();
    for controller in &layout.controllers {
        if let Some(node) = &controller.node {
            controllers.insert(node.clone(), controller.name.clone());
        } else {
            processes.start_controller(&controller.name)?;
        }
    }
    processes.run(&["init", "--name", &layout.controllers[0].name]).await?;
    Ok(Setup { files, controllers })
}

async fn complete(job: Option<&OuterJob>, layout: &Layout<'_>, processes: &mut Processes) -> Result<(), String> {
    // No job needs an account here, but tools such as Snakemake look theirs up.
    for account in job.iter().flat_map(|job| &job.accounts).filter(|account| *account != "root") {
        processes.run(&["sacctmgr", "-i", "add", "account", &format!("name={account}")]).await?;
        let user = format!("name={}", own_name());
        processes.run(&["sacctmgr", "-i", "add", "user", &user, &format!("account={account}")]).await?;
    }
    processes.wait_for(&["sinfo", "-h", "-o", "%T"], |states| states == "idle\n").await?;
    for controller in &layout.controllers[1..] {
        processes.run(&["replica", "add", &controller.name]).await?;
    }
    Ok(())
}

fn add_certificates(folder: &Path, files: &mut Files) -> std::io::Result<()> {
    let mut names = vec!["pki/ca_cert.pem".to_owned()];
    for role in ["pki/node", "pki/replica"] {
        for entry in fs::read_dir(folder.join(role))? {
            names.push(format!("{role}/{}", entry?.file_name().to_string_lossy()));
        }
    }
    for name in names {
        let text = fs::read_to_string(folder.join(&name))?;
        files.insert(name, text);
    }
    Ok(())
}
