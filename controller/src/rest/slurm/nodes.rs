//! Lists, changes, creates and deletes nodes.

use std::sync::Arc;

use muster_dialect::binding::DefaultBind;
use muster_dialect::{conf, errno};
use muster_fields::records::Node;
use muster_fields::request::Member;
use muster_fields::{Problem, json};
use muster_proto::durable::{CreateNodes, DeleteNodes, UpdateNode};
use muster_proto::wire::{ListNodes, reply, request};

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query, unexpected};

/// The members of slurmrestd's `update_node_msg`.
const NODE_MEMBERS: [&str; 15] = [
    "address",
    "comment",
    "cpu_bind",
    "extra",
    "features",
    "features_act",
    "gres",
    "hostname",
    "name",
    "reason",
    "reason_uid",
    "resume_after",
    "state",
    "topology_str",
    "weight",
];

/// All, or the one in the path.
pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    if call.is_unchanged()? {
        return Ok(Answer::not_modified());
    }
    let (all, now_ms) = (named(call).await?, call.now_ms());
    Ok(Answer::list(all.len(), move |out| json::nodes(out, all, now_ms)))
}

/// The node in the path, or those of `name`.
pub(super) async fn update(call: &mut RestCall) -> Result<Answer, Problem> {
    let (mut update, warnings) = (UpdateNode { names: call.name.clone(), ..UpdateNode::default() }, &mut call.warnings);
    for member in Member::root(&call.body).members()? {
        let mut text = || member.texts(warnings).map(|texts| texts.join(","));
        match member.key {
            "comment" => update.comment = Some(text()?),
            "extra" => update.extra = Some(text()?),
            _ if call.name.is_empty() && !NODE_MEMBERS.contains(&member.key) => {
                return Err(invalid_query("Unknown field. Only \"name\" selects the nodes", &member.path));
            }
            _ if member.is_empty() => {}
            "name" if call.name.is_empty() => update.names = text()?,
            "name" => {
                if text()? != call.name {
                    return Err(invalid_query("The path and the body name different nodes", &member.path));
                }
            }
            "state" => update.state = text()?.to_ascii_uppercase(),
            "reason" => update.reason = Some(text()?),
            "features" => update.features = Some(text()?),
            "features_act" => update.active_features = Some(text()?),
            "gres" => update.gres = Some(text()?),
            "topology_str" => update.topology = Some(text()?),
            "address" => update.address = Some(text()?),
            "hostname" => update.host_name = Some(text()?),
            "weight" => update.weight = member.count(warnings)?,
            "resume_after" => update.resume_after_s = member.count(warnings)?,
            "cpu_bind" => {
                if let Some(number @ 1..) = member.count(warnings)? {
                    let bind = DefaultBind::from_number(number).ok_or_else(|| member.unsupported())?;
                    update.cpu_bind = Some(bind.0);
                }
            }
            _ => member.ignore(warnings),
        }
    }
    if update.names.is_empty() {
        return Err(invalid_query("The field \"name\" is required", "#/"));
    }
    let failed = format!("Failure to update node {}", update.names);
    call.ask(request::Body::UpdateNode(update), &failed).await?;
    Ok(Answer::new(|_| {}))
}

/// The nodes of one line of slurm.conf.
pub(super) async fn create(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut line = None;
    for member in Member::root(&call.body).members()? {
        match member.key {
            "node_conf" => line = Some(member.text(&mut call.warnings)?),
            _ => member.ignore(&mut call.warnings),
        }
    }
    let line = line.ok_or_else(|| invalid_query("The field \"node_conf\" is required", "#/"))?;
    let keys = conf::node_keys(&line).map_err(|why| invalid_query(why, "#/node_conf/"))?;
    call.ask(request::Body::CreateNodes(CreateNodes { keys }), "Failure to create node").await?;
    Ok(Answer::new(|_| {}))
}

/// The dynamic node in the path.
pub(super) async fn delete(call: &mut RestCall) -> Result<Answer, Problem> {
    let failed = format!("Failure to delete node {}", call.name);
    call.ask(request::Body::DeleteNodes(DeleteNodes { names: call.name.clone() }), &failed).await?;
    Ok(Answer::new(|_| {}))
}

/// The node in the path, or all if the path has none.
async fn named(call: &RestCall) -> Result<Vec<Node>, Problem> {
    // Clients look for this text.
    let failed = format!("Failure to query node{}{}", if call.name.is_empty() { "s" } else { " " }, call.name);
    let asked = call
        .ask(request::Body::ListNodes(ListNodes { names: call.name.clone(), ..ListNodes::default() }), &failed)
        .await?;
    let reply::Body::Nodes(list) = asked else { return Err(unexpected()) };
    // Slurm names the cluster of a node only in a federation.
    let cluster = Arc::from("");
    let all = list.nodes.into_iter().map(|info| Node::new(info, &cluster));
    let all: Vec<Node> = all.filter(|node| call.name.is_empty() || node.row.name == call.name).collect();
    if all.is_empty() && !call.name.is_empty() {
        return Err(Problem::new(errno::ESLURM_INVALID_NODE_NAME, failed, "#/node_name/"));
    }
    Ok(all)
}
