//! `SetLogging`: `scontrol setdebug` and `setdebugflags`.

use muster_dialect::conf::logging::{LEVELS, check_flag};
use muster_dialect::{errno, hostlist};
use muster_proto::durable::{Logging, Origin, SetLogging};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn set_logging(&mut self, origin: &Origin, command: &SetLogging) -> CommandResult {
        require_admin(origin)?;
        let change = checked(&command.change.clone().unwrap_or_default(), !command.nodes.is_empty())?;
        if command.nodes.is_empty() {
            merge(&mut self.meta.logging, &change);
            return Ok(done());
        }
        for index in self.nodes_to_log(&command.nodes)? {
            self.edit_node(index, |row| merge(&mut row.logging, &change));
        }
        Ok(done())
    }

    fn nodes_to_log(&self, names: &str) -> Result<Vec<u32>, Refusal> {
        let unknown = |name: &str| Refusal::new(errno::ESLURM_INVALID_NODE_NAME, format!("no node is named {name}"));
        if names.eq_ignore_ascii_case("ALL") {
            return Ok(self.nodes.iter().filter(|node| !node.is_deleted()).map(|node| node.index()).collect());
        }
        let names = hostlist::parse(names).map_err(|_| errno::ESLURM_INVALID_NODE_NAME)?;
        names.iter().map(|name| Ok(self.nodes.by_name(name).ok_or_else(|| unknown(name))?.index())).collect()
    }

    /// The configuration counts again.
    pub(super) fn reset_logging(&mut self) {
        self.meta.logging = None;
        let changed = self.nodes.iter().filter(|node| node.row.logging.is_some());
        for index in changed.map(|node| node.index()).collect::<Vec<_>>() {
            self.edit_node(index, |row| row.logging = None);
        }
    }
}

/// With flags in the spelling of slurm.conf(5).
fn checked(change: &Logging, on_nodes: bool) -> Result<Logging, Refusal> {
    let refused = |why: String| Refusal::new(errno::ESLURM_NOT_SUPPORTED, why);
    if !change.level.is_empty() && !LEVELS.contains(&change.level.as_str()) {
        return Err(refused("invalid debug level".to_owned()));
    }
    let flags = change.flags.iter().map(|(flag, on)| Ok((check_flag(flag, on_nodes)?.to_owned(), *on)));
    Ok(Logging { level: change.level.clone(), flags: flags.collect::<Result<_, String>>().map_err(refused)? })
}

fn merge(logging: &mut Option<Logging>, change: &Logging) {
    let logging = logging.get_or_insert_default();
    if !change.level.is_empty() {
        logging.level.clone_from(&change.level);
    }
    logging.flags.extend(change.flags.clone());
}
