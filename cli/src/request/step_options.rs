//! Options about a step and its tasks.

use muster_dialect::errno;
use muster_dialect::tres::{GPU, GpuBind};
use muster_fields::request::{OptionError, number};

use super::draft::{Draft, GivenOption};

/// Takes the option if it is one of these.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let (step, text) = (&mut draft.step, given.text());
    match given.name {
        "label" => step.label = true,
        "unbuffered" => step.unbuffered = true,
        "pty" => step.pty = true,
        "multi-prog" => step.multi_prog = true,
        "overlap" => step.overlap = true,
        "exact" => step.exact = true,
        "relative" => (step.relative, draft.client.relative_given) = (number(given.name, text)?, true),
        "mpi" => text.clone_into(&mut step.mpi),
        "task-prolog" => text.clone_into(&mut step.task_prolog),
        "task-epilog" => text.clone_into(&mut step.task_epilog),
        "gpu-bind" => step.gpu_bind = binding(text)?,
        "tres-bind" => step.gpu_bind = tres_binding(text)?,
        "accel-bind" => step.gpu_bind = accel_binding(text)?,
        "resv-ports" if !draft.client.is_srun => {
            let text = "Slurmstepd step management must be enabled to use --resv-ports for job allocations";
            return Err(OptionError::Refused(text.into()));
        }
        "resv-ports" => step.port_count = Some(given.value.map_or(Ok(0), |value| number(given.name, value))?),
        "async" => draft.client.is_async = true,
        "wait" if draft.client.is_srun => step.wait_s = number("wait", text)?,
        "kill-on-bad-exit" => {
            step.kill_on_bad_exit = given.value.map_or(Ok(1), |value| number(given.name, value))? > 0;
            draft.client.kill_on_bad_exit_given = true;
        }
        "immediate" => {
            let bad = |_| OptionError::Number { option: "immediate".into(), value: text.to_owned() };
            let seconds = if text.is_empty() { 0 } else { number("immediate", text).map_err(bad)? };
            // The cluster knows "now" only. The command itself waits for longer.
            (draft.job.timing.immediate, step.immediate, draft.client.immediate_s) =
                (seconds == 0, true, Some(seconds));
        }
        _ => return Ok(false),
    }
    Ok(true)
}

fn binding(text: &str) -> Result<String, OptionError> {
    GpuBind::parse(text).map(|_| text.to_owned()).map_err(|error| OptionError::Usage(error.to_string()))
}

/// `--tres-bind` in the form of `--gpu-bind`. Tasks always see all of their step's other resources.
fn tres_binding(text: &str) -> Result<String, OptionError> {
    let mut of_gpus = String::new();
    for item in text.split('+') {
        match item.strip_prefix("gres/").and_then(|item| item.split_once(':')) {
            Some((GPU, bind)) if GpuBind::parse(bind).is_ok() => bind.clone_into(&mut of_gpus),
            Some((name, _)) if name != GPU => {}
            _ => return Err(OptionError::Submission(errno::ESLURM_INVALID_TRES)),
        }
    }
    Ok(of_gpus)
}

/// `--accel-bind` in the form of `--gpu-bind`. Tasks are not bound to network ports.
fn accel_binding(letters: &str) -> Result<String, OptionError> {
    match ['g', 'v', 'n'].map(|letter| letters.contains(letter)) {
        [true, false, _] => Ok("closest".to_owned()),
        [true, true, _] => Ok(format!("{}closest", GpuBind::VERBOSE)),
        [false, false, false] => Err(OptionError::Specification("accel-bind")),
        [false, ..] => Ok(String::new()),
    }
}
