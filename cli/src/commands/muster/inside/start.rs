//! The order in which the private cluster starts.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::super::dev::processes::{POLL_INTERVAL, Processes};
use super::super::dev::reserve_port;
use super::super::links::failure_at;
use super::configuration::Layout;
use super::folder::Folder;
use super::messages::{Files, Setup};
use super::options::Options;
use super::outer_job::OuterJob;
use super::starters::Starters;
use crate::connect::own_name;

/// While nodes are missing, the starters are asked so often for the cause.
const ASK_EVERY: Duration = Duration::from_secs(2);

/// Returns when all controllers vote and all nodes are idle.
pub(super) async fn start<'a>(
    job: Option<&'a OuterJob>,
    options: &Options<'_>,
    folder: &Folder,
    processes: &mut Processes,
    starters: &mut Starters,
) -> Result<Layout<'a>, String> {
    let layout = Layout::new(job, starters.reports(&processes.progress).await?, options)?;
    let setup = found(&layout, folder, processes).await;
    let setup = setup.map_err(|why| folder.with_log(&why, &layout.controllers[0].name))?;
    starters.send(&setup).await?;
    add_accounts(job, processes).await?;
    await_nodes(processes, starters).await?;
    for controller in &layout.controllers[1..] {
        processes.progress.waits_for(&controller.name);
        let words = ["replica", "add", &controller.name];
        tokio::select! {
            added = processes.run_patiently(&words) => added?,
            why = starters.failure() => return Err(why),
        };
    }
    Ok(layout)
}

/// Writes the files, and starts the controllers of this host.
async fn found(layout: &Layout<'_>, folder: &Folder, processes: &mut Processes) -> Result<Setup, String> {
    processes.progress.waits_for("the controller");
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
    processes.run_patiently(&["init", "--force", "--name", &layout.controllers[0].name]).await?;
    Ok(Setup { files, controllers })
}

/// No job needs an account here, but tools such as Snakemake look theirs up.
async fn add_accounts(job: Option<&OuterJob>, processes: &mut Processes) -> Result<(), String> {
    let Some((own, others)) = job.and_then(|job| job.accounts.split_first()) else { return Ok(()) };
    add_account(own, processes).await?;
    if !others.is_empty() {
        let _can_do_without = add_account(&others.join(","), processes).await;
    }
    Ok(())
}

/// `names`: a list with commas.
async fn add_account(names: &str, processes: &mut Processes) -> Result<(), String> {
    if names == "root" {
        return Ok(());
    }
    processes.run(&["sacctmgr", "-i", "add", "account", &format!("name={names}")]).await?;
    let user = format!("name={}", own_name());
    processes.run(&["sacctmgr", "-i", "add", "user", &user, &format!("account={names}")]).await.map(drop)
}

async fn await_nodes(processes: &mut Processes, starters: &mut Starters) -> Result<(), String> {
    let mut asked_at = Instant::now();
    loop {
        starters.check()?;
        let listed = processes.run_patiently(&["sinfo", "-hN", "-o", "%N %T"]).await?;
        let states = listed.lines().filter_map(|line| line.split_once(' '));
        let missing: Vec<&str> = states.filter(|(_, state)| *state != "idle").map(|(node, _)| node).collect();
        if missing.is_empty() {
            return Ok(());
        }
        processes.progress.waits_for_nodes(&missing, |node| starters.fault_of(node));
        if asked_at.elapsed() > ASK_EVERY {
            starters.ask_for_faults().await?;
            asked_at = Instant::now();
        }
        sleep(POLL_INTERVAL).await;
    }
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
