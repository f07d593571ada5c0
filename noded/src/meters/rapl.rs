//! RAPL through the kernel's powercap files. Source: Documentation/power/powercap/powercap.rst of Linux.
//!
//! May wait: it reads only files of the kernel.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use muster_model::energy::{MeterValue, Sample};

/// It has a link to each zone and subzone.
const POWERCAP: &str = "/sys/class/powercap";
/// Also on processors of AMD. The zones of `intel-rapl-mmio` show the same packages again.
const ZONE_PREFIX: &str = "intel-rapl:";

/// A sample or an error for each package and its memory.
pub(super) fn samples() -> Vec<Result<Sample, String>> {
    let entries = std::fs::read_dir(POWERCAP).into_iter().flatten().flatten();
    let zones = entries.filter_map(|it| it.file_name().into_string().ok()).filter(|it| it.starts_with(ZONE_PREFIX));
    let read = |zone: String| sample(&zone).map_err(|e| format!("{POWERCAP}/{zone}: {e}")).transpose();
    let all: Vec<_> = zones.filter_map(read).collect();
    if all.is_empty() { vec![Err(format!("{POWERCAP} has no package of RAPL"))] } else { all }
}

/// `None`: the zone would count twice. `core` and `uncore` are parts of a package, and `psys` contains the packages.
fn sample(zone: &str) -> io::Result<Option<Sample>> {
    let text = |file| std::fs::read_to_string(Path::new(POWERCAP).join(zone).join(file));
    let number = |file| text(file)?.trim().parse::<u64>().map_err(io::Error::other);
    let name = text("name")?;
    if !name.starts_with("package-") && name.trim() != "dram" {
        return Ok(None);
    }
    // Each die of AMD shows the counter of its whole socket. Those of Intel have their own.
    if name.trim().split_once("-die-").is_some_and(|(_, die)| die != "0") && is_amd() {
        return Ok(None);
    }
    let value = MeterValue::Counter { microjoules: number("energy_uj")?, range_uj: number("max_energy_range_uj")? };
    Ok(Some(Sample { meter: zone.to_owned(), gpus: None, value }))
}

fn is_amd() -> bool {
    let lines =
        File::open("/proc/cpuinfo").into_iter().flat_map(|file| BufReader::new(file).lines().map_while(Result::ok));
    let vendor = lines.take(8).find(|line| line.starts_with("vendor_id"));
    vendor.is_some_and(|line| line.ends_with("AuthenticAMD") || line.ends_with("HygonGenuine"))
}
