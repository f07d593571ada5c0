//! Reads what a program prints.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::process::Child;

use super::{PATH, owned, quiet, start, wait};

/// What a feature helper or ipmitool may print, bytes.
const HELPER_OUTPUT_BYTES_MAX: u64 = 64 * 1024;

/// Runs a program of the system's directories.
pub(crate) async fn output_of(program: &str, arguments: &[&str], limit: Duration) -> Result<String, String> {
    let mut command = quiet(Path::new(program));
    command.args(arguments).stdout(Stdio::piped());
    let child = start(command, &vec![owned(("PATH", PATH.to_owned()))]).map_err(|why| why.to_string())?;
    wait_for_output(child, limit).await
}

pub(super) async fn wait_for_output(mut child: Child, limit: Duration) -> Result<String, String> {
    let (pipe, mut output) = (child.stdout.take(), Vec::new());
    let read = async { pipe?.take(HELPER_OUTPUT_BYTES_MAX + 1).read_to_end(&mut output).await.ok() };
    // A process that the program leaves behind may keep the pipe open.
    let (ended, _) = tokio::join!(wait(child, Some(limit)), tokio::time::timeout(limit, read));
    if output.len() as u64 > HELPER_OUTPUT_BYTES_MAX {
        return Err(format!("more than {HELPER_OUTPUT_BYTES_MAX} bytes of output"));
    }
    ended.map(|()| String::from_utf8_lossy(&output).into_owned())
}
