//! Options that tune what this version does not control. They are checked, and some are shown. They never refuse a job.

use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Required};
use muster_dialect::time::TimeLimit;
use muster_proto::durable::JobSpec;

use super::field::{ALL, Input, ONLY_SHOWN, RUN, RequestField, option};
use super::option_error::{OptionError, number};

const FREQUENCIES: [&str; 5] = ["low", "medium", "high", "highm1", "verbose"];
const PROFILES: [&str; 7] = ["all", "none", "energy", "task", "lustre", "filesystem", "network"];

pub(super) const FIELDS: &[RequestField] = &[
    option(ALL, Opt::long("gpu-freq", Required).about("[type=]value", "frequency of the GPUs").met(ONLY_SHOWN))
        .variables(&["SBATCH_GPU_FREQ", "SALLOC_GPU_FREQ", "SLURM_GPU_FREQ"])
        .parsed(gpu_frequency),
    option(
        ALL,
        Opt::long("mem-update", Required)
            .about("margin@delay", "shrink the memory to what is used")
            .met("a job keeps the memory that it asked for"),
    )
    .spelt_if_absent("unset")
    .parsed(memory_update),
    option(
        RUN,
        Opt::long("msg-timeout", Required)
            .about("seconds", "how long messages may take")
            .met("srun repeats a request until it has the answer"),
    )
    .spelt_if_absent("10")
    .parsed(|_, input| number(input.name, input.text()).map(drop)),
    option(
        ALL,
        Opt::long("profile", Required).about("types", "data to collect about the job").met("no profiles are collected"),
    )
    .spelt_if_absent("NotSet")
    .variables(&["SBATCH_PROFILE", "SALLOC_PROFILE", "SLURM_PROFILE"])
    .parsed(profile),
    option(
        ALL,
        Opt::long("relay-io", Required)
            .about("yes|no", "copy the output to the site's log system (Slurm 26.11)")
            .exact()
            .met("output is never relayed, and `yes` is refused"),
    )
    .parsed(relay),
    option(
        ALL,
        Opt::long("stepmgr", No)
            .about("", "manage the steps on the first node of the job")
            .met("the controllers manage all steps"),
    )
    .spelt_if_absent("unset")
    .parsed(|_, _| Ok(())),
];

/// `high`, `1200` or `memory=low,graphics=high`.
fn gpu_frequency(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let is_valid = |item: &str| {
        let value = item.strip_prefix("memory=").or_else(|| item.strip_prefix("graphics=")).unwrap_or(item);
        FREQUENCIES.contains(&value) || value.parse::<u32>().is_ok()
    };
    if !input.text().to_ascii_lowercase().split(',').all(is_valid) {
        return Err(OptionError::Usage(format!("Invalid --gpu-freq argument: gpu:{}", input.text())));
    }
    input.text().clone_into(&mut job.tuning.get_or_insert_default().gpu_frequency);
    Ok(())
}

/// `20@5`: a percentage and a time.
fn memory_update(_: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let wrong_form = || OptionError::Usage("--mem-update requires MARGIN@DELAY format".into());
    let (margin, delay) = input.text().split_once('@').ok_or_else(wrong_form)?;
    let is_valid = margin.parse::<u16>().is_ok() && TimeLimit::parse(delay).is_ok();
    is_valid.then_some(()).ok_or(OptionError::Specification("mem-update"))
}

fn relay(_: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    match input.yes_or_no() {
        Some(false) => Ok(()),
        Some(true) => Err(OptionError::NotBuilt("relay-io=yes".into())),
        None => Err(OptionError::Specification("relay-io")),
    }
}

fn profile(_: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let is_valid = input.text().to_ascii_lowercase().split(',').all(|kind| PROFILES.contains(&kind));
    is_valid.then_some(()).ok_or_else(|| OptionError::Usage(format!("invalid --profile={} option", input.text())))
}
