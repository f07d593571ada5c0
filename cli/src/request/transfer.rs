//! How `sbcast` and `srun --bcast` send a program: compressed or not, and with which libraries. Source: sbcast(1).

use std::path::Path;
use std::process::Command;

use muster_dialect::conf::Config;
use muster_fields::request::OptionError;

use crate::connect::{Reporter, os_error};

/// `None`: `BcastParameters` or `BcastExclude` decides.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TransferOptions {
    /// The library of `--compress`.
    compression: Option<String>,
    send_libraries: Option<bool>,
    excluded_libraries: Option<String>,
}

impl TransferOptions {
    /// Takes the option if it is one of these. `--exclude` of sbcast is `bcast-exclude` here.
    pub(crate) fn apply(&mut self, name: &'static str, text: &str) -> Result<bool, OptionError> {
        match (name, text.to_ascii_lowercase().as_str()) {
            ("bcast-exclude", _) => self.excluded_libraries = Some(text.to_owned()),
            ("compress", "") => self.compression = Some("lz4".to_owned()),
            ("compress", _) => self.compression = Some(text.to_owned()),
            ("send-libs", "" | "y" | "yes") => self.send_libraries = Some(true),
            ("send-libs", "n" | "no") => self.send_libraries = Some(false),
            ("send-libs", _) => return Err(OptionError::Specification(name)),
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Whether files are sent as LZ4. As in Slurm, an unknown library, such as the former zlib, is reported and not used.
    pub(crate) fn compresses(&self, config: &Config, reporter: Reporter) -> bool {
        let Some(library) = self.compression.as_ref().or(config.bcast_parameters.get("compression")) else {
            return false;
        };
        let is_lz4 = library.eq_ignore_ascii_case("lz4");
        if !is_lz4 && !library.eq_ignore_ascii_case("none") {
            reporter.error(&format!("Compression type '{library}' unknown, disabling compression support."));
        }
        is_lz4
    }

    /// The paths of the libraries to send: those that ldd(1) names outside of the excluded directories. A script has none.
    pub(crate) fn libraries(&self, program: &str, config: &Config) -> Result<Vec<String>, OptionError> {
        if !self.send_libraries.unwrap_or_else(|| config.bcast_parameters.contains_key("send_libs")) {
            return Ok(Vec::new());
        }
        let listed = Command::new("ldd").arg("--").arg(program).output();
        let listed = listed.map_err(|error| OptionError::Fatal(format!("Cannot run ldd: {}", os_error(&error))))?;
        let text = String::from_utf8_lossy(&listed.stdout);
        let paths = text.lines().filter_map(library_path);
        let excluded = self.excluded_libraries.as_ref().unwrap_or(&config.bcast_exclude);
        let is_excluded =
            |path: &str| excluded.split(',').any(|top| top.starts_with('/') && Path::new(path).starts_with(top));
        Ok(paths.filter(|path| !is_excluded(path)).map(str::to_owned).collect())
    }
}

/// The path in a line of ldd(1): `libc.so.6 => /lib/libc.so.6 (0x7f…)`, or `/lib64/ld-linux-x86-64.so.2 (0x7f…)` for the
/// loader. The kernel's `linux-vdso.so.1` is no file.
fn library_path(line: &str) -> Option<&str> {
    let (entry, _address) = line.trim_start().rsplit_once(" (")?;
    match entry.split_once(" => ") {
        Some((_, path)) => Some(path),
        None if entry.starts_with('/') => Some(entry),
        None => None,
    }
}
