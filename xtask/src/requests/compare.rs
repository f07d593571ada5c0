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
const MINCPUS: &str = "`--mincpus` counts";
const STILL_ACCEPTED: &str = "--get-user-env=";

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
        (Err((_, slurm)), Ok(_)) if options.contains(STILL_ACCEPTED) && slurm.starts_with("Try ") => {
            Verdict::Documented(STILL_ACCEPTED)
        }
        (Err((_, slurm)), Ok(_)) => Verdict::Different(format!("accepted, Slurm: {slurm}")),
        (Err(slurm), Err(ours)) => Verdict::Different(format!("{ours:?}, Slurm: {slurm:?}")),
        (Ok(_), Err((_, ours))) => Verdict::Different(ours.clone()),
    }
}

fn compare_jobs(options: &str, slurm: &Fields, ours: &Fields) -> Verdict {
    let left_out = OPTIONAL.into_iter().filter(|name| !slurm.contains_key(*name));
    let (mut verdict, mut different) = (Verdict::Same, Vec::new());
    for name in slurm.keys().map(String::as_str).chain(left_out) {
        match (name, value(slurm, name), value(ours, name)) {
            (_, slurm, ours) if slurm == ours => {}
            ("NumCPUs" | "ReqTRES", _, _) if options.contains("--mincpus") => verdict = Verdict::Documented(MINCPUS),
            (_, slurm, ours) => different.push(format!("{name}={ours}, Slurm: {slurm}")),
        }
    }
    if different.is_empty() { verdict } else { Verdict::Different(different.join("; ")) }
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
        let job = |text: &str| Ok(fields(text.split(' ')));
        let verdict = |ours| compare("--mincpus=2", &job("NumCPUs=1"), &job(ours));
        assert_eq!(verdict("NumCPUs=1 Contiguous=0"), Verdict::Same);
        assert_eq!(verdict("NumCPUs=2"), Verdict::Documented(MINCPUS));
        assert!(matches!(verdict("NumCPUs=2 Contiguous=1"), Verdict::Different(_)));
    }

    #[test]
    fn each_reason_is_documented() {
        for reason in [STILL_ACCEPTED, MINCPUS] {
            assert!(include_str!("../../../docs/internals/requests.md").contains(reason), "{reason}");
        }
    }
}
