//! Requests to node daemons.

use std::sync::Arc;
use std::time::Duration;

use muster_proto::durable::Profile;
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::{
    Claim, DaemonProgram, DaemonStatus, FilePart, ListPids, PidList, ReadFilePart, ReadProfile, Signed, UpgradeDaemon,
};
use prost::Message;
use tonic::transport::Channel;

use super::dial;
use crate::MESSAGE_BYTES_MAX;
use crate::credentials::{CredentialError, Credentials, seal};
use crate::peers::identity::ExpectedPeer;
use crate::platform::Platform;

const CONNECT: Duration = Duration::from_secs(5);
/// How long a command waits for the answer of a node. The node waits 10 s for a supervisor, and may ask twice.
const NODE_ANSWER_MAX: Duration = Duration::from_secs(30);

/// Calls node daemons with the rights of this process.
#[derive(Clone, Copy)]
pub struct NodeCaller<'a> {
    /// The network, with this program's certificate.
    pub platform: &'a Platform,
    /// Nodes do not accept a JSON web token.
    pub credentials: &'a Arc<dyn Credentials>,
    /// `ClusterName`
    pub cluster: &'a str,
}

impl NodeCaller<'_> {
    /// The client of a node daemon. It connects with the first request.
    pub fn client(self, name: &str, address: &str) -> NodeClient<Channel> {
        NodeClient::new(dial(&self.platform.wanting(&ExpectedPeer::node(name)), address, CONNECT))
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// The processes of steps on a node. The error is a text for the user.
    pub async fn list_pids(self, name: &str, address: &str, filter: &ListPids) -> Result<PidList, String> {
        let signed = self.sign(name, filter).await.map_err(|why| why.to_string())?;
        answer(name, self.client(name, address).list_pids(signed)).await
    }

    /// What an attempt has used on a node until now.
    pub async fn profile(self, name: &str, address: &str, request: &ReadProfile) -> Result<Profile, String> {
        let signed = self.sign(name, request).await.map_err(|why| why.to_string())?;
        answer(name, self.client(name, address).get_profile(signed)).await
    }

    /// A part of a file on a node. Only root and SlurmUser may ask.
    pub async fn file_part(self, name: &str, address: &str, request: &ReadFilePart) -> Result<FilePart, String> {
        let signed = self.sign(name, request).await.map_err(|why| why.to_string())?;
        answer(name, self.client(name, address).get_file_part(signed)).await
    }

    /// The state of a node daemon.
    pub async fn describe(self, name: &str, address: &str) -> Result<DaemonStatus, String> {
        let signed = self.sign(name, &()).await.map_err(|why| why.to_string())?;
        answer(name, self.client(name, address).describe(signed)).await
    }

    /// The installed program of a node. With `restart`, its daemon restarts into it.
    pub async fn upgrade_daemon(self, name: &str, address: &str, restart: bool) -> Result<DaemonProgram, String> {
        let signed = self.sign(name, &UpgradeDaemon { restart }).await.map_err(|why| why.to_string())?;
        answer(name, self.client(name, address).upgrade(signed)).await
    }

    /// The request with a credential that is valid at this node only.
    pub async fn sign(self, name: &str, request: &impl Message) -> Result<Signed, CredentialError> {
        let claim = Claim {
            cluster: self.cluster.to_owned(),
            request_id: self.platform.random.id().to_vec().into(),
            audience: format!("node:{name}"),
            sender: "client".into(),
            ..Claim::default()
        };
        seal(self.credentials, request.encode_to_vec(), claim).await
    }
}

async fn answer<T>(name: &str, call: impl Future<Output = tonic::Result<tonic::Response<T>>>) -> Result<T, String> {
    let answer = tokio::time::timeout(NODE_ANSWER_MAX, call).await.map_err(|_| format!("{name} does not answer"))?;
    Ok(answer.map_err(|status| format!("{name} does not answer: {}", status.message()))?.into_inner())
}
