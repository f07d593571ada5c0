//! How the job or step runs: files, directory, and what happens when something fails.

use super::draft::{Draft, GivenOption};
use super::option_error::{OptionError, number};

/// Takes the option if it is one of these.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    Ok(files(draft, given)? || rules(draft, given)? || tasks(draft, given)?)
}

fn files(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let text = given.text();
    match given.name {
        "input" => draft.job.exec.std_in = text.to_owned(),
        "output" => draft.job.exec.std_out = text.to_owned(),
        "error" => draft.job.exec.std_err = text.to_owned(),
        "open-mode" => {
            draft.job.exec.append = match text.to_ascii_lowercase().as_str() {
                "append" | "a" => true,
                "truncate" | "t" => false,
                _ => return Err(OptionError::Specification("open-mode")),
            };
            draft.client.open_mode_given = true;
        }
        "chdir" => draft.client.chdir = Some(text.to_owned()),
        _ => return Ok(false),
    }
    Ok(true)
}

fn rules(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let text = given.text();
    match given.name {
        "array" => draft.client.array = Some(text.to_owned()),
        "no-kill" => {
            draft.job.no_kill = match given.value.unwrap_or_default().to_ascii_lowercase().as_str() {
                "" | "set" | "1" | "yes" => true,
                "off" | "no" => false,
                _ => return Err(OptionError::Specification("no-kill")),
            };
        }
        // A job always starts when all its nodes are ready. Nodes never have to be switched on first, so
        // this option has no other effect.
        "wait-all-nodes" => {
            if number(given.name, text)? > 1 {
                return Err(OptionError::Specification("wait-all-nodes"));
            }
        }
        "kill-on-bad-exit" => {
            let on = given.value.map_or(Ok(1), |value| number(given.name, value))?;
            draft.step.kill_on_bad_exit = on > 0;
            draft.client.kill_on_bad_exit_given = true;
        }
        "wait" if draft.client.is_srun => draft.step.wait_s = number("wait", text)?,
        _ => return Ok(false),
    }
    Ok(true)
}

fn tasks(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let text = given.text();
    let step = &mut draft.step;
    match given.name {
        "label" => step.label = true,
        "unbuffered" => step.unbuffered = true,
        "pty" => step.pty = true,
        "multi-prog" => step.multi_prog = true,
        "overlap" => step.overlap = true,
        "exact" => step.exact = true,
        "relative" => {
            step.relative = number(given.name, text)?;
            draft.client.relative_given = true;
        }
        "mpi" => text.clone_into(&mut step.mpi),
        "task-prolog" => text.clone_into(&mut step.task_prolog),
        "task-epilog" => text.clone_into(&mut step.task_epilog),
        _ => return Ok(false),
    }
    Ok(true)
}
