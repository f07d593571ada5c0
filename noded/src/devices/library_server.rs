//! `muster-noded gpu-libraries`: the child process that makes all calls to the libraries of GPUs, on one thread.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;
use std::sync::mpsc;
use std::time::Duration;

use nix::sys::resource::{Resource, setrlimit};
use nix::sys::signal::{Signal, raise};
use serde_json::{Value, json};

use super::messages::{Request, Vendor};
use super::nvml::Nvml;
use super::nvml_faults::NvmlFaults;
use super::rsmi::Rsmi;

/// The time that a library has to shut down after the daemon has closed the socket.
pub(super) const SHUTDOWN_MAX: Duration = Duration::from_secs(2);

/// Answers the requests on standard input, which is a socket, until the daemon closes it.
pub fn serve_gpu_libraries() -> ExitCode {
    match serve() {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

fn serve() -> io::Result<()> {
    nix::sys::prctl::set_name(c"muster-gpus")?;
    // A library that crashes in each sample would fill the disk with core files.
    setrlimit(Resource::RLIMIT_CORE, 0, 0)?;
    // Programs that a library starts must not inherit the socket.
    let mut socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    rustix::stdio::dup2_stdin(File::open("/dev/null")?)?;

    let (sender, requests) = mpsc::sync_channel(1);
    let input = socket.try_clone()?;
    std::thread::Builder::new().spawn(move || read_requests(input, sender))?;
    let mut libraries = Libraries::default();
    for line in requests {
        let answer = libraries.answer(serde_json::from_str(&line)?);
        socket.write_all(format!("{}\n", json!(answer)).as_bytes())?;
    }
    Ok(())
}

/// This has its own thread, so that the process ends with the daemon even while a library hangs.
fn read_requests(socket: UnixStream, requests: mpsc::SyncSender<String>) {
    for line in BufReader::new(&socket).lines().map_while(Result::ok) {
        let _ = requests.send(line);
    }
    drop(requests);
    std::thread::sleep(SHUTDOWN_MAX);
    let _ = raise(Signal::SIGKILL);
}

/// Each library is opened by the first request that needs it, and stays open until the process ends.
#[derive(Default)]
struct Libraries {
    nvml: Option<Nvml>,
    rsmi: Option<Rsmi>,
    faults: NvmlFaults,
}

impl Libraries {
    fn answer(&mut self, request: Request) -> Result<Value, String> {
        Ok(match request {
            Request::Detect(Vendor::Nvidia) => json!(opened(&mut self.nvml, Nvml::open)?.detect()?),
            Request::Detect(Vendor::Amd) => json!(opened(&mut self.rsmi, Rsmi::open)?.detect()?),
            Request::Sample(Vendor::Nvidia) => json!(opened(&mut self.nvml, Nvml::open)?.readings()?),
            Request::Sample(Vendor::Amd) => json!(opened(&mut self.rsmi, Rsmi::open)?.readings()?),
            Request::Faults(files) => json!(self.faults.report(opened(&mut self.nvml, Nvml::open)?, &files)?),
        })
    }
}

fn opened<T>(library: &mut Option<T>, open: fn() -> Result<T, String>) -> Result<&T, String> {
    match library {
        Some(library) => Ok(library),
        None => Ok(library.insert(open()?)),
    }
}
