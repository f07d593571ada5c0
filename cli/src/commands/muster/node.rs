//! `muster node confirm-dead`: an operator confirms that a node is off, so that its jobs may run elsewhere. The reason
//! is required, and is stored with the operator's name.

use muster_proto::durable::ConfirmNodeDead;
use muster_proto::wire::{reply, request};

use super::command_line::{Arguments, Subcommand, valued};
use super::{print, report_refusal, told, with_site};
use crate::connect::{Refusal, block_on};

/// Longest reason that is kept, bytes.
const WHY_BYTES_MAX: usize = 1024;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("node confirm-dead", confirm_dead)
        .about("NODE", "confirm that a node is off, so that its jobs may run elsewhere")
        .options(&[valued("why", "TEXT", "how you know that it is off. This is stored with your name")])
        .required(&["why"]),
    super::node_faults::SUBCOMMAND,
];

fn confirm_dead(arguments: &Arguments<'_>) -> u8 {
    let (name, why) = (arguments.operand(), arguments.value("why").unwrap_or_default());
    if why.trim().is_empty() || why.len() > WHY_BYTES_MAX {
        return told(&format!("--why must say how you know that the node is off, in at most {WHY_BYTES_MAX} bytes"));
    }
    let confirm = ConfirmNodeDead { name: name.to_owned(), why: why.to_owned() };
    with_site(|_, reach| {
        let body = request::Body::ConfirmNodeDead(confirm);
        match block_on(reach.client.call(body)) {
            Ok(reply::Body::Done(done)) if !done.message.is_empty() => print(&format!("{}\n", done.message)),
            Ok(_) => print(&format!("node {name} is confirmed dead\n")),
            Err(error) => {
                let refusal = Refusal::of(&error, "whether the node was confirmed dead");
                report_refusal(&refusal, &format!("{name}: {}", refusal.text))
            }
        }
    })
}
