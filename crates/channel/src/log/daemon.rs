//! What a daemon does with its log. Before [`open`], as in tests with a daemon in their process, nothing happens.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use tracing::{Level, info, warn};
use tracing_subscriber::field::MakeExt;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::format::{FormatFields, debug_fn};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::{Layer, Registry, fmt, reload};

use super::outputs::{Lines, LogFile, Outputs, Stderr};
use super::queue::Entry;
use super::verbosity::Verbosity;
use crate::outside::Thing;

/// Longest wait for each output when the process ends.
const FLUSH_MAX: Duration = Duration::from_secs(2);

static OUTPUTS: OnceLock<Outputs> = OnceLock::new();
static FILTER: OnceLock<(Mutex<Verbosity>, reload::Handle<Targets, Registry>)> = OnceLock::new();

/// The command line and the configuration of a daemon.
#[derive(Clone, Copy, Debug)]
pub struct Options<'a> {
    /// Its name in syslog.
    pub program: &'static str,
    /// `-L`, `SlurmctldLogFile` or `SlurmdLogFile`.
    pub file: Option<&'a Path>,
    /// `-D`.
    pub foreground: bool,
    /// `--log-format json`.
    pub json: bool,
    /// How often `-v` was given.
    pub verbose: u8,
    /// Slurm's number of the configured level.
    pub level: usize,
    /// The words of `DebugFlags`.
    pub flags: &'a [&'a str],
}

/// Makes the log the target of all messages of this process.
///
/// # Errors
/// The file cannot be opened.
pub fn open(options: Options<'_>) -> io::Result<()> {
    let Options { program, file, foreground, json, verbose, level, flags } = options;
    // A syslog that hangs must not stop the daemon.
    let socket = || UnixDatagram::unbound().ok().filter(|socket| socket.set_nonblocking(true).is_ok());
    let outputs = Outputs {
        file: file.map(|path| LogFile::open(path)?.start_thread()).transpose()?,
        stderr: (foreground || file.is_none()).then(|| Stderr::find().start_thread()).transpose()?,
        syslog: (!foreground && file.is_none()).then(socket).flatten().map(|socket| (program, socket)),
    };
    let lines = fmt::layer().with_target(false).with_ansi(false).with_writer(Lines(OUTPUTS.get_or_init(|| outputs)));
    let lines = if json { lines.json().boxed() } else { lines.fmt_fields(one_line()).boxed() };
    let configured_flags = flags.iter().map(|flag| (*flag).to_owned()).collect();
    let verbosity = Verbosity { configured_level: level, configured_flags, verbose, ..Verbosity::default() };
    let (filter, handle) = reload::Layer::new(verbosity.filter());
    FILTER.get_or_init(|| (Mutex::new(verbosity), handle));
    tracing::subscriber::set_global_default(Registry::default().with(filter).with(lines)).map_err(io::Error::other)
}

/// Escapes control characters. Otherwise users could forge lines, for example with the name of a process.
fn one_line() -> impl for<'w> FormatFields<'w> + Send + Sync + 'static {
    debug_fn(|writer, field, value| {
        if field.name() != "message" {
            write!(writer, "{field}=")?;
        }
        let text = format!("{value:?}");
        if !text.contains(char::is_control) {
            return writer.write_str(&text);
        }
        text.chars().try_for_each(|letter| match letter.is_control() {
            true => write!(writer, "{}", letter.escape_default()),
            false => writer.write_char(letter),
        })
    })
    .delimited(" ")
}

/// Takes over the level and the flags of a new configuration.
pub fn configure(level: usize, flags: &[&str]) {
    edit(|it| (it.configured_level, it.configured_flags) = (level, flags.iter().map(|flag| (*flag).into()).collect()));
}

/// Takes over all that `scontrol setdebug` and `setdebugflags` have changed.
pub fn change(level: Option<usize>, flags: &BTreeMap<String, bool>) {
    edit(|it| (it.changed_level, it.changed_flags) = (level, flags.clone()));
}

fn edit(change: impl FnOnce(&mut Verbosity)) {
    let Some((verbosity, handle)) = FILTER.get() else { return };
    let mut verbosity = verbosity.lock().unwrap_or_else(PoisonError::into_inner);
    let before = verbosity.clone();
    change(&mut verbosity);
    if (before.level(), before.flags()) != (verbosity.level(), verbosity.flags()) {
        let _ = handle.reload(verbosity.filter());
        let flags = Vec::from_iter(verbosity.flags()).join(",");
        info!(level = verbosity.level(), flags, "the log has a new level or new flags");
    }
}

fn file() -> Option<&'static LogFile> {
    let (file, _) = OUTPUTS.get()?.file.as_ref()?;
    Some(file)
}

/// The log file for the daemon's trials, if there is one. `key` is its key in slurm.conf.
pub fn thing(key: &'static str) -> Option<Thing> {
    Some(file()?.thing(key))
}

/// SIGUSR2: continues in a new file, after the old one was renamed.
pub fn reopen() {
    match OUTPUTS.get().and_then(|outputs| outputs.file.as_ref()) {
        None => info!("there is no log file to reopen"),
        Some((_, queue)) => queue.push(Entry::Reopen),
    }
}

/// Waits for a moment until all lines are written. To be called before the process ends.
pub fn flush() {
    let Some(outputs) = OUTPUTS.get() else { return };
    if let Some((_, queue)) = &outputs.file {
        queue.flush(FLUSH_MAX);
    }
    if let Some((_, queue)) = &outputs.stderr {
        queue.flush(FLUSH_MAX);
    }
}

/// Gives the file to the user that the daemon becomes, who has to reopen it.
///
/// Blocks: it uses the file system of the log.
pub fn give_to(uid: u32, gid: u32) {
    if let Some(file) = file().map(LogFile::lock).filter(|file| file.metadata().is_ok_and(|of| of.is_file())) {
        // Without root the file belongs to this user already, or cannot be given away.
        let _ = std::os::unix::fs::fchown(&*file, Some(uid), Some(gid));
    }
}

/// `-s`: works in the directory of the log file, else in `otherwise`, else in /var/tmp. Core files are written there.
///
/// Blocks: it uses these file systems.
pub fn enter_directory(otherwise: &Path) {
    let mut choices = file().and_then(LogFile::directory).into_iter().chain([otherwise, Path::new("/var/tmp")]);
    let is_writable = |directory: &Path| rustix::fs::access(directory, rustix::fs::Access::WRITE_OK).is_ok();
    if !choices.any(|directory| is_writable(directory) && std::env::set_current_dir(directory).is_ok()) {
        warn!("-s: there is no writable directory to work in");
    }
}

/// Says on standard error why the process ends. journald gets each line as an error.
pub fn fatal(text: &str) {
    let stderr = Stderr::find();
    let lines = text.lines().flat_map(|line| stderr.format(Level::ERROR, format!("{line}\n").as_bytes())).collect();
    match OUTPUTS.get().and_then(|outputs| outputs.stderr.as_ref()) {
        Some((_, queue)) => queue.push(Entry::Line(lines)),
        None => _ = io::stderr().write_all(&lines),
    }
    flush();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_of_users_are_escaped() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let subscriber = fmt().with_ansi(false).fmt_fields(one_line()).with_writer(file.reopen().unwrap()).finish();
        tracing::subscriber::with_default(subscriber, || warn!(name = %"\r", "process 7 (a\nERROR b\u{1b}[2J)"));
        let text = std::fs::read_to_string(file.path()).unwrap();
        assert!(text.ends_with("process 7 (a\\nERROR b\\u{1b}[2J) name=\\r\n") && text.lines().count() == 1, "{text}");
    }
}
