//! `cargo xtask bench tasks`: what one tiny script costs as a task of an array and as a step, beside `xargs` and HyperQueue.
//!
//! The processor time and the events are those of the whole machine, so nothing else may run on it.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::counters::{self, Counts, HEADINGS};
use super::site::{Site, deploy};
use super::{Peer, Plan, median};

/// Four nodes of this size run 32 tasks at a time.
const NODE_CPUS: &str = "8";
/// Between two looks at the queue. Each one costs as much as a task.
const POLL_PAUSE: Duration = Duration::from_millis(100);

/// Runs the script with each number from 1 to the count.
type Runner<'a> = Box<dyn Fn(&str) -> Result<()> + 'a>;

/// One row of the table.
struct Way<'a> {
    name: String,
    /// The cluster, if it has a log.
    muster: Option<&'a Site>,
    run: Runner<'a>,
    rounds: Vec<Counts>,
}

impl<'a> Way<'a> {
    fn new(name: &str, site: Option<&'a Site>, run: impl Fn(&str) -> Result<()> + 'a) -> Self {
        let name = site.map_or(name.to_owned(), |site| format!("{}: {name}", site.name));
        Self { name, muster: site.filter(|site| site.name != "slurm"), run: Box::new(run), rounds: Vec::new() }
    }
}

/// Runs the benchmark and prints its table.
pub(crate) fn run(plan: &Plan) -> Result<()> {
    let count = plan.tasks;
    let sites = start_sites(plan)?;
    let hyperqueue = deploy("lib/hyperqueue");
    succeed(Command::new(&hyperqueue).arg("install"))?;
    let mut ways = vec![
        Way::new("xargs", None, |script| succeed(Command::new("sh").args(["-c", &xargs(count, script)]))),
        Way::new("HyperQueue", None, |script| succeed(Command::new(&hyperqueue).args([script, &count.to_string()]))),
    ];
    for site in &sites {
        ways.push(Way::new("task of an array", Some(site), move |script| array(site, count, script)));
        ways.push(Way::new("step", Some(site), move |script| steps(site, count, script)));
    }
    for round in 1..=plan.rounds {
        eprintln!("round {round} of {}", plan.rounds);
        for way in &mut ways {
            let counts = measure(&sites[0].directory, count, way).with_context(|| way.name.clone())?;
            way.rounds.push(counts);
        }
    }
    println!("{:<26}  {}", format!("for each of {count} tasks"), HEADINGS.join("  "));
    ways.iter().for_each(print_row);
    Ok(())
}

fn print_row(way: &Way<'_>) {
    print!("{:<26}", way.name);
    for (at, heading) in HEADINGS.iter().enumerate() {
        let figure = median(way.rounds.iter().map(|counts| counts[at]).collect());
        print!("  {figure:>width$.2}", width = heading.len());
    }
    println!();
}

fn start_sites(plan: &Plan) -> Result<Vec<Site>> {
    let mut variables = vec![
        ("MUSTER_DEMO_CPUS", NODE_CPUS.to_owned()),
        ("MUSTER_DEMO_CONF", format!("MaxArraySize={}", plan.tasks + 1)),
    ];
    let mut sites = vec![Site::muster_with(&variables)?];
    match &plan.against {
        Some(Peer::Slurm) => sites.push(Site::slurm(&[])?),
        Some(Peer::Other(folder)) => {
            variables.push(("MUSTER_BIN_DIR", folder.canonicalize()?.display().to_string()));
            sites.push(Site::demo("other", &variables)?);
        }
        None => {}
    }
    Ok(sites)
}

/// The counts for each task. Fails unless each task has run once.
fn measure(folder: &Path, count: u32, way: &Way<'_>) -> Result<Counts> {
    let script = folder.join("task");
    let ran = folder.join("ran");
    fs::write(&script, format!("#!/bin/sh\necho \"${{1:-$SLURM_ARRAY_TASK_ID}}\" >>'{}'\n", ran.display()))?;
    fs::set_permissions(&script, fs::Permissions::from_mode(0o755))?;
    fs::write(&ran, "")?;
    let counts = counters::during(way.muster, || (way.run)(&script.to_string_lossy()))?;
    let mut numbers: Vec<u32> = fs::read_to_string(&ran)?.lines().map(str::parse).collect::<Result<_, _>>()?;
    numbers.sort_unstable();
    ensure!(numbers.into_iter().eq(1..=count), "a task was left out, or has run twice");
    Ok(counts.map(|all| all / f64::from(count)))
}

fn xargs(count: u32, command: &str) -> String {
    format!("seq {count} | xargs -P32 -n1 {command}")
}

fn array(site: &Site, count: u32, script: &str) -> Result<()> {
    site.run("sbatch", &["-a", &format!("1-{count}%32"), "--mem=10", "-o", "/dev/null", script])?;
    while !site.run("squeue", &["-h", "-o", "%i"])?.is_empty() {
        std::thread::sleep(POLL_PAUSE);
    }
    Ok(())
}

fn steps(site: &Site, count: u32, script: &str) -> Result<()> {
    let all = xargs(count, &format!("srun -Q -N1 -n1 --exact {script}"));
    site.run("salloc", &["-N4", "-n32", "--mem-per-cpu=10", "sh", "-c", &all]).map(drop)
}

fn succeed(command: &mut Command) -> Result<()> {
    let status = command.status()?;
    ensure!(status.success(), "{command:?}: {status}");
    Ok(())
}
