//! Clusters of replicas for tests, and the commands that tests propose.

use std::collections::BTreeMap;

use futures::FutureExt;
use muster_model::cluster::{BlobKey, FEATURE_LEVEL_MAX};
use muster_proto::blob::name;
use muster_proto::durable::{
    Batch, Channel, Command, ConfigFile, ConfigFiles, FoundCluster, Origin, PutBlobChunk, RaiseFeatureLevel,
    command::Body,
};
use muster_raft_store::{Identity, MemoryDisk, Options, Peer, ProposeError, Proposed, Replica, StoreKind, peek};

pub(crate) use crate::network::Network;

pub(crate) const CLUSTER_ID: [u8; 16] = [9; 16];

const SLURM_CONF: &str =
    "ClusterName=test\nSlurmctldHost=ctl1\nNodeName=n1 CPUs=1\nPartitionName=p Nodes=n1 Default=YES\n";

pub(crate) fn address(replica: u64) -> String {
    format!("ctl{replica}:6820")
}

pub(crate) fn peer(replica: u64) -> Peer {
    Peer { replica, address: address(replica) }
}

pub(crate) fn identity(replica: u64, store: &StoreKind) -> Identity {
    let store_id = peek(store).unwrap().store_id;
    Identity { cluster_id: CLUSTER_ID, generation: 1, replica, store_id, name: format!("ctl{replica}") }
}

pub(crate) fn options(store: StoreKind, replica: u64) -> Options {
    Options { random_seed: Some(replica), ..Options::new(store) }
}

/// A replica on a simulated disk, connected to the network.
pub(crate) async fn open(network: &Network, disk: &MemoryDisk, replica: u64) -> Replica {
    open_with(network, options(StoreKind::Memory(disk.clone()), replica), replica).await
}

pub(crate) async fn open_with(network: &Network, options: Options, replica: u64) -> Replica {
    let identity = identity(replica, &options.store);
    let opened = Replica::open(options, identity, network.transport(replica)).await.unwrap();
    network.connect(&opened);
    opened
}

/// Three replicas on simulated disks. Replica 1 has founded the cluster, and leads.
pub(crate) struct Three {
    pub(crate) network: Network,
    pub(crate) disks: BTreeMap<u64, MemoryDisk>,
    pub(crate) replicas: BTreeMap<u64, Replica>,
}

impl Three {
    pub(crate) async fn found() -> Three {
        Self::found_at(FEATURE_LEVEL_MAX).await
    }

    pub(crate) async fn found_at(feature_level: u32) -> Three {
        let network = Network::default();
        let disks: BTreeMap<u64, MemoryDisk> = (1..=3).map(|replica| (replica, MemoryDisk::new(replica))).collect();
        let mut replicas = BTreeMap::new();
        for (replica, disk) in &disks {
            replicas.insert(*replica, open(&network, disk, *replica).await);
        }
        let first = &replicas[&1];
        first.found(founding_at(feature_level), address(1)).await.unwrap();
        for replica in [2, 3] {
            first.add_learner(peer(replica)).await.unwrap();
            first.promote(replica).await.unwrap();
        }
        Three { network, disks, replicas }
    }

    /// Kills the process of one replica, with a power failure of its disk.
    pub(crate) fn kill(&mut self, replica: u64) {
        self.network.disconnect(replica);
        self.disks[&replica].crash();
        self.replicas.remove(&replica);
    }

    pub(crate) async fn restart(&mut self, replica: u64) {
        let opened = open(&self.network, &self.disks[&replica], replica).await;
        self.replicas.insert(replica, opened);
    }

    /// Waits until one of the replicas leads with a quorum.
    pub(crate) async fn leader(&self) -> &Replica {
        let waits = self.replicas.values().map(|replica| {
            let mut leadership = replica.leadership();
            async move {
                leadership.wait_for(|now| now.leads()).await.unwrap();
                replica
            }
            .boxed()
        });
        futures::future::select_all(waits).await.0
    }

    /// Checks that all replicas have the same state at the newest index.
    pub(crate) async fn agree(&self) {
        let index = self.leader().await.read_index().await.unwrap();
        let mut digests = BTreeMap::new();
        for (id, replica) in &self.replicas {
            replica.applied().wait_for(|applied| applied.index >= index).await.unwrap();
            digests.insert(*id, replica.digest());
        }
        let first = digests.values().next().unwrap();
        assert!(digests.values().all(|digest| digest == first), "{digests:?}");
    }
}

fn batch(body: Body) -> Batch {
    let origin = Origin { channel: Channel::Leader as i32, admin: true, ..Origin::default() };
    let command = Command { origin: Some(origin), request: None, body: Some(body) };
    Batch {
        stamp_ms: 1_000,
        time_corrections: 0,
        feature_level: FEATURE_LEVEL_MAX,
        generation: 1,
        commands: vec![command],
    }
}

pub(crate) fn founding() -> Batch {
    founding_at(FEATURE_LEVEL_MAX)
}

pub(crate) fn founding_at(feature_level: u32) -> Batch {
    let config = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text: SLURM_CONF.into() }] };
    let founding = batch(Body::FoundCluster(FoundCluster {
        cluster_id: CLUSTER_ID.to_vec().into(),
        cluster_name: "test".into(),
        generation: 1,
        config: Some(config),
        feature_level,
    }));
    Batch { feature_level, ..founding }
}

/// The command that puts the newest feature level in force.
pub(crate) fn raise_level() -> Batch {
    let raise = batch(Body::RaiseFeatureLevel(RaiseFeatureLevel { level: FEATURE_LEVEL_MAX }));
    Batch { feature_level: FEATURE_LEVEL_MAX - 1, ..raise }
}

fn note_text(number: u64) -> String {
    format!("note {number}")
}

/// The key of note `number`. Each note belongs to another user, because the blobs of one user are limited.
pub(crate) fn note_key(number: u64) -> BlobKey {
    BlobKey::new(number as u32, &name(note_text(number).as_bytes())).expect("the hash has the right length")
}

/// A command that stores a note: a small blob.
pub(crate) fn note(number: u64) -> Batch {
    let data = note_text(number);
    batch(Body::PutBlobChunk(PutBlobChunk {
        hash: note_key(number).name().to_vec().into(),
        owner: number as u32,
        size: data.len() as u64,
        offset: 0,
        data: data.into_bytes().into(),
    }))
}

pub(crate) async fn write(replica: &Replica, number: u64) -> Result<Proposed, ProposeError> {
    replica.propose(note(number)).await
}

/// The notes among `numbers` that this replica does not have.
pub(crate) fn missing(replica: &Replica, numbers: impl IntoIterator<Item = u64>) -> Vec<u64> {
    let state = replica.state();
    let state = state.read().unwrap();
    numbers.into_iter().filter(|number| state.blobs.get(&note_key(*number)).is_none()).collect()
}
