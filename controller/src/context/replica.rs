//! This controller as a member of a cluster.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_model::config::InForce;
use muster_proto::durable::ReplicaRow;
use tokio::task::AbortHandle;
use tokio::time::timeout;

use super::repair_requests::RepairRequests;
use crate::node_sessions::{
    ConfigHash, Greetings, HelloOrder, KeyTests, NodeHeartbeats, NodeSessions, Pace, Redirects,
};
use crate::propose::Proposer;
use crate::raft_peers::{PeerAddress, PeerHealth, PeerTransport};
use crate::request::{Caller, Visibility};
use crate::services::buffers::KnownPools;
use crate::services::filter_memory::FilterMemory;
use crate::services::worker_pool::WorkerPool;
use crate::state::{ChangeJournal, Freshness, JobWaiters, Keepalives, LocalReplica};

/// While a request waits for a leader, it checks so often whether the old one is back.
const LOOK_FOR_LEADER: Duration = Duration::from_millis(200);

/// See the module.
pub(crate) struct ReplicaContext {
    pub(crate) local: Arc<LocalReplica>,
    pub(crate) journal: Arc<ChangeJournal>,
    pub(crate) freshness: Arc<Freshness>,
    /// The last term in which this leader has made sure that its state is current.
    pub(crate) current_term: AtomicU64,
    pub(crate) waiters: JobWaiters,
    pub(crate) keepalives: Keepalives,
    pub(crate) proposer: Proposer,
    pub(crate) greetings: Greetings,
    pub(crate) hello_order: HelloOrder,
    pace: Pace,
    pub(crate) sessions: NodeSessions,
    pub(crate) heartbeats: NodeHeartbeats,
    pub(crate) redirects: Redirects,
    pub(crate) key_tests: KeyTests,
    pub(crate) config_hash: ConfigHash,
    pub(crate) transport: Arc<PeerTransport>,
    pub(crate) peer_health: PeerHealth,
    pub(crate) repairs: RepairRequests,
    pub(crate) filter_workers: WorkerPool,
    pub(crate) filter_memory: FilterMemory,
    pub(crate) buffer_workers: WorkerPool,
    pub(crate) buffer_pools: KnownPools,
    tasks: Mutex<Vec<AbortHandle>>,
}

impl ReplicaContext {
    pub(crate) fn new(local: Arc<LocalReplica>, proposer: Proposer, transport: Arc<PeerTransport>) -> Self {
        Self {
            local,
            journal: Arc::default(),
            freshness: Arc::default(),
            current_term: AtomicU64::default(),
            waiters: JobWaiters::default(),
            keepalives: Keepalives::default(),
            proposer,
            greetings: Greetings::default(),
            hello_order: HelloOrder::default(),
            pace: Pace::default(),
            sessions: NodeSessions::default(),
            heartbeats: NodeHeartbeats::default(),
            redirects: Redirects::default(),
            key_tests: KeyTests::default(),
            config_hash: ConfigHash::default(),
            transport,
            peer_health: PeerHealth::default(),
            repairs: RepairRequests::default(),
            filter_workers: WorkerPool::default(),
            filter_memory: FilterMemory::default(),
            buffer_workers: WorkerPool::default(),
            buffer_pools: KnownPools::default(),
            tasks: Mutex::default(),
        }
    }

    /// The number of nodes in the state.
    pub(crate) fn node_count(&self) -> usize {
        self.local.read(|cluster| cluster.nodes.count())
    }

    /// Whether a quorum confirms after this call that this controller leads in `term`. Then the state is current. For
    /// the sessions of nodes, which ask together.
    pub(crate) async fn confirm_term(&self, term: u64) -> bool {
        self.pace.gather(self.node_count()).await;
        // A deposed leader would ask its successor.
        let led = self.local.leads_in(term);
        led && self.local.replica.read_index().await.is_ok() && self.local.leads_in(term)
    }

    /// Starts a task that ends with [`ReplicaContext::stop`].
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.keep(muster_channel::spawn(task).abort_handle());
    }

    /// `task` ends with [`ReplicaContext::stop`].
    pub(crate) fn keep(&self, task: AbortHandle) {
        self.tasks.lock().expect("no holder of this lock panics").push(task);
    }

    /// Waits at most `limit` until there is a leader that is not silent. During an election this saves the client from asking again
    /// and again.
    pub(crate) async fn until_led(&self, limit: Duration) {
        let mut leadership = self.local.leadership_changes();
        let led = async {
            while leadership.borrow_and_update().leader.is_none() || self.local.replica.is_leader_late() {
                // A late leader that is heard again is no change of the leadership.
                if let Ok(Err(_)) = timeout(LOOK_FOR_LEADER, leadership.changed()).await {
                    return;
                }
            }
        };
        // After the limit the caller uses the leader that is known, if any.
        let _ = timeout(limit, led).await;
    }

    /// Whether this controller leads, and a quorum has answered within the lease.
    pub(crate) fn leads(&self) -> bool {
        self.local.leadership().leads()
    }

    /// The leader's row, if a leader is known and the state has it.
    pub(crate) fn leader(&self) -> Option<ReplicaRow> {
        let leader = self.local.leadership().leader?;
        self.local.read(|cluster| cluster.replicas.get(&leader.replica).cloned())
    }

    /// The configuration in force.
    pub(crate) fn config(&self) -> Option<Arc<InForce>> {
        self.local.read(|cluster| cluster.config().cloned())
    }

    /// The records of `subject` ("jobs", or "accounts,users") that `caller` may see under the configuration in force.
    pub(crate) fn visibility(&self, caller: &Caller, subject: &str) -> Visibility {
        self.visibility_if(caller, |word| subject.split(',').any(|subject| word.eq_ignore_ascii_case(subject)))
    }

    /// The same of records that are private if `PrivateData` has a word that `hides` them.
    pub(crate) fn visibility_if(&self, caller: &Caller, hides: impl Fn(&str) -> bool) -> Visibility {
        if !self.config().is_some_and(|config| config.conf.private_data.iter().any(|word| hides(word))) {
            return Visibility::All;
        }
        Visibility::of_private(caller, &self.local.read(|cluster| cluster.accounting.clone()))
    }

    /// Cluster time as it would be stamped now.
    pub(crate) fn now_ms(&self) -> u64 {
        self.proposer.now_ms()
    }

    /// Takes the addresses of the other replicas from the state.
    pub(crate) fn learn_addresses(&self) {
        let addresses = self.local.read(|cluster| {
            let rows = cluster.replicas.iter().filter(|row| !row.retired && !row.address.is_empty());
            let address = |row: &ReplicaRow| PeerAddress { address: row.address.clone(), name: row.name.clone() };
            rows.map(|row| (row.replica, address(row))).collect()
        });
        self.transport.set_addresses(addresses);
    }

    /// Ends all tasks and sessions, and closes the store.
    pub(crate) async fn stop(&self) {
        self.journal.close();
        self.sessions.end_all();
        for task in self.tasks.lock().expect("no holder of this lock panics").drain(..) {
            task.abort();
        }
        self.local.replica.clone().stop().await;
    }
}
