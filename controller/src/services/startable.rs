//! Finds out whether a program could be started, without starting it.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, AtFlags, CWD, accessat};

use super::program::PATH;

/// The kernel reads so many bytes of a script's first line (execve(2)).
const FIRST_LINE_BYTES: u64 = 256;

/// Only a `*` in the last part of a path stands for other names.
pub(super) fn is_pattern(path: &str) -> bool {
    Path::new(path).file_name().is_some_and(|name| name.as_bytes().contains(&b'*'))
}

/// The programs that a pattern matches. A directory that cannot be read is an error.
///
/// Blocks: it reads the directory of a pattern with a `*`.
pub(super) fn matching(pattern: &str) -> io::Result<Vec<PathBuf>> {
    if let Some(directory) = Path::new(pattern).parent().filter(|_| is_pattern(pattern)) {
        fs::read_dir(directory)?;
    }
    Ok(muster_channel::programs(pattern))
}

/// Checks each program that the pattern matches. The error names the path.
///
/// Blocks: it reads the programs' files.
pub(super) fn check(pattern: &str) -> Result<(), String> {
    for path in matching(pattern).map_err(|why| format!("{pattern}: {why}"))? {
        check_program(&path).map_err(|why| format!("{}: {why}", path.display()))?;
    }
    Ok(())
}

/// Blocks: it reads the program's file.
fn check_program(program: &Path) -> io::Result<()> {
    let mut head = Vec::new();
    match File::open(executable(program)?) {
        Ok(file) => file.take(FIRST_LINE_BYTES).read_to_end(&mut head)?,
        // A binary may run without being readable.
        Err(why) if why.kind() == io::ErrorKind::PermissionDenied => return Ok(()),
        Err(why) => return Err(why),
    };
    let Some(rest) = head.strip_prefix(b"#!") else {
        let is_binary = head.contains(&0);
        return if is_binary { Ok(()) } else { Err(io::Error::other("a script must begin with #!")) };
    };
    let line = rest.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let words = line.split(|byte| b" \t".contains(byte)).filter(|word| !word.is_empty());
    let words: Vec<&Path> = words.map(|word| Path::new(OsStr::from_bytes(word))).collect();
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
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn each_reason_why_a_program_cannot_start_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("prolog");
        let pattern = format!("{}/*", folder.path().display());
        for (text, mode, reason) in [
            ("#!/bin/sh -e\n", 0o755, None),
            ("#!/usr/bin/env sh\n", 0o755, None),
            ("#!/bin/sh\n", 0o644, Some("Permission denied")),
            ("#!/nonexistent/python\n", 0o755, Some("/nonexistent/python")),
            ("#!/usr/bin/env nonexistent\n", 0o755, Some("not found in")),
            ("#!/bin/sh\r\n", 0o755, Some("its interpreter")),
            ("", 0o755, Some("must begin with #!")),
        ] {
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            match reason {
                None => assert_eq!(check(&pattern), Ok(())),
                Some(reason) => assert!(check(&pattern).unwrap_err().contains(reason), "{text:?}"),
            }
        }
        assert_eq!(check("/bin/true"), Ok(()));
        assert!(check("/nonexistent/*").is_err());
    }
}
