//! Asks this node's witnesses to vouch for it, while no leader renews its lease (docs/internals/failures.md#witnesses).

use std::sync::Arc;
use std::time::Duration;

use muster_channel::tls::ExpectedPeer;
use muster_channel::{Credentials, Expect, Platform, dial, seal, verify};
use muster_model::agent::Input;
use muster_proto::durable::Witness;
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::{AskWitness, Claim};
use prost::Message;
use tokio::sync::mpsc;
use tracing::{info, warn};

use crate::settings::Settings;

/// Largest answer of a witness, bytes. It has only a credential.
const ANSWER_BYTES_MAX: usize = 32 * 1024;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Witnesses {
    pub(crate) settings: Arc<Settings>,
    pub(crate) platform: Platform,
    pub(crate) credentials: Arc<dyn Credentials>,
    /// To the node agent.
    pub(crate) news: mpsc::Sender<Input>,
}

impl Witnesses {
    /// Asks all of them at the same time. The agent learns of those that vouch `within` this time.
    pub(crate) fn ask(&self, witnesses: Vec<Witness>, asked_ms: u64, lease_ms: u64, within: Duration) {
        let names: Vec<&str> = witnesses.iter().map(|witness| witness.name.as_str()).collect();
        info!("no leader renews this node's lease: asking its witnesses {}", names.join(","));
        for witness in witnesses {
            let this = self.clone();
            muster_channel::spawn(async move {
                let answer = tokio::time::timeout(within, this.ask_one(&witness, lease_ms, within)).await;
                match answer.unwrap_or_else(|_| Err(format!("no answer in {within:?}"))) {
                    Ok(()) => drop(this.news.send(Input::Vouched { asked_ms, witness: witness.node }).await),
                    Err(why) => warn!("witness {} does not vouch for this node: {why}", witness.name),
                }
            });
        }
    }

    /// Succeeds only if the daemon of that node has answered this very request.
    async fn ask_one(&self, witness: &Witness, lease_ms: u64, connect: Duration) -> Result<(), String> {
        let claim = Claim {
            cluster: self.settings.cluster.clone(),
            request_id: self.platform.random.id().to_vec().into(),
            audience: format!("node:{}", witness.name),
            sender: format!("node:{}", self.settings.node_name),
            ..Claim::default()
        };
        let request = seal(&self.credentials, AskWitness { lease_ms }.encode_to_vec(), claim.clone()).await;
        let request = request.map_err(|why| why.to_string())?;
        let channel = dial(&self.platform.wanting(&ExpectedPeer::node(&witness.name)), &witness.address, connect);
        let answer = NodeClient::new(channel).max_decoding_message_size(ANSWER_BYTES_MAX).vouch(request).await;
        let answer = answer.map_err(|status| status.message().to_owned())?.into_inner();
        let expect = Expect { cluster: &claim.cluster, cluster_id: &[], audience: &claim.sender };
        let speaker = verify(&self.credentials, &answer, expect).await.map_err(|why| why.to_string())?;
        let is_answer = speaker.claim.request_id == claim.request_id && speaker.claim.sender == claim.audience;
        if is_answer && self.settings.is_admin(speaker.uid) {
            return Ok(());
        }
        Err(format!("the answer is not of its daemon, but of uid {}", speaker.uid))
    }
}
