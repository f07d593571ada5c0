//! The command line of `muster dev`.

use std::path::PathBuf;

pub(in super::super) const USAGE: &str = "\
Usage: muster dev [--dir DIR] [--controllers N] [--nodes N]

Runs a private cluster on this machine, and prints the line with which another shell uses it. You are in the account
\"dev\". Ctrl-C, SIGTERM or SIGHUP ends the cluster and all its jobs. Needs munged, muster-controller and muster-noded.

  --dir DIR         a new or empty folder for configuration, state and logs, which is kept. Default: a temporary
                    folder, which is removed at the end
  --controllers N   1, 3 or 5 (1)
  --nodes N         1 to 64 (2). Each offers 8 CPUs and 16000 MB, whatever this machine has
";

/// Each node is a process with a port of its own.
const NODES_MAX: u16 = 64;

/// The size and place of the cluster.
pub(super) struct Options {
    pub(super) folder: Option<PathBuf>,
    pub(super) controllers: u8,
    pub(super) nodes: u16,
}

impl Options {
    pub(super) fn parse(words: &[&str]) -> Result<Self, String> {
        let mut options = Self { folder: None, controllers: 1, nodes: 2 };
        let mut words = words.iter().copied();
        while let Some(word) = words.next() {
            let (name, joined) = word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value)));
            let mut value = || {
                joined.or_else(|| words.next()).filter(|text| !text.is_empty()).ok_or(format!("{name} needs a value"))
            };
            match name {
                "--dir" => options.folder = Some(value()?.into()),
                "--controllers" => {
                    let count = value()?.parse().ok().filter(|count| matches!(count, 1 | 3 | 5));
                    options.controllers = count.ok_or("--controllers is 1, 3 or 5")?;
                }
                "--nodes" => {
                    let count = value()?.parse().ok().filter(|count| (1..=NODES_MAX).contains(count));
                    options.nodes = count.ok_or(format!("--nodes is a number from 1 to {NODES_MAX}"))?;
                }
                _ => return Err(format!("no such option: {word}")),
            }
        }
        Ok(options)
    }
}
