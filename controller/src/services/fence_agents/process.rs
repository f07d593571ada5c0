//! Fence agents as processes, by the interface of the ClusterLabs agents (`fence_ipmilan`, `fence_redfish`, …): `key=value`
//! lines on standard input, the answer in the exit status.
//!
//! | action | exit status 0 | 2 | any other |
//! |---|---|---|---|
//! | status | on | off | unknown |
//! | off, on | taken | failed | failed |
//!
//! Shells, Python and option parsers also exit with 2 when a program is broken. So an agent that writes to standard
//! error must say "off" on standard output too, as those of ClusterLabs do.
//!
//! An agent has its own process group, which is killed at the deadline: by this process, or by timeout(1) if this process has died.
//! Secrets are passed on standard input only, never on a command line, in the environment or in a log.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use muster_channel::BoxFuture;
use muster_channel::outside::{Lane, Thing};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;
use tokio::time::{Instant, timeout_at};

use super::agent::{FenceAction, FenceAgents, FenceCall, FenceSaid};
use crate::services::program::{Group, PATH, ProgramKind};

/// Output of an agent that is read, bytes. The rest is discarded.
const OUTPUT_BYTES_MAX: u64 = 4_096;
/// Longest password, bytes.
const PASSWORD_BYTES_MAX: u64 = 1_024;
/// Kills an agent if the controller has died.
const TIMEOUT: &str = "timeout";

static PASSWORDS: Lane = Lane::new("PasswordFile", 16);

/// Starts the agents that fence.conf names.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProcessAgents;

impl FenceAgents for ProcessAgents {
    fn call(&self, call: &FenceCall, limit: Duration) -> BoxFuture<'_, Result<FenceSaid, String>> {
        let call = call.clone();
        let until = Instant::now() + limit;
        Box::pin(async move {
            let agent = call.device.agent.clone();
            match timeout_at(until, run(&call, until)).await {
                Ok(said) => said.map_err(|why| format!("{agent} {}: {why}", call.action.word())),
                Err(_) => Err(format!("{agent} {}: no answer within {:.0} s", call.action.word(), limit.as_secs_f64())),
            }
        })
    }
}

/// A `PasswordFile` for the controller's trials.
pub(crate) fn password_thing(path: &str) -> Thing {
    let file = path.to_owned();
    // May wait: a trial runs in a lane.
    Thing::at("PasswordFile", path, move |_| password(&file).map(drop))
}

async fn run(call: &FenceCall, until: Instant) -> Result<FenceSaid, String> {
    let left = || until.saturating_duration_since(Instant::now());
    let password = match &call.device.password_file {
        Some(path) => {
            let file = path.clone();
            let read = PASSWORDS.io(path, left(), move || password(&file)).await;
            Some(read.map_err(|why| format!("PasswordFile {path}: {why}"))?)
        }
        None => None,
    };
    let started = ProgramKind::FenceAgent.lane().start(command(call, left()), left()).await;
    let mut child = started.map_err(|why| format!("cannot be started: {why}"))?;
    let group = Group::of(&child);
    // This process may have stood still. An agent does nothing without its input.
    if left().is_zero() {
        return Err("no time was left".to_owned());
    }
    let input = input(call, password.as_deref());
    let mut stdin = child.stdin.take().ok_or("no standard input")?;
    // If an agent does not read its input, its exit status shows that.
    let told = async move {
        let _ = stdin.write_all(input.as_bytes()).await;
        drop(stdin);
    };
    let (stdout, stderr) = (child.stdout.take(), child.stderr.take());
    let ((), out, err, status) = tokio::join!(told, printed(stdout), printed(stderr), child.wait());
    drop(group);
    let status = status.map_err(|why| why.to_string())?;
    said(call.action, status, &out, &err).ok_or_else(|| {
        let text = if err.trim().is_empty() { out } else { err };
        let text = reason(&text);
        let text = password.filter(|word| !word.is_empty()).map_or(text.clone(), |word| text.replace(&word, "***"));
        format!("{status}: {text}")
    })
}

fn command(call: &FenceCall, limit: Duration) -> Command {
    // 0 would mean no limit.
    let seconds = format!("{:.3}", limit.as_secs_f64().max(0.001));
    let mut command = Command::new(TIMEOUT);
    command.args(["-s", "KILL", &seconds, &call.device.agent]);
    command.env_clear().env("PATH", PATH).env("LANG", "C").current_dir("/");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.process_group(0).kill_on_drop(true);
    command
}

fn input(call: &FenceCall, password: Option<&str>) -> String {
    let mut text = format!("action={}\nnodename={}\n", call.action.word(), call.node);
    for (name, value) in call.parameters() {
        text.push_str(&format!("{name}={value}\n"));
    }
    if let Some(password) = password {
        text.push_str(&format!("password={password}\n"));
    }
    text
}

/// The first line of a file. Others must not be able to read it.
///
/// Blocks: it reads the file.
fn password(path: &str) -> io::Result<String> {
    let file = File::open(path)?;
    let mode = file.metadata()?.permissions().mode();
    if mode & 0o007 != 0 {
        return Err(io::Error::other(format!("everybody may read or change it (mode {:o})", mode & 0o777)));
    }
    let mut text = String::new();
    file.take(PASSWORD_BYTES_MAX).read_to_string(&mut text)?;
    Ok(text.lines().next().unwrap_or_default().to_owned())
}

/// The beginning of the output. The rest is read too, so that the agent does not block.
async fn printed(from: Option<impl AsyncRead + Unpin>) -> String {
    let Some(mut from) = from else { return String::new() };
    let mut bytes = Vec::new();
    let _ = (&mut from).take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes).await;
    let _ = tokio::io::copy(&mut from, &mut tokio::io::sink()).await;
    String::from_utf8_lossy(&bytes).into_owned()
}

fn said(action: FenceAction, status: ExitStatus, out: &str, err: &str) -> Option<FenceSaid> {
    let says_off = out.split_whitespace().last().is_some_and(|word| word.eq_ignore_ascii_case("off"));
    match (action, status.code()) {
        (FenceAction::Status, Some(0)) => Some(FenceSaid::IsOn),
        (FenceAction::Status, Some(2)) if says_off || err.trim().is_empty() => Some(FenceSaid::IsOff),
        (FenceAction::Off | FenceAction::On, Some(0)) => Some(FenceSaid::Acknowledged),
        (FenceAction::Status | FenceAction::Off | FenceAction::On, _) => None,
    }
}

/// The last line that says something. The agents of ClusterLabs end many errors with a hint at their usage.
fn reason(text: &str) -> String {
    let line = text.lines().rev().find(|line| !line.trim().is_empty() && !line.contains("Please use '-h' for usage"));
    line.unwrap_or_default().chars().filter(|c| !c.is_control()).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;

    use super::*;

    #[test]
    fn exit_status_2_of_a_broken_agent_does_not_mean_off() {
        let status = |out, err| said(FenceAction::Status, ExitStatus::from_raw(2 << 8), out, err);
        assert_eq!(status("", ""), Some(FenceSaid::IsOff));
        assert_eq!(status("Status: OFF\n", "DeprecationWarning: 'pipes' is deprecated\n"), Some(FenceSaid::IsOff));
        assert_eq!(status("", "python3: can't open file '/opt/bmc.py'\n"), None);
    }

    #[test]
    fn the_reason_is_not_the_hint_at_the_usage() {
        let printed = "ERROR: Failed: You have to set login name\n\nERROR: Please use '-h' for usage\n\n";
        assert_eq!(reason(printed), "ERROR: Failed: You have to set login name");
    }
}
