//! How `sbcast` and `srun --bcast` send a program: compressed or not, and with which libraries. Source: sbcast(1).

use std::path::Path;
use std::process::Command;

use muster_dialect::conf::Config;
use muster_fields::request::OptionError;

use crate::connect::os_error;

/// `None`: `BcastParameters` or `BcastExclude` decides.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TransferOptions {
    compress: Option<bool>,
    send_libraries: Option<bool>,
    excluded_libraries: Option<String>,
}

impl TransferOptions {
    /// Takes the option if it is one of these. `--exclude` of sbcast is `bcast-exclude` here.
    pub(crate) fn apply(&mut self, name: &'static str, text: &str) -> Result<bool, OptionError> {
        match (name, text.to_ascii_lowercase().as_str()) {
            ("bcast-exclude", _) => self.excluded_libraries = Some(text.to_owned()),
            ("compress", "" | "lz4") => self.compress = Some(true),
            ("compress", "none") => self.compress = Some(false),
            ("send-libs", "" | "y" | "yes") => self.send_libraries = Some(true),
            ("send-libs", "n" | "no") => self.send_libraries = Some(false),
            ("compress" | "send-libs", _) => return Err(OptionError::Specification(name)),
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Whether files are sent as LZ4.
    pub(crate) fn compresses(&self, config: &Config) -> bool {
        let of_site = config.bcast_parameters.get("compression");
        self.compress.unwrap_or_else(|| of_site.is_some_and(|library| library.eq_ignore_ascii_case("lz4")))
    }

    /// The paths of the libraries to send: those that ldd(1) names outside of the excluded directories. A script has none.
    pub(crate) fn libraries(&self, program: &str, config: &Config) -> Result<Vec<String>, OptionError> {
        if !self.send_libraries.unwrap_or_else(|| config.bcast_parameters.contains_key("send_libs")) {
            return Ok(Vec::new());
        }
        let listed = Command::new("ldd").arg("--").arg(program).output();
        let listed = listed.map_err(|error| OptionError::Fatal(format!("Cannot run ldd: {}", os_error(&error))))?;
        let text = String::from_utf8_lossy(&listed.stdout);
        let paths = text.lines().filter_map(|line| Some(line.split_once(" => ")?.1.rsplit_once(" (")?.0));
        let excluded = self.excluded_libraries.as_ref().unwrap_or(&config.bcast_exclude);
        let is_excluded =
            |path: &str| excluded.split(',').any(|top| top.starts_with('/') && Path::new(path).starts_with(top));
        Ok(paths.filter(|path| !is_excluded(path)).map(str::to_owned).collect())
    }
}
