//! Tasks of a job with one GPU. Their arguments describe all GPUs of the node, each as `INDEX,UUID,FILE,...`.

use std::fs::{self, File};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

use super::super::verdict::Verdict::{Failed, NotTried, Passed};
use super::cuda::Cuda;
use super::variable;
use crate::connect::os_error;

/// The step has a sample in each second.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
const MEASURED_WITHIN: Duration = Duration::from_secs(20);

struct Gpu<'a> {
    index: &'a str,
    /// Empty unless the node names the GPU by it.
    uuid: &'a str,
    files: Vec<&'a str>,
}

impl<'a> Gpu<'a> {
    fn parse(word: &'a str) -> Self {
        let mut parts = word.split(',');
        Self { index: parts.next().unwrap_or_default(), uuid: parts.next().unwrap_or_default(), files: parts.collect() }
    }

    fn of_this_step(gpus: &[&'a str]) -> io::Result<Self> {
        let index = variable("SLURM_STEP_GPUS")?;
        let own = gpus.iter().copied().map(Self::parse).find(|gpu| gpu.index == index);
        own.ok_or_else(|| io::Error::other(format!("a step has asked for one GPU, and has got {index}")))
    }
}

/// Opens each device file, and closes it at once.
pub(super) fn open_files(gpus: &[&str]) -> io::Result<()> {
    let own = Gpu::of_this_step(gpus)?;
    for file in gpus.iter().copied().flat_map(|word| Gpu::parse(word).files) {
        let fault = match (own.files.contains(&file), File::open(file)) {
            (true, Err(why)) => format!("a task cannot open its GPU {file}: {}", os_error(&why)),
            (false, Ok(_)) => format!("a task can open {file}, which its job does not have"),
            _ => continue,
        };
        return Err(io::Error::other(fault));
    }
    Passed("a task can open its GPU, and no other".into()).print();
    Ok(())
}

/// Returns the library only if it is proven to use the GPU of this step.
pub(super) fn identify(gpus: &[&str]) -> io::Result<Option<Cuda>> {
    let own = Gpu::of_this_step(gpus)?;
    let is_nvidia = !own.uuid.is_empty() || own.files.iter().any(|file| minor_of(file).is_some());
    let (true, Some(cuda)) = (is_nvidia, Cuda::open()) else {
        NotTried("UUID and load need a GPU of NVIDIA, and libcuda.so.1".into()).print();
        return Ok(None);
    };
    // The kernel's driver knows a UUID only after the GPU's first use.
    let seen = cuda.uuids()?;
    let Some(expected) = parse_uuid(own.uuid).or_else(|| own.files.iter().copied().find_map(uuid_of_file)) else {
        NotTried("UUID and load need a device file that the driver knows".into()).print();
        return Ok(None);
    };
    if seen != [expected] {
        let fault = format!("a task with GPU {} should see the UUID {expected:032x}, and sees {seen:032x?}", own.index);
        return Err(io::Error::other(fault));
    }
    Passed("a task sees exactly its GPU, by UUID".into()).print();
    Ok(Some(cuda))
}

pub(super) fn identify_and_load(gpus: &[&str]) -> io::Result<()> {
    let Some(cuda) = identify(gpus)? else { return Ok(()) };
    let own = Gpu::of_this_step(gpus)?;
    if own.uuid.starts_with("MIG-") {
        NotTried("the load of a MIG device is not measured".into()).print();
        return Ok(());
    }
    let step = format!("{}.{}", variable("SLURM_JOB_ID")?, variable("SLURM_STEP_ID")?);
    let watcher = std::thread::spawn(move || await_load(&step));
    cuda.load(|| watcher.is_finished())?;
    if watcher.join().expect("the watcher does not panic")? {
        Passed("the load of a GPU reaches sstat".into()).print();
    } else {
        Failed(format!("the load of GPU {} does not reach sstat", own.index)).print();
    }
    Ok(())
}

fn await_load(step: &str) -> io::Result<bool> {
    let deadline = Instant::now() + MEASURED_WITHIN;
    let mut sstat = Command::new("/proc/self/exe");
    sstat.arg0("sstat").args(["--noheader", "--parsable2", "--format=TRESUsageInMax", "--jobs", step]);
    while Instant::now() < deadline {
        std::thread::sleep(SAMPLE_INTERVAL);
        let usage = String::from_utf8_lossy(&sstat.output()?.stdout).into_owned();
        let percent = usage.trim().split(',').find_map(|item| item.strip_prefix("gres/gpuutil="));
        if percent.is_some_and(|percent| percent != "0") {
            return Ok(true);
        }
    }
    Ok(false)
}

fn minor_of(file: &str) -> Option<u32> {
    file.strip_prefix("/dev/nvidia")?.parse().ok()
}

fn uuid_of_file(file: &str) -> Option<u128> {
    let minor = minor_of(file)?;
    for entry in fs::read_dir("/proc/driver/nvidia/gpus").ok()?.flatten() {
        let text = fs::read_to_string(entry.path().join("information")).unwrap_or_default();
        let value = |key: &str| text.lines().find_map(|line| line.strip_prefix(key)).unwrap_or_default().trim();
        if value("Device Minor:").parse() == Ok(minor) {
            return parse_uuid(value("GPU UUID:"));
        }
    }
    None
}

/// Reads `GPU-8f6a1c2e-…` and `MIG-8f6a1c2e-…`. An abbreviated UUID is not one.
fn parse_uuid(text: &str) -> Option<u128> {
    let digits: String = text.split('-').skip(1).collect();
    if digits.len() != 32 {
        return None;
    }
    u128::from_str_radix(&digits, 16).ok()
}
