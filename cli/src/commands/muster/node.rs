//! `muster node confirm-dead`: an operator confirms that nodes are off, so that their jobs may run elsewhere. The reason
//! is required, and is stored with the operator's name.

use muster_dialect::{errno, hostlist};
use muster_proto::durable::ConfirmNodeDead;
use muster_proto::wire::request;

use super::command_line::{Arguments, Subcommand, valued};
use super::{print, report_refusal, told, with_site};
use crate::connect::{Reach, Refusal, block_on};

/// Longest reason that is kept, bytes.
const WHY_BYTES_MAX: usize = 1024;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("node confirm-dead", confirm_dead)
        .about("NODES", "confirm that nodes are off, so that their jobs may run elsewhere")
        .exit_codes("1 if one of the nodes was not confirmed")
        .options(&[valued("why", "TEXT", "how you know that it is off. This is stored with your name")])
        .required(&["why"]),
    super::node_faults::SUBCOMMAND,
];

fn confirm_dead(arguments: &Arguments<'_>) -> u8 {
    let (list, why) = (arguments.operand(), arguments.value("why").unwrap_or_default());
    if why.trim().is_empty() || why.len() > WHY_BYTES_MAX {
        return told(&format!("--why must say how you know that the node is off, in at most {WHY_BYTES_MAX} bytes"));
    }
    let names = match hostlist::parse(list) {
        Ok(names) if !names.is_empty() => names,
        _ => return told(&format!("{list:?} is no host list, such as n1 or n[1-10]")),
    };
    with_site(|_, reach| block_on(confirm_each(reach, &names, why)))
}

/// A node that is refused does not keep the others waiting. Any other error would be the same for all of them.
async fn confirm_each(reach: &Reach, names: &[String], why: &str) -> u8 {
    let mut code = 0;
    for name in names {
        let confirm = ConfirmNodeDead { name: name.clone(), why: why.to_owned() };
        let error = match reach.client.call(request::Body::ConfirmNodeDead(confirm)).await {
            Ok(_) => {
                code = code.max(print(&format!("node {name} is confirmed dead\n")));
                continue;
            }
            Err(error) => error,
        };
        let refusal = Refusal::of(&error, "whether the node was confirmed dead");
        code = code.max(report_refusal(&refusal, &format!("{name}: {}", refusal.text)));
        if ![errno::ESLURM_INVALID_NODE_NAME, errno::ESLURM_INVALID_NODE_STATE].contains(&refusal.error) {
            break;
        }
    }
    code
}
