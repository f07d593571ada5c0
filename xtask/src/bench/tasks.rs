//! `cargo xtask bench tasks`: what one tiny script costs as a task of an array and as a step, beside `xargs` and HyperQueue.
//!
//! The processor time is that of the whole machine, so nothing else may run on it.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::site::{Site, deploy};
use super::{Peer, Plan, median};

/// The unit of `/proc/stat` is 10 ms on all architectures that Muster supports.
const TICK_MS: f64 = 10.0;
/// Four nodes of this size run 32 tasks at a time.
const NODE_CPUS: &str = "8";
/// Between two looks at the queue. Each one costs as much as a task.
const POLL_PAUSE: Duration = Duration::from_millis(100);

/// A way to run the script with each number from 1 to the count.
type Way<'a> = Box<dyn Fn(&str) -> Result<()> + 'a>;

/// Runs the benchmark and prints its table.
pub(crate) fn run(plan: &Plan) -> Result<()> {
    let count = plan.tasks;
    let sites = start_sites(plan)?;
    let hyperqueue = deploy("lib/hyperqueue");
    succeed(Command::new(&hyperqueue).arg("install"))?;
    let mut ways: Vec<(String, Way<'_>)> = vec![
        ("xargs".into(), Box::new(|script| succeed(Command::new("sh").args(["-c", &xargs(count, script)])))),
        ("HyperQueue".into(), Box::new(|script| succeed(Command::new(&hyperqueue).args([script, &count.to_string()])))),
    ];
    for site in &sites {
        ways.push((format!("{}: task of an array", site.name), Box::new(move |script| array(site, count, script))));
        ways.push((format!("{}: step", site.name), Box::new(move |script| steps(site, count, script))));
    }
    let mut figures = vec![Vec::new(); ways.len()];
    for round in 1..=plan.rounds {
        eprintln!("round {round} of {}", plan.rounds);
        for ((name, way), figures) in ways.iter().zip(&mut figures) {
            figures.push(measure(&sites[0].directory, count, way).with_context(|| name.clone())?);
        }
    }
    println!("{:<32} {:>8} {:>13}", format!("for each of {count} tasks"), "wall ms", "processor ms");
    for ((name, _), figures) in ways.iter().zip(figures) {
        let (wall, processor) = figures.into_iter().unzip();
        println!("{name:<32} {:>8.2} {:>13.2}", median(wall), median(processor));
    }
    Ok(())
}

fn start_sites(plan: &Plan) -> Result<Vec<Site>> {
    let mut variables = vec![
        ("MUSTER_DEMO_CPUS", NODE_CPUS.to_owned()),
        ("MUSTER_DEMO_CONF", format!("MaxArraySize={}", plan.tasks + 1)),
    ];
    let mut sites = vec![Site::muster_with(&variables)?];
    match &plan.against {
        Some(Peer::Slurm) => sites.push(Site::slurm()?),
        Some(Peer::Other(folder)) => {
            variables.push(("MUSTER_BIN_DIR", folder.canonicalize()?.display().to_string()));
            sites.push(Site::demo("other", &variables)?);
        }
        None => {}
    }
    Ok(sites)
}

/// Milliseconds for each task: of wall time, and of processor time. Fails unless each task has run once.
fn measure(folder: &Path, count: u32, way: &Way<'_>) -> Result<(f64, f64)> {
    let script = folder.join("task");
    let ran = folder.join("ran");
    fs::write(&script, format!("#!/bin/sh\necho \"${{1:-$SLURM_ARRAY_TASK_ID}}\" >>'{}'\n", ran.display()))?;
    fs::set_permissions(&script, fs::Permissions::from_mode(0o755))?;
    fs::write(&ran, "")?;
    let (started, busy_before) = (Instant::now(), busy_ms()?);
    way(&script.to_string_lossy())?;
    let wall_ms = started.elapsed().as_secs_f64() * 1_000.0;
    let processor_ms = busy_ms()? - busy_before;
    let mut numbers: Vec<u32> = fs::read_to_string(&ran)?.lines().map(str::parse).collect::<Result<_, _>>()?;
    numbers.sort_unstable();
    ensure!(numbers.into_iter().eq(1..=count), "a task was left out, or has run twice");
    Ok((wall_ms / f64::from(count), processor_ms / f64::from(count)))
}

fn busy_ms() -> Result<f64> {
    let stat = fs::read_to_string("/proc/stat")?;
    let ticks: Vec<f64> = stat.split_whitespace().skip(1).take(7).map(str::parse).collect::<Result<_, _>>()?;
    // The fourth and the fifth are idle time.
    Ok((ticks[..3].iter().sum::<f64>() + ticks[5..].iter().sum::<f64>()) * TICK_MS)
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
