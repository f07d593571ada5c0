//! `scontrol create NodeName=…` and `scontrol delete NodeName=…`.

use muster_dialect::conf::node_keys;
use muster_proto::durable::{CreateNodes, DeleteNodes};
use muster_proto::wire::request;

use super::super::{Control, change};
use super::Pair;
use crate::connect::block_on;

const NOT_CREATED: &str = "Error creating node(s)";

/// The words are one line of slurm.conf.
pub(super) fn create(control: &Control, words: &[String]) -> u8 {
    match node_keys(&words.join(" ")) {
        Ok(keys) => send(control, request::Body::CreateNodes(CreateNodes { keys }), NOT_CREATED),
        Err(why) => control.fail(&format!("{NOT_CREATED}: {why}")),
    }
}

pub(super) fn delete(control: &Control, pairs: &[Pair]) -> u8 {
    let [pair] = pairs else { return control.fail("too many arguments for delete keyword") };
    let body = request::Body::DeleteNodes(DeleteNodes { names: pair.value.clone() });
    send(control, body, &format!("delete_node {}", pair.word))
}

fn send(control: &Control, body: request::Body, failed: &str) -> u8 {
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let Err(refusal) = block_on(change(&reach, body)) else { return 0 };
    refusal.before.iter().for_each(|line| control.reporter.error(line));
    control.fail(&format!("{failed}: {}", refusal.text))
}
