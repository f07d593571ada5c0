//! `muster-noded`: the node daemon. `muster-noded stepd DIR`: the supervisor of one step, which the daemon starts.

mod daemon;

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use muster_noded::{copy_as_user, host_plugins, read_as_user, supervise};

fn main() -> ExitCode {
    if let Err(e) = muster_channel::close_on_exec() {
        // May wait: there is no session yet.
        eprintln!("muster-noded: fatal: cannot keep inherited descriptors from jobs: {e}");
        return ExitCode::FAILURE;
    }
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let code = match arguments.get(1).and_then(|first| first.to_str()) {
        Some("stepd") if arguments.len() == 3 => supervise(Path::new(&arguments[2])),
        Some("copy-as-user") => copy_as_user(&arguments[2..]),
        Some("read-as-user") => read_as_user(),
        Some("spank") if arguments.len() == 5 => host_plugins([2, 3, 4].map(|at| arguments[at].display().to_string())),
        Some("gpu-libraries") => muster_noded::devices::serve_gpu_libraries(),
        Some("load-pmix") => muster_noded::load_pmix(),
        Some("pam") => daemon::pam(),
        Some("remains") => daemon::remains(&arguments[2..]),
        Some("sackd") => daemon::sackd(&arguments[2..]),
        _ if arguments.first().is_some_and(|name| Path::new(name).ends_with("sackd")) => daemon::sackd(&arguments[1..]),
        _ => daemon::main(),
    };
    muster_channel::log::flush();
    code
}
