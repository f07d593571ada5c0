//! `muster revoke`.

use muster_proto::durable::{JoinRole, RevokeHost};
use muster_proto::wire::request;

use super::super::command_line::Subcommand;
use super::ca::{await_hosts, hosts_behind};
use super::report;
use super::token::ask;

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("revoke", |it| report(revoke(it.operand())))
    .about("NAME", "revoke the key of a node or controller, and end its connections")
    .details(
        "\
A controller is removed from the cluster first. A node is drained, and its jobs are treated as those of a silent node.
The host can join again with a token that is made afterwards.",
    )];

fn revoke(name: &str) -> Result<String, String> {
    ask(request::Body::RevokeHost(RevokeHost { name: name.to_owned() }))?;
    let status = await_hosts()
        .map_err(|why| format!("{name} is revoked, but it is not known which hosts have followed: {why}"))?;
    let mut text = format!("{name} is revoked\n{}", hosts_behind(&status));
    if status.trust.unwrap_or_default().revocation_of(JoinRole::Controller, name).is_some() {
        text += &format!("{name} has the key of the CA. To replace the CA, begin with \"muster ca prepare\"\n");
    }
    Ok(text)
}
