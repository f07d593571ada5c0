//! `scontrol create NodeName=…` and `scontrol delete NodeName=…`.

use muster_dialect::conf::node_keys;
use muster_dialect::errno::{ESLURM_INVALID_NODE_NAME, ESLURM_INVALID_NODE_STATE, ESLURM_NODES_BUSY};
use muster_dialect::hostlist;
use muster_proto::durable::{CreateNodes, DeleteNodes};
use muster_proto::wire::request;

use super::super::{Control, change};
use super::Pair;
use crate::connect::{Reach, Refusal, block_on};

const NOT_CREATED: &str = "Error creating node(s)";

/// The words are one line of slurm.conf.
pub(super) fn create(control: &Control, words: &[String]) -> u8 {
    match node_keys(&words.join(" ")) {
        Ok(keys) => send(control, NOT_CREATED, async |reach| {
            change(reach, request::Body::CreateNodes(CreateNodes { keys })).await.map(drop)
        }),
        Err(why) => control.fail(&format!("{NOT_CREATED}: {why}")),
    }
}

pub(super) fn delete(control: &Control, pair: &Pair) -> u8 {
    send(control, &format!("delete_node {}", pair.word), async |reach| delete_all_that_can_go(reach, &pair.value).await)
}

/// The cluster deletes a list whole or not at all. In Slurm, a node that is busy or unknown does not keep the others.
async fn delete_all_that_can_go(reach: &Reach, list: &str) -> Result<(), Refusal> {
    let delete = |names: String| change(reach, request::Body::DeleteNodes(DeleteNodes { names }));
    let is_of_a_node =
        |it: &Refusal| [ESLURM_INVALID_NODE_NAME, ESLURM_INVALID_NODE_STATE, ESLURM_NODES_BUSY].contains(&it.error);
    let Err(mut refusal) = delete(list.to_owned()).await else { return Ok(()) };
    let names = hostlist::parse(list).ok().filter(|names| !names.is_empty() && is_of_a_node(&refusal));
    let Some(names) = names else { return Err(refusal) };
    let mut kept = Vec::new();
    for name in names {
        match delete(name.clone()).await {
            Ok(_) => {}
            Err(it) if is_of_a_node(&it) => kept.push(name),
            Err(other) => return Err(other),
        }
    }
    refusal.before.push(format!("failed to delete nodes {}", hostlist::fold(&kept)));
    if kept.is_empty() { Ok(()) } else { Err(refusal) }
}

fn send(control: &Control, failed: &str, call: impl AsyncFnOnce(&Reach) -> Result<(), Refusal>) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let Err(refusal) = block_on(call(&reach)) else { return 0 };
    refusal.before.iter().for_each(|line| control.reporter.error(line));
    control.fail(&format!("{failed}: {}", refusal.text))
}
