//! Finds out whether a program could be started, without starting it.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, AtFlags, CWD, accessat};

use super::patterns::matching;

/// `PATH` of the site's programs.
pub const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The kernel reads so many bytes of a program to find out how to run it (execve(2)).
const HEAD_BYTES: u64 = 256;
const ELF_MAGIC: &[u8] = b"\x7fELF";
/// The size of the header of a 32-bit file, which is the smaller one (elf(5)).
const ELF_HEADER_BYTES: usize = 52;
const ANYBODY_EXECUTES: u32 = 0o111;

/// Checks that this daemon could start each program that the pattern matches. The error names the path.
///
/// Blocks: it reads the programs' files.
pub(super) fn check_pattern(pattern: &str) -> Result<(), String> {
    for path in matching(pattern).map_err(|why| format!("{pattern}: {why}"))? {
        check_program(&path).map_err(|why| format!("{}: {why}", path.display()))?;
    }
    Ok(())
}

/// Checks a program that a shell or a job's user starts. A shell also runs a script without `#!`. A user has another `PATH`,
/// and may see files that a file server hides from root. So only what fails for everybody is an error.
///
/// Blocks: it reads the program's file.
pub(super) fn check_for_anybody(program: &Path) -> io::Result<()> {
    let about = match fs::metadata(program) {
        Err(why) if why.kind() == ErrorKind::PermissionDenied => return Ok(()),
        about => about?,
    };
    if !about.is_file() || about.permissions().mode() & ANYBODY_EXECUTES == 0 {
        return Err(io::Error::other("it is not an executable file"));
    }
    let Some(head) = read_head(program)? else { return Ok(()) };
    check_elf_header(&head)?;
    let words = interpreter_words(&head).unwrap_or_default();
    match words.first() {
        Some(interpreter) if interpreter.is_absolute() && interpreter.try_exists().is_ok_and(|exists| !exists) => {
            Err(io::Error::other(format!("its interpreter {interpreter:?} does not exist")))
        }
        _ => Ok(()),
    }
}

/// Checks that a file begins like a shared library.
///
/// Blocks: it reads the file.
pub fn check_library(path: &Path) -> io::Result<()> {
    match read_head(path)? {
        Some(head) if !head.starts_with(ELF_MAGIC) => Err(io::Error::other("it is not a shared library")),
        Some(head) => check_elf_header(&head),
        None => Ok(()),
    }
}

/// Reads what the kernel would read to start the program. Errors are left to the start, which reports the cause.
///
/// Blocks: it reads the program's file and its interpreter.
pub(super) fn read_ahead(program: &Path) {
    if !program.is_absolute() {
        return;
    }
    let Ok(Some(head)) = read_head(program) else { return };
    let words = interpreter_words(&head).unwrap_or_default();
    if let Some(interpreter) = words.first().filter(|path| path.is_absolute()) {
        let _ = read_head(interpreter);
    }
}

/// Blocks: it reads the program's file.
fn check_program(program: &Path) -> io::Result<()> {
    let Some(head) = read_head(&executable(program)?)? else { return Ok(()) };
    let Some(words) = interpreter_words(&head) else {
        let is_binary = head.contains(&0);
        return if is_binary { check_elf_header(&head) } else { Err(io::Error::other("a script must begin with #!")) };
    };
    let needed = match words[..] {
        [env, name] if env.ends_with("env") && !name.as_os_str().as_bytes().starts_with(b"-") => &words[..],
        [_, ..] => &words[..1],
        [] => return Err(io::Error::other("its first line names no interpreter")),
    };
    for interpreter in needed {
        executable(interpreter).map_err(|why| io::Error::other(format!("its interpreter {interpreter:?}: {why}")))?;
    }
    Ok(())
}

/// Returns `None` if this user may not read the file: a binary can run without being readable.
///
/// Blocks: it reads the file.
fn read_head(path: &Path) -> io::Result<Option<Vec<u8>>> {
    // A device or a pipe is never opened.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::other("it is not a file"));
    }
    let file = match File::open(path) {
        Err(why) if why.kind() == ErrorKind::PermissionDenied => return Ok(None),
        file => file?,
    };
    let mut head = Vec::new();
    file.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(Some(head))
}

/// The words after the `#!` of a script. Returns `None` for any other file.
fn interpreter_words(head: &[u8]) -> Option<Vec<&Path>> {
    let line = head.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?;
    let words = line.split(|byte| b" \t".contains(byte)).filter(|word| !word.is_empty());
    Some(words.map(|word| Path::new(OsStr::from_bytes(word))).collect())
}

/// Files of other formats pass, because the kernel may know them through binfmt_misc.
fn check_elf_header(head: &[u8]) -> io::Result<()> {
    match head.strip_prefix(ELF_MAGIC) {
        None => Ok(()),
        // These are the class, the byte order and the version.
        Some([1 | 2, 1 | 2, 1, ..]) if head.len() >= ELF_HEADER_BYTES => Ok(()),
        Some(_) => Err(io::Error::other("its ELF header is damaged")),
    }
}

/// The file that would be run. Programs start in `/`, and a name without a slash is searched in their `PATH`.
///
/// Blocks: it looks at the file.
fn executable(program: &Path) -> io::Result<PathBuf> {
    let path = if program.as_os_str().as_bytes().contains(&b'/') {
        Path::new("/").join(program)
    } else {
        let mut candidates = PATH.split(':').map(|directory| Path::new(directory).join(program));
        candidates.find(|path| path.is_file()).ok_or_else(|| io::Error::other(format!("not found in {PATH}")))?
    };
    if !fs::metadata(&path)?.is_file() {
        return Err(io::Error::other("it is not a file"));
    }
    accessat(CWD, &path, Access::EXEC_OK, AtFlags::empty())?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reason_why_a_program_cannot_start_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("prolog");
        let pattern = format!("{}/*", folder.path().display());
        // Each row ends with two expected errors: if the daemon starts the program, and if a job's user does.
        for (text, mode, for_daemon, for_anybody) in [
            ("#!/bin/sh -e\n", 0o755, None, None),
            ("#! /usr/bin/env sh\n", 0o755, None, None),
            ("#!/bin/sh\n", 0o644, Some("Permission denied"), Some("not an executable file")),
            ("#!/nonexistent/python\n", 0o755, Some("/nonexistent/python"), Some("/nonexistent/python")),
            ("#!/usr/bin/env nonexistent\n", 0o755, Some("not found in"), None),
            ("#!/bin/sh\r\n", 0o755, Some("its interpreter"), Some("its interpreter")),
            ("", 0o755, Some("must begin with #!"), None),
            ("\x7fELF\x02\x01\x01\0cut off", 0o755, Some("ELF header"), Some("ELF header")),
        ] {
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            let of_anybody = check_for_anybody(&path).map_err(|why| why.to_string());
            for (result, reason) in [(check_pattern(&pattern), for_daemon), (of_anybody, for_anybody)] {
                match reason {
                    None => assert_eq!(result, Ok(()), "{text:?}"),
                    Some(reason) => assert!(result.unwrap_err().contains(reason), "{text:?}"),
                }
            }
        }
        assert_eq!(check_pattern("/bin/true"), Ok(()));
        assert!(check_pattern("/nonexistent/*").is_err());
    }
}
