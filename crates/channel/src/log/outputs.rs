//! Where the lines go.
//!
//! May wait: the file and standard error are written by threads of their own, and the file is first opened at the start.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tracing::{Level, Metadata, info, warn};
use tracing_subscriber::fmt::MakeWriter;

use super::queue::{Entry, Queue};
use crate::outside::{Thing, check_folder, check_room};
use crate::symlinks::link_flags;

/// The facility `daemon` of syslog(3).
const FACILITY: u8 = 3 << 3;

pub(super) struct Outputs {
    pub(super) file: Option<(Arc<LogFile>, Arc<Queue>)>,
    pub(super) stderr: Option<(Stderr, Arc<Queue>)>,
    /// The name of the program, and a socket.
    pub(super) syslog: Option<(&'static str, UnixDatagram)>,
}

/// A line, with its level.
pub(super) struct Line(&'static Outputs, Level);

/// For the subscriber, which writes each line in one call.
pub(super) struct Lines(pub(super) &'static Outputs);

impl MakeWriter<'_> for Lines {
    type Writer = Line;

    fn make_writer(&self) -> Line {
        Line(self.0, Level::INFO)
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Line {
        Line(self.0, *event.level())
    }
}

impl Write for Line {
    /// An output that fails does not keep the line from the others, and there is no place to report it.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let Self(outputs, level) = *self;
        if let Some((_, queue)) = &outputs.file {
            queue.push(Entry::Line(line.to_vec()));
        }
        if let Some((stderr, queue)) = &outputs.stderr {
            queue.push(Entry::Line(stderr.format(level, line)));
        }
        if let Some((program, socket)) = &outputs.syslog {
            let head = format!("<{}>{program}[{}]: ", FACILITY + priority(level), std::process::id());
            let _ = socket.send_to(&[head.as_bytes(), without_time(line)].concat(), "/dev/log");
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// What standard error leads to.
#[derive(Clone, Copy)]
pub(super) enum Stderr {
    Plain,
    /// journald takes the priority from the beginning of a line: see sd-daemon(3).
    Journal,
}

impl Stderr {
    /// Children inherit `JOURNAL_STREAM`, so it counts only if it names this stream: see systemd.exec(5).
    pub(super) fn find() -> Self {
        let own = rustix::fs::fstat(io::stderr()).map(|stream| format!("{}:{}", stream.st_dev, stream.st_ino));
        let is_journal = own.is_ok_and(|own| std::env::var("JOURNAL_STREAM") == Ok(own));
        if is_journal { Self::Journal } else { Self::Plain }
    }

    pub(super) fn start_thread(self) -> io::Result<(Self, Arc<Queue>)> {
        let write = |entry| {
            if let Entry::Line(line) = entry {
                let _ = io::stderr().write_all(&line);
            }
        };
        Ok((self, Queue::start("standard error".to_owned(), write)?))
    }

    pub(super) fn format(self, level: Level, line: &[u8]) -> Vec<u8> {
        match self {
            Self::Plain => line.to_vec(),
            Self::Journal => [format!("<{}>", priority(level)).as_bytes(), without_time(line)].concat(),
        }
    }
}

fn priority(level: Level) -> u8 {
    match level {
        Level::ERROR => 3,
        Level::WARN => 4,
        Level::INFO => 6,
        _ => 7,
    }
}

/// journald and syslog add the time themselves.
fn without_time(line: &[u8]) -> &[u8] {
    let first = line.split(|byte| *byte == b' ').next().unwrap_or_default();
    let is_time = first.first().is_some_and(u8::is_ascii_digit) && first.ends_with(b"Z");
    if is_time { line[first.len()..].trim_ascii_start() } else { line }
}

pub(super) struct LogFile {
    path: PathBuf,
    file: Mutex<File>,
    /// The rest of the first line that could not be written. Later lines are dropped until it is.
    unwritten: Mutex<Vec<u8>>,
}

impl LogFile {
    /// Creates a missing directory, because Slurm's package would have made it.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        // If this fails, the error of the file says why.
        let _ = path.parent().map(std::fs::create_dir_all);
        Ok(Self { path: std::path::absolute(path)?, file: Mutex::new(append_to(path)?), unwritten: Mutex::default() })
    }

    pub(super) fn start_thread(self) -> io::Result<(Arc<Self>, Arc<Queue>)> {
        let file = Arc::new(self);
        let of_thread = file.clone();
        let queue = Queue::start(file.path.display().to_string(), move |entry| of_thread.write(entry))?;
        Ok((file, queue))
    }

    fn write(&self, entry: Entry) {
        match entry {
            Entry::Line(line) => _ = self.append(&line),
            Entry::Reopen => match self.reopen() {
                Ok(()) => info!("the log was reopened"),
                Err(why) => warn!("cannot reopen the log: {why}"),
            },
        }
    }

    /// The trial writes only what a failed write has left over. So it sees the end of a failure also if nothing is logged.
    pub(super) fn thing(&'static self, key: &'static str) -> Thing {
        Thing::at(key, &self.path, move |path| {
            self.append(&[])?;
            // Neither check enters the folder: root may have opened the file, in a folder that SlurmUser cannot enter.
            let folder = self.directory().unwrap_or(path);
            check_folder(folder)?;
            check_room(folder)
        })
    }

    fn append(&self, line: &[u8]) -> io::Result<()> {
        let mut unwritten = self.unwritten.lock().unwrap_or_else(PoisonError::into_inner);
        let mut file = self.lock();
        write_out(&mut file, &mut unwritten)?;
        unwritten.extend_from_slice(line);
        write_out(&mut file, &mut unwritten)
    }

    /// If the new file cannot be created, the log continues in the old one.
    fn reopen(&self) -> io::Result<()> {
        *self.lock() = append_to(&self.path)?;
        Ok(())
    }

    pub(super) fn directory(&self) -> Option<&Path> {
        self.path.parent()
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, File> {
        self.file.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Removes from `bytes` what it has written.
fn write_out(file: &mut File, bytes: &mut Vec<u8>) -> io::Result<()> {
    while !bytes.is_empty() {
        match file.write(bytes) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(count) => drop(bytes.drain(..count)),
            Err(why) if why.kind() == io::ErrorKind::Interrupted => {}
            Err(why) => return Err(why),
        }
    }
    Ok(())
}

/// Does not follow links of other users, because the log directory may belong to SlurmUser.
fn append_to(path: &Path) -> io::Result<File> {
    let opened = OpenOptions::new().append(true).create(true).mode(0o640).custom_flags(link_flags(path)).open(path);
    opened.map_err(|why| io::Error::new(why.kind(), format!("{}: {why}", path.display())))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_renamed_log_continues_in_a_new_file() {
        let dir = tempfile::tempdir().unwrap();
        let (path, old) = (dir.path().join("new/log"), dir.path().join("log.1"));
        let log = LogFile::open(&path).unwrap();
        log.lock().write_all(b"one\n").unwrap();
        fs::rename(&path, &old).unwrap();
        log.reopen().unwrap();
        log.lock().write_all(b"two\n").unwrap();
        assert_eq!([old, path].map(|file| fs::read_to_string(file).unwrap()), ["one\n", "two\n"]);
    }

    #[test]
    fn a_failed_write_is_an_error_until_its_line_is_written() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("log");
        let log = LogFile::open(&path).unwrap();
        *log.lock() = File::open(&path).unwrap();
        for line in ["first\n", "dropped\n", ""] {
            assert!(log.append(line.as_bytes()).is_err(), "{line:?}");
        }
        log.reopen().unwrap();
        log.append(&[]).unwrap();
        assert_eq!(fs::read_to_string(path).unwrap(), "first\n");
    }

    #[test]
    fn only_a_time_is_taken_from_the_beginning_of_a_line() {
        assert_eq!(without_time(b"2026-12-25T18:21:47.5Z  WARN late\n"), b"WARN late\n");
        assert_eq!(without_time(b"{\"message\":\"a b\"}\n"), b"{\"message\":\"a b\"}\n");
    }
}
