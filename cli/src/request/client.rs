//! Options that stay on this side of the wire.

use muster_dialect::signal;
use muster_fields::request::{OptionError, number};

use super::draft::{Draft, GivenOption};
use super::x11::X11Nodes;
use crate::connect::{Export, Propagate, group_id, user_id};

/// Takes the option if it is one of these.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let text = given.text();
    let client = &mut draft.client;
    match given.name {
        "chdir" => client.chdir = Some(text.to_owned()),
        "array" => client.array = Some(text.to_owned()),
        "uid" => client.uid = Some(root_only("uid", user_id(text).ok())?),
        "gid" => client.gid = Some(root_only("gid", group_id(text))?),
        "clusters" => client.cluster = Some(text.to_owned()),
        "kill-on-invalid-dep" => match text.to_ascii_lowercase().as_str() {
            word @ ("yes" | "no") => client.kill_on_invalid_dependency = Some(word == "yes"),
            _ => return Err(OptionError::Specification(given.name)),
        },
        // A job always starts when all its nodes are ready.
        "wait-all-nodes" => {
            if number(given.name, text)? > 1 {
                return Err(OptionError::Specification(given.name));
            }
        }
        "quiet" => client.quiet = true,
        "verbose" => client.verbose = verbosity(client.verbose, given.value),
        "parsable" => client.parsable = true,
        "wait" => client.wait = true,
        "test-only" => client.test_only = true,
        "wrap" => client.wrap = Some(text.to_owned()),
        "export" => {
            client.export = Some(Export::parse(text));
            client.export_text = Some(text.to_owned());
        }
        "export-file" => client.export_file = Some(text.to_owned()),
        "get-user-env" => {
            if !text.chars().all(|letter| letter.is_ascii_digit() || "SsLl".contains(letter)) {
                return Err(OptionError::Specification("get-user-env"));
            }
            client.get_user_env = true;
        }
        "propagate" => client.propagate = Some(propagate(text)?),
        // No #PBS line is ever read.
        "ignore-pbs" => {}
        "jobid" => client.jobid = Some(number(given.name, text)?),
        "no-shell" => client.no_shell = true,
        "kill-command" => client.kill_command = Some(kill_signal(given.value)?),
        "x11" => client.x11 = Some(X11Nodes::parse(given.value)?),
        "bell" => client.bell = true,
        "no-bell" => client.bell = false,
        "disable-status" => client.disable_status = true,
        "quit-on-interrupt" => client.quit_on_interrupt = true,
        "ignore-signals" => client.ignored_signals = ignored_signals(text)?,
        "interactive" => client.interactive = true,
        // The most that may start a step. There is one.
        "threads" => {
            number(given.name, text)?;
        }
        name => return client.launch.apply(name, text),
    }
    Ok(true)
}

/// `-v` is counted. `SBATCH_DEBUG=2` is the same as two.
fn verbosity(before: u8, value: Option<&str>) -> u8 {
    match value {
        None => before.saturating_add(1),
        Some(text) => text.parse().unwrap_or(1),
    }
}

fn propagate(text: &str) -> Result<Propagate, OptionError> {
    Propagate::parse(text).map_err(|error| OptionError::Refused(format!("{error}\n--propagate={text} is not valid.")))
}

fn kill_signal(value: Option<&str>) -> Result<u8, OptionError> {
    value.map_or(Ok(15), |text| signal::parse(text).map_err(|_| OptionError::Specification("kill-command")))
}

/// srun(1) lets a user ignore only the signals that srun would act on or pass to its tasks.
fn ignored_signals(list: &str) -> Result<Vec<u8>, OptionError> {
    if list.is_empty() {
        return Err(OptionError::Usage("--ignore-signals requires at least one signal".into()));
    }
    let number = |word: &str| {
        let invalid = |_| OptionError::Usage(format!("Invalid signal name or number: {word}"));
        let number = signal::parse(word).map_err(invalid)?;
        match signal::name_or_number(number).as_str() {
            "INT" | "QUIT" | "TERM" | "HUP" | "USR1" | "USR2" => Ok(number),
            name => Err(OptionError::Refused(format!("Signal {name} cannot be ignored"))),
        }
    };
    list.split(',').map(number).collect()
}

fn root_only(option: &'static str, id: Option<u32>) -> Result<u32, OptionError> {
    if !rustix::process::getuid().is_root() {
        return Err(OptionError::Usage(format!("--{option} only permitted by root user")));
    }
    id.ok_or(OptionError::Specification(option))
}
