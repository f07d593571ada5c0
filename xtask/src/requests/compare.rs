//! Compares one answer with Slurm's.

use super::corpus::{Answer, Fields};

/// The corpus leaves these out if they are 0 or have no value.
const OPTIONAL: [&str; 13] = [
    "ArrayTaskId",
    "Contiguous",
    "CpusPerTres",
    "Features",
    "MemPerTres",
    "MinMemoryCPU",
    "MinMemoryNode",
    "MinTmpDiskNode",
    "TimeMin",
    "TresPerJob",
    "TresPerNode",
    "TresPerSocket",
    "TresPerTask",
];
/// docs/internals/requests.md has a row for each of these reasons.
const TWO_NODES: &str = "Slurm shows two nodes";
const MINCPUS: &str = "`--mincpus` counts";
const CPUS_OF_GPUS: &str = "`--cpus-per-gpu` with `--gpus-per-task`";
const REFUSED: [&str; 1] = ["--profile"];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Same,
    /// With the reason.
    Documented(&'static str),
    /// With what differs.
    Different(String),
}

pub(super) fn compare(options: &str, slurm: &Answer, ours: &Answer) -> Verdict {
    match (slurm, ours) {
        (Ok(slurm), Ok(ours)) => compare_jobs(options, slurm, ours),
        (Err(slurm), Err(ours)) if slurm == ours => Verdict::Same,
        (Err((_, slurm)), Ok(_)) => Verdict::Different(format!("accepted, Slurm: {slurm}")),
        (Err(slurm), Err(ours)) => Verdict::Different(format!("{ours:?}, Slurm: {slurm:?}")),
        (Ok(_), Err((_, ours))) => {
            let refused =
                REFUSED.into_iter().find(|name| ours.ends_with(&format!("{name}: not supported by this version")));
            refused.map_or_else(|| Verdict::Different(ours.clone()), Verdict::Documented)
        }
    }
}

fn compare_jobs(options: &str, slurm: &Fields, ours: &Fields) -> Verdict {
    let left_out = OPTIONAL.into_iter().filter(|name| !slurm.contains_key(*name));
    let (mut verdict, mut different) = (Verdict::Same, Vec::new());
    let sizes_tasks = ["CpusPerTres", "TresPerTask"].iter().all(|name| slurm.contains_key(*name));
    for name in slurm.keys().map(String::as_str).chain(left_out) {
        let counts_mincpus = options.contains("--mincpus") && value(ours, "NumCPUs") != value(slurm, "NumCPUs");
        match (name, value(slurm, name), value(ours, name)) {
            (_, slurm, ours) if slurm == ours => {}
            ("NumNodes", "2", "1") if fits_one_node(slurm) => verdict = Verdict::Documented(TWO_NODES),
            ("NumCPUs" | "TRES", _, _) if counts_mincpus => verdict = Verdict::Documented(MINCPUS),
            ("CPUs/Task" | "MinCPUsNode", _, _) if sizes_tasks => verdict = Verdict::Documented(CPUS_OF_GPUS),
            (_, slurm, ours) => different.push(format!("{name}={ours}, Slurm: {slurm}")),
        }
    }
    if different.is_empty() { verdict } else { Verdict::Different(different.join("; ")) }
}

fn fits_one_node(job: &Fields) -> bool {
    let is_small = value(job, "NumCPUs").parse().is_ok_and(|cpus: u32| cpus <= 512);
    is_small && value(job, "NtasksPerN:B:S:C").starts_with("0:")
}

fn value<'a>(fields: &'a Fields, name: &str) -> &'a str {
    fields.get(name).map(String::as_str).filter(|value| !["0", "(null)", "N/A"].contains(value)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::super::corpus::fields;
    use super::*;

    #[test]
    fn a_documented_difference_hides_no_other() {
        let job = |text: &str| Ok(fields(text.split(' ').chain(["NtasksPerN:B:S:C=0:0:*:*"])));
        let verdict = |ours| compare("-n1 -c2", &job("NumNodes=2 NumCPUs=2"), &job(ours));
        assert_eq!(verdict("NumNodes=2 NumCPUs=2 Contiguous=0"), Verdict::Same);
        assert_eq!(verdict("NumNodes=1 NumCPUs=2"), Verdict::Documented(TWO_NODES));
        assert!(matches!(verdict("NumNodes=1 NumCPUs=2 Contiguous=1"), Verdict::Different(_)));
    }

    #[test]
    fn each_reason_is_documented() {
        for reason in [TWO_NODES, MINCPUS, CPUS_OF_GPUS].into_iter().chain(REFUSED) {
            assert!(include_str!("../../../docs/internals/requests.md").contains(reason), "{reason}");
        }
    }
}
