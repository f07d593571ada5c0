//! Replaces this process by the user's program, or says why that is impossible.

use std::convert::Infallible;
use std::ffi::CString;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use muster_dialect::raw;
use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::{AccessFlags, access, execve};

use super::notice;
use crate::host::shortage;
use crate::stepd::plan::environment::{Environment, PATH_DEFAULT};

/// Returns only on failure: the error's number, which Slurm uses as exit code. `virtual_limit_bytes`: 0 for no limit.
pub(super) fn execute(argv: &[String], env: &Environment, virtual_limit_bytes: u64) -> i32 {
    let program = &argv[0];
    let Some(path) = find(program, env) else {
        notice::print(&notice::no_program(program, Errno::ENOENT.desc()));
        return Errno::ENOENT as i32;
    };
    let c_string = |text: &str| CString::new(raw::bytes(text)).ok();
    let arguments: Option<Vec<CString>> = argv.iter().map(|word| c_string(word)).collect();
    let variables: Vec<CString> = env.iter().filter_map(|(key, value)| c_string(&format!("{key}={value}"))).collect();
    let (Some(path_c), Some(arguments)) = (c_string(&path), arguments) else {
        notice::print(&notice::no_program(program, Errno::EINVAL.desc()));
        return Errno::EINVAL as i32;
    };
    // Not earlier: this copy of the supervisor may be larger than the limit, and could allocate nothing more.
    lower_limit(Resource::RLIMIT_AS, virtual_limit_bytes);
    let execute = || -> io::Result<Infallible> { Ok(execve(&path_c, &arguments, &variables)?) };
    let Err(failure) = shortage::retry_blocking(shortage::EXEC_WAIT_MAX, execute);
    let errno = failure.raw_os_error().map_or(Errno::UnknownErrno, Errno::from_raw);
    let interpreter = interpreter(&path).filter(|_| errno == Errno::ENOENT);
    notice::print(&match interpreter {
        Some(interpreter) => notice::bad_interpreter(&interpreter, errno.desc()),
        None => notice::no_program(program, errno.desc()),
    });
    errno as i32
}

/// Sets the soft and the hard limit, unless `bytes` is 0 or above the hard limit.
pub(super) fn lower_limit(resource: Resource, bytes: u64) {
    if getrlimit(resource).is_ok_and(|(_, hard)| (1..=hard).contains(&bytes)) {
        // Lowering a limit cannot fail.
        let _ = setrlimit(resource, bytes, bytes);
    }
}

/// A name without a slash is searched for in the task's own PATH, and then in its directory, as in Slurm.
fn find(program: &str, env: &Environment) -> Option<String> {
    if program.contains('/') {
        return Some(program.to_owned());
    }
    let path = env.get("PATH").map_or(PATH_DEFAULT, String::as_str);
    let mut candidates = path
        .split(':')
        .chain(["."])
        .map(|dir| Path::new(&raw::name(if dir.is_empty() { "." } else { dir })).join(raw::name(program)));
    let is_runnable = |path: &PathBuf| path.is_file() && access(path, AccessFlags::X_OK).is_ok();
    candidates.find(is_runnable).map(raw::text_of)
}

/// The interpreter of a script that begins with `#!`.
fn interpreter(program: &str) -> Option<String> {
    let mut head = [0u8; 256];
    let length = File::open(raw::name(program)).ok()?.read(&mut head).ok()?;
    let line = String::from_utf8_lossy(&head[..length]).into_owned();
    let rest = line.strip_prefix("#!")?.lines().next()?.trim().to_owned();
    rest.split_whitespace().next().map(str::to_owned)
}
