//! The process of `muster inside` on each node.

use std::path::Path;
use std::{env, io};

use muster_dialect::variables::VISIBLE_GPUS;
use tokio::task::spawn_blocking;

use super::super::command_line::Arguments;
use super::super::dev::processes::Programs;
use super::super::dev::progress::last_warning;
use super::super::dev::{reserve_port, stop_signal};
use super::super::{REPORTER, print, told};
use super::folder::Folder;
use super::guard::run_guarded;
use super::lost_nodes::until_cut_off;
use super::messages::{Fault, Report, Setup};
use super::warnings::{Warnings, warning_line};
use crate::connect::{block_on, host_name};

/// Help does not list it.
pub(super) const SUBCOMMAND: &str = "inside-node";

pub(super) fn run(arguments: &Arguments<'_>) -> u8 {
    let fail = |why: String| {
        told(&format!("{}: {why}", node_name()));
        print(&Report::failure_line());
        1
    };
    match Programs::find().and_then(|_| Folder::enter(Path::new(arguments.operand()))) {
        Ok(folder) => run_guarded(&folder, || block_on(serve(&folder)).map_or_else(fail, |()| 0)),
        Err(why) => fail(why),
    }
}

async fn serve(folder: &Folder) -> Result<(), String> {
    let stop = stop_signal()?;
    tokio::select! {
        biased;
        // The outer srun reports only a failure.
        () = stop => Err("a signal ends this node".to_owned()),
        result = run_daemons(folder) => result,
    }
}

/// Returns when standard input ends.
async fn run_daemons(folder: &Folder) -> Result<(), String> {
    let (port, reservation) = reserve_port()?;
    let gpus = gpu_variables();
    let report = examine_node(port, &gpus)?;
    print(&report.line());
    let Some(line) = read_line().await else { return Ok(()) };
    let (setup, node_count) = Setup::parse(&line)?;
    folder.store(&setup.files)?;
    let mut controller = folder.processes()?;
    if let Some(name) = setup.controllers.get(&report.node) {
        controller.start_controller(name)?;
    }
    let mut node = folder.processes()?;
    node.variables.extend(gpus);
    node.variables.extend(env::var("SLURM_JOB_ID").map(|id| ("MUSTER_OUTER_JOB_ID", id)));
    drop(reservation);
    node.start_node(&report.node)?;
    let mut warnings = Warnings::catch()?;
    let mut input = Box::pin(read_line());
    let mut cut_off = Box::pin(until_cut_off(&report.node, folder.processes()?));
    loop {
        tokio::select! {
            // The jobs of the only node cannot run again elsewhere.
            () = &mut cut_off, if node_count > 1 => {
                return Err("this node ends, because it is cut off from its job".to_owned());
            }
            line = &mut input => {
                if line.is_none() {
                    return Ok(());
                }
                input.set(read_line());
                if let Some(warning) = last_warning(&folder.log_of(&report.node)) {
                    print(&Fault { node: report.node.clone(), warning }.line());
                }
            }
            signal = warnings.next() => {
                print(&(warning_line(signal) + "\n"));
            }
            Some(ended) = controller.next_exit() => {
                REPORTER.error(&ended);
                // This ends a start. A cluster that runs does without the controller.
                print(&Report::failure_line());
            }
            Some(ended) = node.next_exit() => return Err(folder.with_log(&ended, &report.node)),
        }
    }
}

async fn read_line() -> Option<String> {
    spawn_blocking(|| io::stdin().lines().next()?.ok()).await.ok()?
}

fn examine_node(port: u16, gpus: &[(&str, String)]) -> Result<Report, String> {
    let number = |name: &str| env::var(name).ok()?.parse::<u32>().ok();
    let mask = rustix::thread::sched_getaffinity(None).map_err(|error| format!("cannot read the CPU mask: {error}"))?;
    let cpus = number("SLURM_CPUS_ON_NODE").unwrap_or(mask.count());
    let system = rustix::system::sysinfo();
    Ok(Report {
        node: node_name(),
        host: host_name(),
        caller: env::var("SLURM_LAUNCH_NODE_IPADDR").ok(),
        step: number("SLURM_STEP_ID").unwrap_or(0),
        port,
        cpus: cpus.into(),
        is_bound: cpus == mask.count(),
        host_memory_mib: (system.totalram * u64::from(system.mem_unit)) >> 20,
        gpus: gpus.iter().map(|(_, list)| list.split_terminator(',').count()).min().unwrap_or(0),
    })
}

fn node_name() -> String {
    env::var("SLURMD_NODENAME").unwrap_or_else(|_| "localhost".to_owned())
}

/// Returns the variables whose entries the node daemon hands out. Without GPUs they are empty, which hides all.
fn gpu_variables() -> Vec<(&'static str, String)> {
    let mut found = Vec::new();
    for name in VISIBLE_GPUS {
        let list = env::var(name).unwrap_or_default();
        // Slurm and users write words such as `NoDevFiles` and `-1` for no GPU.
        if list.starts_with(|first: char| first.is_ascii_digit())
            || list.starts_with("GPU-")
            || list.starts_with("MIG-")
        {
            found.push((name, list));
        }
    }
    if found.is_empty() {
        found.push(("CUDA_VISIBLE_DEVICES", String::new()));
        // Some programs take this variable as a sign of AMD's driver.
        if Path::new("/dev/kfd").exists() {
            found.push(("ROCR_VISIBLE_DEVICES", String::new()));
        }
    }
    found
}
