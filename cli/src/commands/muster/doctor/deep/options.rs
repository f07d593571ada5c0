//! What the command line says about `--deep`.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use nix::unistd::{Gid, Uid, User};

use super::super::super::command_line::Arguments;
use crate::connect::user_id;

pub(in super::super) struct Options {
    /// `None`: all nodes.
    pub(super) nodes: Option<BTreeSet<String>>,
    /// The owner of the test jobs.
    pub(super) uid: Uid,
    pub(super) gid: Gid,
    /// The home folder of the user whom `--user` names.
    pub(super) home: Option<String>,
    pub(super) tries_failover: bool,
}

impl Options {
    /// `None`: there is no `--deep`.
    pub(in super::super) fn read(arguments: &Arguments<'_>) -> Result<Option<Self>, String> {
        let tries_failover = arguments.has("failover");
        if !arguments.has("deep") {
            let needs_deep = tries_failover || arguments.has("user") || !arguments.operands.is_empty();
            return if needs_deep { Err("NODES, --user and --failover need --deep".into()) } else { Ok(None) };
        }
        if arguments.has("no-jobs") {
            return Err("--no-jobs excludes --deep".into());
        }
        let nodes = arguments.operands.first().copied().map(hostlist::parse).transpose();
        let nodes = nodes.map_err(|why| format!("NODES: {why}"))?.map(BTreeSet::from_iter);
        let (uid, gid) = owner(arguments.value("user"))?;
        let user = User::from_uid(uid).ok().flatten().filter(|_| arguments.has("user"));
        let home = user.map(|user| user.dir.to_string_lossy().into_owned());
        Ok(Some(Self { nodes, uid, gid, home, tries_failover }))
    }
}

fn owner(name: Option<&str>) -> Result<(Uid, Gid), String> {
    let caller = Uid::effective();
    let Some(name) = name else { return Ok((caller, Gid::effective())) };
    match user_id(name).ok().and_then(|uid| User::from_uid(uid.into()).ok().flatten()) {
        None => Err(format!("--user: this host does not know {name}")),
        Some(user) if user.uid == caller => Ok((caller, Gid::effective())),
        Some(user) if caller.is_root() => Ok((user.uid, user.gid)),
        Some(_) => Err("--user: only root can name another user".into()),
    }
}
