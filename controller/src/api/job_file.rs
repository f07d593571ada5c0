//! Has a node read a part of a job's output or script, for callers with a token. The rule for whose rights count is here.

use std::time::Duration;

use muster_channel::Peer;
use muster_dialect::errno;
use muster_fields::records::Job;
use muster_model::cluster::{Cluster, Node};
use muster_proto::durable::NodeBase;
use muster_proto::wire::{FilePart, ReadFilePart, Signed};
use tokio::time::timeout;

use super::ApiServer;
use crate::request::{Caller, Refusal};

/// How long the controller waits for a part of a job's output. The node gives up before that.
const FILE_WAIT_MAX: Duration = Duration::from_secs(6);

impl ApiServer {
    /// `signed` is any request of the caller, and `job` is from a listing that the caller has got. `part` needs no user.
    /// Returns the node that was asked. A part that could not be read says why.
    pub(crate) async fn read_file_here(
        &self,
        signed: &Signed,
        peer: &Peer,
        job: &Job,
        part: ReadFilePart,
    ) -> Result<(String, FilePart), Refusal> {
        let (mut caller, _) = self.authenticate(signed, peer).await?;
        // This request is never forwarded, so the connection is the caller's own.
        caller.private = peer.is_private();
        let member = self.controller.member().ok_or_else(Refusal::any_controller)?;
        let request = self.with_reader(&caller, job, part).await?;
        let not_read = |error: String| FilePart { error, ..FilePart::default() };
        let Some((node, address)) = member.local.read(|cluster| reading_node(cluster, job)) else {
            return Ok((String::new(), not_read("no node of the job's partition answers".to_owned())));
        };
        let answer = timeout(FILE_WAIT_MAX, self.node_caller().file_part(&node, &address, &request)).await;
        let answer = answer.unwrap_or_else(|_| Err(format!("{node} does not answer")));
        Ok((node, answer.unwrap_or_else(not_read)))
    }

    /// Users read as themselves. Root reads as the job's owner, who could otherwise link the output to any file.
    async fn with_reader(&self, caller: &Caller, job: &Job, part: ReadFilePart) -> Result<ReadFilePart, Refusal> {
        let owner = &job.spec.identity;
        let uid = if caller.uid == 0 { owner.uid } else { caller.uid };
        if uid != caller.uid {
            caller.require_private(self.controller.name())?;
        }
        match self.controller.auth.user_by_uid(caller, uid).await? {
            Some(user) => {
                let groups = user.groups.iter().map(|group| group.gid).collect();
                Ok(ReadFilePart { uid, gid: user.gid, groups, ..part })
            }
            None if uid == owner.uid => Ok(ReadFilePart { uid, gid: owner.gid, groups: owner.groups.clone(), ..part }),
            None => Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING)),
        }
    }
}

/// The node that has written the file. If that is off or gone, another one sees the file on a shared file system.
fn reading_node(cluster: &Cluster, job: &Job) -> Option<(String, String)> {
    let answers = |node: &Node| {
        let row = &node.row;
        row.base() == NodeBase::Up && !row.not_responding && !row.external && !muster_fields::own::doctor::sleeps(row)
    };
    let partitions = job.info.effective_partition.split(',').filter_map(|name| cluster.partitions.get(name));
    let others = partitions.flat_map(|partition| &partition.nodes).filter_map(|index| cluster.nodes.get(*index));
    let node = cluster.nodes.by_name(&job.info.batch_host).into_iter().chain(others).find(|node| answers(node))?;
    Some((node.name().to_owned(), node.address()))
}
