//! How the job runs: files, samples, and what happens when something fails.

use muster_dialect::cpu_frequency::CpuFrequency;
use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Optional, Required};
use muster_dialect::time::parse_seconds;
use muster_proto::durable::{JobField, JobSpec, UpdateJob};

use super::field::{ALL, BATCH, Input, RUN, RequestField, option, put};
use super::json_form::JsonForm;
use super::option_error::OptionError;

/// Progress is reported with heartbeats, so a shorter time could not be kept.
const HANG_TIMEOUT_S_MIN: u32 = 5;
/// The largest `--max-restarts`. Each run has a record in the history.
const RESTARTS_MAX: u32 = 10_000;

pub(super) const FIELDS: &[RequestField] = &[
    option(ALL, Opt::long("acctg-freq", Required).about("type=seconds", "how often usage is sampled, by type of data"))
        .inherited()
        .json("account_gather_frequency", JsonForm::Text)
        .variables(&["SBATCH_ACCTG_FREQ", "SALLOC_ACCTG_FREQ", "SLURM_ACCTG_FREQ"])
        .parsed(|job, input| {
            sample_s(input.text()).map(|seconds| job.exec.task_options.get_or_insert_default().sample_s = seconds)
        }),
    option(ALL, Opt::long("cpu-freq", Required).about("min[-max][:governor]", "frequency of the CPUs"))
        .json("cpu_frequency", JsonForm::Text)
        .variables(&["SLURM_CPU_FREQ_REQ"])
        .parsed(cpu_frequency),
    option(
        BATCH,
        Opt::short('a', "array", Required)
            .about("indexes[%max]", "submit an array of jobs, at most max of them running at a time"),
    )
    .variables(&["SBATCH_ARRAY_INX"])
    .update_with(&["ArrayTaskT[hrottle]"], |update, input| {
        put(update, JobField::ArrayThrottle, input.text().parse().ok(), |job, limit| {
            job.array.get_or_insert_default().max_running = limit
        })
    }),
    option(
        BATCH | RUN,
        Opt::long("auto-resume", Optional).about("0|1", "start the script again after a failure, on the same nodes"),
    )
    .json("auto_resume", JsonForm::Flag)
    .parsed(auto_resume),
    option(ALL, Opt::long("hang-timeout", Required).about("time", "end the run if it shows no progress for this time"))
        .json("hang_timeout", JsonForm::Text)
        .parsed(hang_timeout),
    option(
        BATCH,
        Opt::long("max-restarts", Required).about("number", "how often --auto-resume starts the script again"),
    )
    .json("max_restarts", JsonForm::Number)
    .parsed(max_restarts),
    option(ALL, Opt::short('D', "chdir", Required).about("directory", "directory in which the job works"))
        .inherited()
        .variables(&["SLURM_REMOTE_CWD", "SLURM_WORKING_DIR"])
        .update_with(&["Wo[rkDir]"], |update, input| {
            put(update, JobField::WorkDir, Some(input.text()), |job, path| path.clone_into(&mut job.exec.work_dir))
        }),
    option(BATCH | RUN, Opt::short('e', "error", Required).about("file", "where standard error goes"))
        .inherited()
        .in_any_context()
        .json("standard_error", JsonForm::Text)
        .variables(&["SBATCH_ERROR", "SLURM_STDERRMODE", "SRUN_ERROR"])
        .text(|job| &mut job.exec.std_err)
        .update(&["StdErr"], JobField::StdErr),
    option(BATCH | RUN, Opt::short('i', "input", Required).about("file", "where standard input comes from"))
        .inherited()
        .in_any_context()
        .json("standard_input", JsonForm::Text)
        .variables(&["SBATCH_INPUT", "SLURM_STDINMODE", "SRUN_INPUT"])
        .text(|job| &mut job.exec.std_in)
        .update(&["StdIn"], JobField::StdIn),
    option(BATCH | RUN, Opt::short('o', "output", Required).about("file", "where standard output goes"))
        .inherited()
        .in_any_context()
        .json("standard_output", JsonForm::Text)
        .variables(&["SBATCH_OUTPUT", "SLURM_STDOUTMODE", "SRUN_OUTPUT"])
        .text(|job| &mut job.exec.std_out)
        .update(&["StdOut"], JobField::StdOut),
    option(BATCH, Opt::long("external", No).about("", "a job that another system runs"))
        .flag(|job| &mut job.request.external),
    option(ALL, Opt::short('k', "no-kill", Optional).about("off", "go on when a node fails"))
        .inherited()
        .spelt_if_absent("unset")
        .variables(&["SBATCH_NO_KILL", "SALLOC_NO_KILL", "SLURM_NO_KILL"])
        .parsed(no_kill),
    option(ALL, Opt::long("oom-kill-step", Optional).about("0|1", "end all tasks of a step when one is out of memory"))
        .spelt_if_absent("unset")
        .json("oom_kill_step", JsonForm::Number)
        .variables(&["SLURM_OOMKILLSTEP", "SLURM_OOM_KILL_STEP"])
        .parsed(oom_kill_step),
    option(BATCH, Opt::long("no-requeue", No).about("", "never put the job back into the queue"))
        .inherited()
        .spelt_if_absent("unset")
        .switches(&["SBATCH_NO_REQUEUE"])
        .parsed(no_requeue),
    option(
        BATCH | RUN,
        Opt::long("open-mode", Required).about("append|truncate", "what happens to output files that exist"),
    )
    .inherited()
    .in_any_context()
    .json("open_mode", JsonForm::Words)
    .variables(&["SBATCH_OPEN_MODE", "SLURM_OPEN_MODE"])
    .parsed(open_mode),
    option(BATCH, Opt::long("requeue", Optional).about("expedite", "put the job back into the queue if a node fails"))
        .inherited()
        .spelt_if_absent("unset")
        .switches(&["SBATCH_REQUEUE"])
        .parsed(requeue)
        .update_with(&["Requ[eue]"], update_requeue),
];

/// `30` or `task=30`. Only tasks are sampled, so other kinds have no effect.
fn sample_s(text: &str) -> Result<Option<u32>, OptionError> {
    let mut found = None;
    for item in text.to_ascii_lowercase().split(',') {
        let (kind, seconds) = item.split_once('=').unwrap_or(("task", item));
        match (kind, seconds.parse()) {
            ("task", Ok(seconds)) => found = Some(seconds),
            ("energy" | "network" | "filesystem", Ok(_)) => {}
            _ => return Err(OptionError::Usage(format!("Invalid --acctg-freq specification: {item}"))),
        }
    }
    Ok(found)
}

fn cpu_frequency(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let invalid = |why| OptionError::Usage(format!("{why}\nInvalid --cpu-freq argument"));
    let frequency = CpuFrequency::parse(input.text()).map_err(invalid)?;
    job.exec.task_options.get_or_insert_default().cpu_frequency = frequency.to_string();
    Ok(())
}

fn oom_kill_step(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    match (input.text(), &mut job.exec.task_options) {
        ("" | "1", options) => options.get_or_insert_default().oom_kill_step = true,
        ("0", options) => options.iter_mut().for_each(|options| options.oom_kill_step = false),
        _ => return Err(OptionError::Specification(input.name)),
    }
    Ok(())
}

fn open_mode(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.exec.append = match input.text().to_ascii_lowercase().as_str() {
        "append" | "a" => true,
        "truncate" | "t" => false,
        _ => return Err(OptionError::Specification("open-mode")),
    };
    Ok(())
}

fn auto_resume(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.auto_resume = match input.text() {
        "" | "1" => true,
        "0" => false,
        other => {
            return Err(invalid(
                input,
                &format!("\"{other}\" is neither 0 nor 1. --max-restarts sets a number of restarts"),
            ));
        }
    };
    Ok(())
}

fn hang_timeout(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let seconds = parse_seconds(input.text()).ok().flatten().and_then(|seconds| u32::try_from(seconds).ok());
    let Some(seconds) = seconds.filter(|seconds| *seconds == 0 || *seconds >= HANG_TIMEOUT_S_MIN) else {
        let why = format!(
            "\"{}\" is not a time of at least {HANG_TIMEOUT_S_MIN} seconds, such as 10 (minutes) or 0:30",
            input.text()
        );
        return Err(invalid(input, &why));
    };
    job.hang_timeout_s = seconds;
    Ok(())
}

fn max_restarts(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let Some(count) = input.text().parse().ok().filter(|count| *count <= RESTARTS_MAX) else {
        return Err(invalid(input, &format!("\"{}\" is not a number from 0 to {RESTARTS_MAX}", input.text())));
    };
    job.max_restarts = Some(count);
    Ok(())
}

fn invalid(input: &Input<'_>, why: &str) -> OptionError {
    OptionError::Usage(format!("Invalid --{} specification: {why}", input.name))
}

fn no_kill(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.no_kill = match input.text().to_ascii_lowercase().as_str() {
        "" | "set" | "1" | "yes" => true,
        "off" | "no" => false,
        _ => return Err(OptionError::Specification("no-kill")),
    };
    Ok(())
}

fn requeue(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    (job.requeue, job.expedite) = match input.text().to_ascii_lowercase().as_str() {
        "" | "1" => (Some(true), false),
        "expedite" => (Some(true), true),
        _ => return Err(OptionError::Specification("requeue")),
    };
    Ok(())
}

fn no_requeue(job: &mut JobSpec, _: &Input<'_>) -> Result<(), OptionError> {
    (job.requeue, job.expedite) = (Some(false), false);
    Ok(())
}

fn update_requeue(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    let requeues = input.text().parse::<u8>().ok().filter(|n| *n < 2).map(|n| n == 1);
    put(update, JobField::Requeue, requeues, |job, requeues| job.requeue = Some(requeues))
}
