//! Reads what a program prints.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::outside::Lane;
use tokio::io::AsyncReadExt;
use tokio::process::Child;

use super::running::{Deadline, quiet, start, wait};
use super::{PATH, STARTS_MAX, owned};

/// What a feature helper or ipmitool may print, bytes.
const HELPER_OUTPUT_BYTES_MAX: u64 = 64 * 1024;

static SYSTEM_PROGRAMS: Lane = Lane::new("program of the system", STARTS_MAX);

/// Runs a program of the system's directories.
pub(crate) async fn output_of(program: &str, arguments: &[&str], limit: Duration) -> Result<String, String> {
    let deadline = Deadline::after(limit);
    let command = || {
        let mut command = quiet(Path::new(program));
        command.args(arguments).stdout(Stdio::piped());
        command
    };
    let variables = vec![owned(("PATH", PATH.to_owned()))];
    let child = start(&SYSTEM_PROGRAMS, command, &variables, deadline).await.map_err(|why| why.to_string())?;
    wait_for_output(child, deadline).await
}

pub(super) async fn wait_for_output(mut child: Child, deadline: Deadline) -> Result<String, String> {
    let (pipe, mut output) = (child.stdout.take(), Vec::new());
    let read = async { pipe?.take(HELPER_OUTPUT_BYTES_MAX + 1).read_to_end(&mut output).await.ok() };
    // A process that the program leaves behind may keep the pipe open.
    let (ended, _) = tokio::join!(wait(child, deadline), tokio::time::timeout(deadline.left(), read));
    if output.len() as u64 > HELPER_OUTPUT_BYTES_MAX {
        return Err(format!("more than {HELPER_OUTPUT_BYTES_MAX} bytes of output"));
    }
    ended.map(|()| String::from_utf8_lossy(&output).into_owned())
}
