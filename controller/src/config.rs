//! Reads and parses configuration files.
//!
//! A running controller follows only the replicated version, whatever its host's files say.

use std::fs::OpenOptions;
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use muster_dialect::conf::{self, Diagnostic, Parsed, Severity, Source, Stored};
use muster_fields::own::HostFiles;
use muster_proto::durable::{ConfigFiles, ConfigRow};
use nix::fcntl::OFlag;
use prost::Message;

/// The newest feature level of 0.6.0, whose programs expect the parameters of fence agents in the configuration.
pub(crate) const LEVEL_OF_0_6: u32 = 14;

/// Parses the files of a version. The first one is slurm.conf.
pub fn parse(files: &ConfigFiles) -> Parsed {
    conf::parse(&Stored(&files.texts()), files.root())
}

/// Errors, and warnings and notes, one on each line.
pub(crate) fn diagnostics(diagnostics: &[Diagnostic]) -> (String, String) {
    let lines = |wanted: fn(Severity) -> bool| {
        let lines = diagnostics.iter().filter(|it| wanted(it.severity)).map(ToString::to_string);
        lines.collect::<Vec<_>>().join("\n")
    };
    (lines(|severity| severity == Severity::Error), lines(|severity| severity != Severity::Error))
}

/// The files of this host. A file that exists and cannot be read is an error: without its fence.conf, for example, a cluster would
/// silently have no fencing.
struct Disk;

impl Source for Disk {
    fn read(&self, path: &str) -> Result<String, String> {
        // May wait: only `read` uses this source.
        muster_channel::read_configuration(path).map_err(|why| why.to_string())
    }

    fn read_if_present(&self, path: &str) -> Result<Option<String>, String> {
        // May wait: only `read` uses this source.
        muster_channel::read_optional_configuration(path).map_err(|why| why.to_string())
    }

    fn is_on_disk(&self) -> bool {
        true
    }
}

/// Reads slurm.conf at `path`, its includes, and the other configuration files beside it.
///
/// Blocks: it reads the files.
pub fn read(path: &Path) -> Parsed {
    conf::parse(&Disk, &path.to_string_lossy())
}

/// This host's `own` files, with the sister files of the version in force that it lacks. The error has one line for each fault.
pub fn with_sisters(own: &ConfigFiles, in_force: &[(String, String)]) -> Result<ConfigFiles, String> {
    let parsed = conf::parse(&HostFiles { own: &Stored(&own.texts()), in_force }, own.root());
    if parsed.config.is_some() { Ok(parsed.files.into_iter().collect()) } else { Err(parsed.errors().join("\n")) }
}

/// The copy of the version in force, in the directory of the store. A controller needs it before it can open its store.
const COPY: &str = "config";
/// A copy is read up to this size, bytes. A version fits into one message.
const COPY_BYTES_MAX: u64 = muster_channel::MESSAGE_BYTES_MAX as u64;

/// The version that was in force when the controller with this directory ran last. An unreadable copy counts as none.
///
/// Blocks: it reads the copy.
pub fn stored(state_dir: &Path) -> Option<(u64, ConfigFiles)> {
    // root reads it, and SlurmUser has written it.
    let flags = OFlag::O_NOFOLLOW | OFlag::O_NONBLOCK;
    let file = OpenOptions::new().read(true).custom_flags(flags.bits()).open(state_dir.join(COPY)).ok()?;
    let mut bytes = Vec::new();
    file.take(COPY_BYTES_MAX).read_to_end(&mut bytes).ok()?;
    let row = ConfigRow::decode(&bytes[..]).ok()?;
    Some((row.version, row.files?))
}

/// Replaces the copy by a newer version. After a restart, the log is applied again and brings older ones.
///
/// Blocks: it writes the copy.
pub(crate) fn store(state_dir: &Path, version: u64, files: &ConfigFiles) -> std::io::Result<()> {
    if stored(state_dir).is_some_and(|(known, _)| known >= version) {
        return Ok(());
    }
    let row = ConfigRow { version, files: Some(files.clone()), ..ConfigRow::default() };
    muster_channel::replace_file(&state_dir.join(COPY), row.encode_to_vec(), 0o600, None).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_cannot_be_read_does_not_count_as_absent() {
        let directory = tempfile::tempdir().expect("a directory");
        let conf = directory.path().join("slurm.conf");
        let text = "ClusterName=c\nSlurmctldHost=a\nNodeName=n1 CPUs=1\nPartitionName=p Nodes=ALL\n";
        std::fs::write(&conf, text).expect("the directory is ours");
        assert_eq!(read(&conf).errors(), Vec::<String>::new());
        // Not even root can read a directory as a file.
        std::fs::create_dir(directory.path().join("fence.conf")).expect("the directory is ours");
        let why = read(&conf).errors().concat();
        assert!(why.contains("fence.conf"), "{why}");
    }
}
