//! What is left of Muster's jobs on this host. `muster-noded remains` reads that from the spool.

use muster_channel::Home;
use tokio::process::Command;

use super::super::dev::processes::find;
use super::system::{ANSWER_WITHIN, output_of};

/// The unit of the daemon takes its `OPTIONS` from here. They may name another spool.
const DEFAULTS: &str = "/etc/default/muster-noded";

/// See the module.
#[derive(Default)]
pub(super) struct Remains {
    /// The ids of the jobs that have a step here, or that the node has not released.
    pub(super) open: Vec<String>,
    /// The ids of the jobs that have ended here. The node has not heard yet that the cluster knows it.
    pub(super) ended: Vec<String>,
    pub(super) has_daemon: bool,
}

impl Remains {
    pub(super) fn read(node: &str) -> Result<Self, String> {
        let defaults = std::fs::read_to_string(DEFAULTS).unwrap_or_default();
        let mut command = Command::new(find("muster-noded", "muster-node")?);
        command.args(["remains", "-N", node]).args(options_in(&defaults));
        command.env("SLURM_CONF", Home::of_host().conf_copy());
        let mut remains = Self::default();
        for line in output_of(command, "muster-noded remains".to_owned(), ANSWER_WITHIN)?.lines() {
            match line.split_once(' ') {
                Some(("open", job_id)) => remains.open.push(job_id.to_owned()),
                Some(("ended", job_id)) => remains.ended.push(job_id.to_owned()),
                None if line == "daemon" => remains.has_daemon = true,
                _ => return Err(format!("muster-noded remains has printed an unknown line: {line}")),
            }
        }
        Ok(remains)
    }
}

/// The options that decide where the spool is. systemd's quotes matter only to the values of other options.
fn options_in(defaults: &str) -> Vec<&str> {
    let value = defaults.lines().rev().find_map(|line| line.trim().strip_prefix("OPTIONS="));
    let mut words = value.unwrap_or_default().split([' ', '\t', '=', '"', '\'']).filter(|word| !word.is_empty());
    let mut options = Vec::new();
    while let Some(word) = words.next() {
        if ["-f", "-N", "--spool"].contains(&word) {
            options.push(word);
            options.extend(words.next());
        }
    }
    options
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_options_that_lead_to_the_spool_are_passed_on() {
        assert_eq!(options_in("#OPTIONS=-f old\nOPTIONS=--spool /s -v\n"), ["--spool", "/s"]);
        assert_eq!(options_in("OPTIONS=\"--extra 'a b' --spool=/s -N n1\""), ["--spool", "/s", "-N", "n1"]);
        assert_eq!(options_in(""), [""; 0]);
    }
}
