//! Refuses a change that names no record, whichever program has sent it
//! (docs/internals/clients.md#conditions-of-a-change).
//!
//! Apply would take some of these for "all", and answer "done" to the others.

use muster_dialect::errno;
use muster_dialect::job_conditions::is_blank;
use muster_proto::durable::ClearTriggers;
use muster_proto::durable::command::Body;

use crate::request::Refusal;

pub(super) fn check(body: &Body) -> Result<(), Refusal> {
    match body {
        Body::UpdateNode(it) => required_nodes(&it.names),
        Body::RebootNodes(it) => required_nodes(&it.names),
        Body::DeleteNodes(it) => required_nodes(&it.names),
        Body::SetLogging(it) => optional_nodes(&it.nodes),
        Body::CreateJoinToken(it) => optional_nodes(&it.nodes),
        Body::SetTrigger(it) => it.trigger.iter().try_for_each(|trigger| optional_nodes(&trigger.nodes)),
        Body::UpdatePartition(it) if it.create && is_blank(&it.name) => {
            Err(Refusal::slurm(errno::ESLURM_INVALID_PARTITION_NAME))
        }
        Body::TopJobs(it) if it.targets.is_empty() => Err(Refusal::slurm(errno::ESLURM_INVALID_JOB_ID)),
        Body::ClearTriggers(ClearTriggers { id: None, job_id: None, user: None }) => {
            Err(Refusal::with(errno::SLURM_ERROR, "name the triggers by their id, job or user"))
        }
        _ => Ok(()),
    }
}

fn required_nodes(list: &str) -> Result<(), Refusal> {
    if is_blank(list) { Err(Refusal::slurm(errno::ESLURM_INVALID_NODE_NAME)) } else { Ok(()) }
}

/// In a message, an empty text stands for a list that is not given.
fn optional_nodes(list: &str) -> Result<(), Refusal> {
    if list.is_empty() { Ok(()) } else { required_nodes(list) }
}
