//! `--cpu-freq`: sets frequency and governor of the step's processors through the kernel's cpufreq, until the step ends.
//!
//! As in Slurm, this is a request: if it cannot be met, the user is told and the step runs.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use muster_dialect::cpu_frequency::{CpuFrequency, Frequency};
use muster_dialect::step::StepId;
use muster_model::resources::BitSet;
use tracing::warn;

use super::state::StepState;
use crate::step_protocol::messages::Launch;

const GOVERNOR: &str = "scaling_governor";
const MIN: &str = "scaling_min_freq";
const MAX: &str = "scaling_max_freq";
const SPEED: &str = "scaling_setspeed";
/// A batch script or an interactive shell locks another file than a step of srun, so its steps can choose for themselves.
const SCRIPT_LOCK: &str = MAX;
const STEP_LOCK: &str = GOVERNOR;
/// Distance of the frequencies of a driver that has only a range, kHz.
const STEP_KHZ: usize = 100_000;

/// The policy of one processor. Dropping it restores the earlier values.
pub(super) struct Policy {
    directory: PathBuf,
    /// Of steps that share a policy, only the first changes it. A later one would restore the values of the first.
    _lock: File,
    /// `earlier` has the values of a script. If that script ends first, it restores the policy for both.
    is_in_script: bool,
    earlier: Vec<(&'static str, String)>,
}

/// Returns the policies that were changed for the step.
pub(super) fn set(state: &StepState) -> Vec<Policy> {
    let mut changed = Vec::new();
    let launch = &state.launch;
    let Some(site) = &launch.confinement else { return changed };
    if !StepId(launch.step).is_normal() && !site.script_sets_frequency {
        return changed;
    }
    if let Ok(asked) = CpuFrequency::parse(&launch.task_options().cpu_frequency) {
        if let Err(e) = check_governor(asked, &site.cpu_governors).and_then(|()| set_all(launch, asked, &mut changed)) {
            warn!("{}: --cpu-freq={asked} has no effect: {e:#}", state.title);
            state.tell_srun(&format!("--cpu-freq={asked} has no effect: {e:#}"));
        }
    } else if let Ok(default) = CpuFrequency::parse(&site.default_frequency)
        && let Err(e) = set_all(launch, default, &mut changed)
    {
        // The user has not asked for it, and it would be in the output of every step on such a node.
        state.narrate(|| format!("CpuFreqDef={default} has no effect: {e:#}"));
    }
    changed
}

fn governor(asked: CpuFrequency) -> Option<&'static str> {
    asked.governor.or(asked.min.is_none().then_some("UserSpace"))
}

fn check_governor(asked: CpuFrequency, allowed: &[String]) -> Result<()> {
    if let Some(name) = governor(asked).filter(|name| !allowed.iter().any(|it| it == name)) {
        bail!("governor {name} is not in CpuFreqGovernors");
    }
    Ok(())
}

fn set_all(launch: &Launch, asked: CpuFrequency, changed: &mut Vec<Policy>) -> Result<()> {
    let is_script = !StepId(launch.step).is_normal();
    let processors = processors(launch);
    ensure!(!processors.is_empty(), "tasks are not confined to their CPUs (TaskPlugin)");
    for number in processors.iter() {
        if let Some(mut policy) = Policy::lock(number, is_script)? {
            policy.change(asked, governor(asked))?;
            changed.push(policy);
        }
    }
    ensure!(!changed.is_empty(), "another step has set the frequency of these CPUs");
    Ok(())
}

/// By the kernel's numbers.
fn processors(launch: &Launch) -> BitSet {
    let place = launch.order.as_ref().and_then(|order| order.place.as_ref());
    let cores = place.map(|place| BitSet::from_bytes(&place.cores)).unwrap_or_default();
    match launch.confinement.as_ref().and_then(|it| it.affinity.as_ref()) {
        Some(node) => node.processors.iter().filter(|it| cores.contains(it.core)).map(|it| it.host_number).collect(),
        None => launch.cgroups().iter().flat_map(|cgroups| cgroups.cpus.iter().copied()).collect(),
    }
}

fn try_lock(directory: &Path, file: &str) -> Result<Option<File>> {
    let lock = File::open(directory.join(file)).ok().context("this node cannot scale its CPUs")?;
    let is_ours = lock.try_lock().is_ok();
    Ok(is_ours.then_some(lock))
}

impl Policy {
    /// `None`: it is locked, by another step or for another processor of this one.
    fn lock(processor: u32, is_script: bool) -> Result<Option<Self>> {
        let directory = PathBuf::from(format!("/sys/devices/system/cpu/cpu{processor}/cpufreq"));
        let Some(of_step) = try_lock(&directory, STEP_LOCK)? else { return Ok(None) };
        let of_script = try_lock(&directory, SCRIPT_LOCK)?;
        if !is_script {
            return Ok(Some(Self {
                directory,
                _lock: of_step,
                is_in_script: of_script.is_none(),
                earlier: Vec::new(),
            }));
        }
        let Some(lock) = of_script else { return Ok(None) };
        let mut policy = Self { directory, _lock: lock, is_in_script: false, earlier: Vec::new() };
        for file in [GOVERNOR, MAX, MIN] {
            let value = policy.read(file)?;
            policy.earlier.push((file, value));
        }
        Ok(Some(policy))
    }

    fn change(&mut self, asked: CpuFrequency, governor: Option<&str>) -> Result<()> {
        let available = self.available()?;
        let khz = |frequency: Option<Frequency>| frequency?.choose(&available).map(|khz| khz.to_string());
        let mut governor = governor.map(str::to_ascii_lowercase);
        let (mut min, mut max, mut speed) = (khz(asked.min), khz(asked.max), None);
        if min.is_none() && max.is_some() {
            // Drivers such as intel_pstate have no such governor. A range of one frequency does the same.
            match self.read("scaling_available_governors")?.contains("userspace") {
                true => speed = max.take(),
                false => (min, governor) = (max.clone(), None),
            }
        }
        for (file, value) in [(GOVERNOR, governor), (MAX, max), (MIN, min), (SPEED, speed)] {
            let Some(value) = value else { continue };
            let earlier = self.read(file)?;
            fs::write(self.directory.join(file), &value).with_context(|| format!("cannot set {file} to {value}"))?;
            self.earlier.push((file, earlier));
        }
        Ok(())
    }

    /// Ascending, kHz.
    fn available(&self) -> Result<Vec<u32>> {
        if let Ok(list) = self.read("scaling_available_frequencies") {
            let mut all: Vec<u32> = list.split_whitespace().filter_map(|word| word.parse().ok()).collect();
            all.sort_unstable();
            return Ok(all);
        }
        let (min, max): (u32, u32) = (self.read("cpuinfo_min_freq")?.parse()?, self.read("cpuinfo_max_freq")?.parse()?);
        Ok((min..max).step_by(STEP_KHZ).chain([max]).collect())
    }

    fn read(&self, file: &str) -> Result<String> {
        let text = fs::read_to_string(self.directory.join(file)).with_context(|| format!("cannot read {file}"))?;
        Ok(text.trim().to_owned())
    }
}

impl Drop for Policy {
    fn drop(&mut self) {
        if self.is_in_script && matches!(try_lock(&self.directory, SCRIPT_LOCK), Ok(Some(_))) {
            return;
        }
        for (file, value) in self.earlier.iter().rev() {
            if let Err(e) = fs::write(self.directory.join(file), value) {
                warn!("cannot restore {}/{file} to {value}: {e}", self.directory.display());
            }
        }
    }
}
