//! How the coordinator runs the starters: with the outer `srun`, or as its own child outside a job.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};

use muster_dialect::hostlist;
use nix::sys::signal::raise;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStderr, ChildStdin, Command};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::super::dev::progress::Progress;
use super::super::links::{failure_at, own_program};
use super::environment::{outer_command, remove_job_variables};
use super::lost_nodes::{Departure, SrunErrors};
use super::messages::{Fault, Report, Setup};
use super::outer_job::OuterJob;
use super::starter::SUBCOMMAND;
use super::warnings::{WARNINGS, warning_line};
use crate::connect::to_stderr;

/// One task on each node gets the job's whole share there, and the step survives the end of any task or node.
const SRUN_OPTIONS: &str = "--job-name=muster-inside --overlap --whole --mem=0 --ntasks-per-node=1 --cpu-bind=none \
    --mpi=none --no-kill --kill-on-bad-exit=0 --wait=0 --export=ALL --chdir=/";

pub(super) struct Starters {
    /// Those of the outer job, or this machine.
    nodes: Vec<String>,
    /// By node, the last warning that [`Self::ask_for_faults`] has brought.
    faults: Arc<Mutex<BTreeMap<String, String>>>,
    inputs: Vec<ChildStdin>,
    /// It has one report of each starter, and an error for each failure. It closes when all have ended.
    reports: UnboundedReceiver<Result<Report, String>>,
}

impl Starters {
    /// `departures` gets each node whose starter fails.
    pub(super) fn spawn(
        job: Option<&OuterJob>,
        folder: &Path,
        departures: &UnboundedSender<(String, Departure)>,
    ) -> Result<Self, String> {
        let (sender, reports) = unbounded_channel();
        let (mut inputs, faults) = (Vec::new(), Arc::<Mutex<BTreeMap<_, _>>>::default());
        for mut command in commands(job, &own_program()?) {
            command.arg(SUBCOMMAND).arg(folder).stdin(Stdio::piped()).stdout(Stdio::piped()).process_group(0);
            command.stderr(Stdio::piped());
            let mut child = command.spawn().map_err(failure_at(command.as_std().get_program().as_ref()))?;
            inputs.extend(child.stdin.take());
            let mut lines = BufReader::new(child.stdout.take().expect("it is piped")).split(b'\n');
            let errors = pass_errors_on(child.stderr.take().expect("it is piped"), departures.clone());
            let errors = muster_channel::spawn(errors);
            let (sender, faults) = (sender.clone(), faults.clone());
            muster_channel::spawn(async move {
                while let Ok(Some(line)) = lines.next_segment().await {
                    let line = String::from_utf8_lossy(&line);
                    if let Some(signal) = WARNINGS.into_iter().find(|signal| line.ends_with(&warning_line(*signal))) {
                        _ = raise(signal);
                    } else if let Some(Fault { node, warning }) = Fault::parse(&line) {
                        faults.lock().unwrap_or_else(PoisonError::into_inner).insert(node, warning);
                    } else if let Some(report) = Report::parse(&line).transpose() {
                        _ = sender.send(report);
                    }
                }
                _ = child.wait().await;
                _ = errors.await;
                _ = sender.send(Err("the step that starts the nodes has ended".to_owned()));
            });
        }
        let nodes = job.map_or_else(|| vec!["localhost".to_owned()], |job| job.shares.keys().cloned().collect());
        Ok(Self { nodes, faults, inputs, reports })
    }

    /// Waits for the report of each node.
    pub(super) async fn reports(&mut self, progress: &Progress) -> Result<Vec<Report>, String> {
        let (mut all, mut missing) = (Vec::new(), self.nodes.clone());
        while all.len() < self.nodes.len() {
            progress.waits_for(&format!("the outer srun to reach {}", hostlist::fold_sorted(&missing)));
            let report = self.reports.recv().await.ok_or("all nodes have ended")??;
            missing.retain(|node| *node != report.node);
            all.push(report);
        }
        all.sort_by_cached_key(|report| (report.node.len(), report.node.clone()));
        Ok(all)
    }

    /// Fails if a starter has failed since its report.
    pub(super) fn check(&mut self) -> Result<(), String> {
        self.reports.try_recv().map_or(Ok(()), |report| report.map(drop))
    }

    /// Waits for that.
    pub(super) async fn failure(&mut self) -> String {
        self.reports.recv().await.and_then(Result::err).unwrap_or_else(|| "all nodes have ended".to_owned())
    }

    /// Standard input keeps the keys out of command lines, variables and shared file systems.
    pub(super) async fn send(&mut self, setup: &Setup) -> Result<(), String> {
        self.write(&setup.line(self.nodes.len())).await
    }

    /// The answers come later.
    pub(super) async fn ask_for_faults(&mut self) -> Result<(), String> {
        self.write("\n").await
    }

    pub(super) fn fault_of(&self, node: &str) -> Option<String> {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner).get(node).cloned()
    }

    async fn write(&mut self, line: &str) -> Result<(), String> {
        for input in &mut self.inputs {
            input.write_all(line.as_bytes()).await.map_err(|error| format!("cannot reach the nodes: {error}"))?;
        }
        Ok(())
    }

    pub(super) fn tell_to_end(&mut self) {
        self.inputs.clear();
    }

    pub(super) async fn wait_for_end(&mut self) {
        while self.reports.recv().await.is_some() {}
    }
}

async fn pass_errors_on(pipe: ChildStderr, departures: UnboundedSender<(String, Departure)>) {
    let mut lines = BufReader::new(pipe).split(b'\n');
    let mut errors = SrunErrors::default();
    while let Ok(Some(mut line)) = lines.next_segment().await {
        line.push(b'\n');
        let line = String::from_utf8_lossy(&line);
        to_stderr(&line);
        for node in errors.ended_nodes(&line) {
            _ = departures.send((node, Departure::StepEnded));
        }
    }
}

/// Slurm gives a step the same number of GPUs on each node. So there is one step for each number that the job has.
fn commands(job: Option<&OuterJob>, program: &Path) -> Vec<Command> {
    let Some(job) = job else {
        let mut command = Command::new(program);
        remove_job_variables(&mut command, &[]);
        return vec![command];
    };
    let mut groups: BTreeMap<usize, Vec<&str>> = BTreeMap::new();
    for (node, share) in &job.shares {
        groups.entry(share.gpus).or_default().push(node);
    }
    let srun = |(gpus, nodes): (usize, Vec<&str>)| {
        let mut command = outer_command("srun");
        command.args(SRUN_OPTIONS.split(' '));
        command.arg(format!("--nodes={}", nodes.len()));
        command.arg(format!("--ntasks={}", nodes.len()));
        command.arg(format!("--nodelist={}", hostlist::fold_sorted(&nodes)));
        if gpus > 0 {
            command.arg(format!("--gpus-per-node={gpus}")).arg("--gpu-bind=none");
        }
        command.arg(program);
        command
    };
    groups.into_iter().map(srun).collect()
}
