//! Options of srun for the start of a step.

use muster_fields::request::{OptionError, number};

use super::transfer::TransferOptions;

/// `None`: the configuration decides.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LaunchOptions {
    pub prolog: Option<String>,
    pub epilog: Option<String>,
    /// `--bcast`; empty without a destination.
    pub broadcast: Option<String>,
    pub transfer: TransferOptions,
    pub tree_width: Option<u32>,
    pub preserve_env: bool,
    /// `--slurmd-debug` asks for more than errors.
    pub narrated: bool,
    pub whole: bool,
    pub external_launcher: bool,
}

impl LaunchOptions {
    /// Takes the option if it is one of these.
    pub(super) fn apply(&mut self, name: &'static str, text: &str) -> Result<bool, OptionError> {
        match name {
            "prolog" => self.prolog = Some(text.to_owned()),
            "epilog" => self.epilog = Some(text.to_owned()),
            "bcast" => self.broadcast = Some(text.to_owned()),
            "treewidth" => self.tree_width = Some(tree_width(text)?),
            "preserve-env" => self.preserve_env = true,
            "slurmd-debug" => self.narrated = !["0", "quiet", "fatal", "error"].contains(&text),
            "whole" => self.whole = true,
            "external-launcher" => self.external_launcher = true,
            _ => return self.transfer.apply(name, text),
        }
        Ok(true)
    }
}

fn tree_width(text: &str) -> Result<u32, OptionError> {
    if text == "off" {
        return Ok(u32::MAX);
    }
    number("treewidth", text).map_err(|_| OptionError::Usage(format!("Invalid --treewidth value: {text}")))
}
