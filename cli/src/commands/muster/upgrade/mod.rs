//! `muster upgrade`: a rolling upgrade, first of the controllers and then of the nodes.
//!
//! A package only installs a program. These commands say when a restart is safe, restart the nodes, and put the new
//! feature level in force.

mod check;
mod defaults;
mod nodes;
mod same_defaults;
mod status;
mod survey;

use muster_proto::wire::{FinishUpgrade, ListReplicas, request};

use super::command_line::{JSON, Subcommand, flag, valued};
use super::{told, with_site};
use crate::connect::block_on;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("upgrade check", |it| with_site(|site, reach| block_on(check::run(site, reach, it.json()))))
        .about("", "show whether it is safe to upgrade now, which versions run, and the next step")
        .exit_codes("1 if it is not safe")
        .options(&[JSON]),
    Subcommand::new("upgrade nodes", |it| match nodes::Rollout::read(it) {
        Ok(rollout) => with_site(|_, reach| block_on(rollout.run(reach))),
        Err(why) => told(&why),
    })
    .about("[NODES]", "restart node daemons with the newly installed program. Their jobs continue")
    .options(&[
        valued("batch", "N", "how many nodes restart at a time (default: 1)"),
        valued("timeout", "SECONDS", "how long a node may take to come back (default: 60)"),
        flag("force", "also restart nodes that already run the installed program"),
    ]),
    Subcommand::new("upgrade status", |it| {
        with_site(|_, reach| status::ask(reach, request::Body::ListReplicas(ListReplicas {}), it.json()))
    })
    .about("", "show the versions and feature levels of the controllers")
    .options(&[JSON]),
    Subcommand::new("upgrade finish", |_| {
        with_site(|_, reach| status::ask(reach, request::Body::FinishUpgrade(FinishUpgrade {}), false))
    })
    .about("", "enable the new feature level. After this you cannot downgrade"),
];
