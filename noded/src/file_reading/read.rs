//! `muster-noded read-as-user`: takes a `ReadFilePart` on standard input, and answers with a `FilePart`.
//!
//! May wait: it is a process of its own.

use std::fs::{self, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::process::ExitCode;
use std::time::UNIX_EPOCH;

use muster_proto::wire::{FilePart, ReadFilePart};
use nix::errno::Errno;
use nix::libc;
use prost::Message;

use super::not_read;
use super::search::search;
use crate::job_user::JobUser;

/// One part of a job's output that a node sends. It bounds the memory of a reader, and of the controller that waits for it.
const PART_BYTES_MAX: u32 = 256 * 1_024;

/// Runs the process.
pub fn read_as_user() -> ExitCode {
    let part = read().unwrap_or_else(|error| match error.raw_os_error() {
        Some(number) => not_read(Errno::from_raw(number).desc()),
        None => not_read(error),
    });
    let mut output = io::stdout();
    match output.write_all(&part.encode_to_vec()).and_then(|()| output.flush()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

fn read() -> io::Result<FilePart> {
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes)?;
    let request = ReadFilePart::decode(&bytes[..])?;
    JobUser { uid: request.uid, gid: request.gid, groups: request.groups }.take_identity()?;
    // To open a device or a pipe has effects. The second check is for a file that was replaced meanwhile.
    require_regular(&fs::metadata(&request.path)?)?;
    let mut file = OpenOptions::new().read(true).custom_flags(libc::O_NONBLOCK | libc::O_NOCTTY).open(&request.path)?;
    let metadata = file.metadata()?;
    require_regular(&metadata)?;
    let size = metadata.len();
    if !request.search.is_empty() {
        return search(&mut file, size, request.offset.unwrap_or(0), &request.search);
    }
    let modified_ms = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
    let length = u64::from(request.length.min(PART_BYTES_MAX));
    let offset = request.offset.unwrap_or(size.saturating_sub(length)).min(size);
    file.seek(SeekFrom::Start(offset))?;
    let mut data = Vec::new();
    file.take(length.min(size - offset)).read_to_end(&mut data)?;
    Ok(FilePart { data: data.into(), offset, size, modified_ms, ..FilePart::default() })
}

fn require_regular(metadata: &fs::Metadata) -> io::Result<()> {
    if metadata.is_file() { Ok(()) } else { Err(io::Error::other("it is not a regular file")) }
}
