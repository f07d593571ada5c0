//! `cli_filter/syslog`: writes options and environment of each job and step to this host's system log.

use std::os::unix::net::UnixDatagram;

use nix::libc::{LOG_NOTICE, LOG_USER};

use super::options::environment_json;

/// The line is lost if the log is absent or busy: the job exists, and the command must go on.
pub(super) fn write(job_id: u32, step_id: u32, options: &str) {
    let head = format!("<{}>slurm/cli_filter/syslog[{}]", LOG_USER | LOG_NOTICE, std::process::id());
    let variables = environment_json();
    let line = format!(r#"{head}: {{ "jobid":{job_id},"stepid":{step_id},"options":{options},"env":{variables}}}"#);
    let send =
        |socket: UnixDatagram| socket.set_nonblocking(true).and_then(|()| socket.send_to(line.as_bytes(), "/dev/log"));
    let _lost = UnixDatagram::unbound().and_then(send);
}
