//! Replaces this process by the user's program, or says why that is impossible.

use std::ffi::CString;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use muster_dialect::raw;
use muster_dialect::shell::Shebang;
use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::{AccessFlags, access, execve};
use rustix::fs::{StatVfsMountFlags, statvfs};

use super::notice;
use crate::host::shortage;
use crate::spool::script;
use crate::stepd::plan::environment::{Environment, PATH_DEFAULT};

/// Returns only on failure: the error's number, which Slurm uses as exit code. `virtual_limit_bytes`: 0 for no limit.
pub(super) fn execute(argv: &[String], env: &Environment, virtual_limit_bytes: u64) -> i32 {
    let program = &argv[0];
    let Some(path) = find(program, env) else {
        notice::print(&notice::no_program(program, Errno::ENOENT.desc()));
        return Errno::ENOENT as i32;
    };
    let (path, argv) = match interpreter_words(&path) {
        Some(words) => (words[0].clone(), [&words[..], &[path], &argv[1..]].concat()),
        None => (path, argv.to_vec()),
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
    let execute = || execve(&path_c, &arguments, &variables).map_err(io::Error::from);
    let Err(failure) = shortage::retry_blocking(shortage::EXEC_WAIT_MAX, execute);
    let errno = failure.raw_os_error().map_or(Errno::UnknownErrno, Errno::from_raw);
    let interpreter = shebang(&path).filter(|_| errno == Errno::ENOENT).map(|line| line.interpreter);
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

/// The words that run a script which Linux cannot start, or which would lose the private cluster.
fn interpreter_words(program: &str) -> Option<Vec<String>> {
    let is_batch_script = program.rsplit('/').next() == Some(script::NAME);
    let is_noexec = is_batch_script && statvfs(program).is_ok_and(|it| it.f_flag.contains(StatVfsMountFlags::NOEXEC));
    let inside =
        muster_channel::inside_folder().and_then(|folder| shebang(program)?.words_inside(&folder.to_string_lossy()));
    inside.or_else(|| if is_noexec { shebang(program).map(|line| line.words()) } else { None })
}

fn shebang(program: &str) -> Option<Shebang> {
    let mut head = [0u8; Shebang::BYTES_MAX];
    let length = File::open(raw::name(program)).ok()?.read(&mut head).ok()?;
    Shebang::parse(&head[..length])
}
