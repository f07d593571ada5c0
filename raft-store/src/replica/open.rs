//! Opens a replica: claims the store, loads the state from it, and starts Raft and the background tasks.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_model::cluster::{Cluster, Row, Table};
use openraft::{Config, SnapshotPolicy};
use tokio::sync::{Semaphore, watch};

use super::append::OwnAcknowledgements;
use super::tasks::Tasks;
use super::watch::leadership_now;
use super::{Inner, Replica};
use crate::apply_progress::remedy;
use crate::coalescing::Coalescer;
use crate::current_rows::CurrentRows;
use crate::describe;
use crate::encoding::{AppliedRecord, LogRecord, MetaOutline, Payload};
use crate::errors::OpenError;
use crate::fault::Fault;
use crate::identity::Identity;
use crate::options::{Options, Timers};
use crate::raft::{
    BEYOND, HEARTBEAT_ANSWER_MS_MAX, Log, LogStorage, Network, POISON, Patience, Raft, StateMachine, TOO_OLD,
    check_log_covers, seed_this_thread,
};
use crate::replicated_state::ReplicatedState;
use crate::skips::{self, MarkingTransport, SkipMark};
use crate::store::{self, RowFiles, Store};
use crate::transport::Transport;

/// Bytes of proposals that wait for their outcome. Further proposals are refused.
const PROPOSAL_BYTES_WAITING_MAX: usize = 64 << 20;
/// Messages that wait for Raft's core.
const CORE_QUEUE_MAX: u64 = 16_384;
/// Entries of one append to a follower.
const APPEND_ENTRIES_MAX: u64 = 512;
/// Longest wait for a vote, which the voter has to sync first.
const VOTE_MS_MAX: u64 = 120_000;
/// Rows of one read while the state is loaded.
const LOAD_ROWS: usize = 4_096;

impl Replica {
    /// Opens the store under this identity, which it then keeps, loads the state, and starts Raft. A replica with an
    /// empty store neither votes nor starts elections before [`Replica::found`], or [`Replica::add_learner`] on the
    /// leader.
    pub async fn open(
        options: Options,
        identity: Identity,
        transport: Arc<dyn Transport>,
    ) -> Result<Replica, OpenError> {
        if let Some(seed) = options.random_seed {
            seed_this_thread(seed);
        }
        match options.runtime.clone() {
            None => open_here(options, identity, transport).await,
            Some(runtime) => {
                let opened = runtime.spawn(open_here(options, identity, transport)).await;
                opened.unwrap_or_else(|error| Err(OpenError::Options(format!("the Raft runtime ended: {error}"))))
            }
        }
    }
}

/// Opens the replica on the current runtime.
async fn open_here(options: Options, identity: Identity, transport: Arc<dyn Transport>) -> Result<Replica, OpenError> {
    let config = raft_config(&options)?;
    let store = store::open_with(&options.store, options.compactions)?;
    let started = start(&store, &options, config, identity, transport).await;
    if started.is_err() {
        store.close();
    }
    started
}

async fn start(
    store: &Arc<dyn Store>,
    options: &Options,
    config: Config,
    identity: Identity,
    transport: Arc<dyn Transport>,
) -> Result<Replica, OpenError> {
    claim(&**store, &identity)?;
    let loaded = LoadedStore::load(store, options)?;
    log_interrupted_entry(&**store);
    let skip_mark = SkipMark::read(&**store).map_err(|error| io_error(&**store, error))?;
    let transport = Arc::new(MarkingTransport { mark: skip_mark.clone(), inner: transport });
    let network = network(&options.timers, identity, transport, &loaded.state);
    let raft = start_raft(config, network.clone(), &loaded).await?;
    Ok(Replica::assemble(raft, network, loaded, skip_mark, options))
}

/// The log, and the state that was loaded from the rows.
struct LoadedStore {
    log: Arc<Log>,
    state: Arc<ReplicatedState>,
    applied: Option<AppliedRecord>,
}

impl LoadedStore {
    fn load(store: &Arc<dyn Store>, options: &Options) -> Result<LoadedStore, OpenError> {
        let (fault, rows) = (Fault::new(), CurrentRows::new(store.rows()));
        check_level(&**store, options.feature_level_max)?;
        let applied = rows.get().applied().map_err(|error| io_error(&**store, error))?;
        let log = Arc::new(Log::open(&**store, rows.clone(), fault.clone())?);
        if let Some(applied) = &applied {
            check_log_covers(applied, log.end()).map_err(|why| damaged(&**store, why))?;
        }
        let cluster = load_cluster(&*rows.get()).map_err(|why| damaged(&**store, why))?;
        let cluster = cluster.of_level(options.feature_level_max);
        let state = ReplicatedState::new(store, rows, applied.as_ref(), cluster, fault, options.before_apply);
        let state = Arc::new(state.map_err(|error| io_error(&**store, error))?);
        Ok(LoadedStore { log, state, applied })
    }
}

/// Loads the state from the tables that are kept in memory.
pub(crate) fn load_cluster(files: &dyn RowFiles) -> Result<Cluster, String> {
    let mut cluster = Cluster::new();
    for table in Table::ALL.into_iter().filter(|table| table.in_memory()) {
        let mut from = Vec::new();
        loop {
            let rows = files.range(table, &from, None, LOAD_ROWS).map_err(|error| error.to_string())?;
            let Some((last, _)) = rows.last() else { break };
            from = [&last[..], &[0]].concat();
            for (key, value) in rows {
                cluster.load(Row { table, key, value: Some(value) }).map_err(|error| error.to_string())?;
            }
        }
    }
    cluster.loaded().map_err(|error| error.to_string())?;
    Ok(cluster)
}

/// Starts Raft, which applies the committed entries that are not in the rows yet.
async fn start_raft(config: Config, network: Network, loaded: &LoadedStore) -> Result<Raft, OpenError> {
    let LoadedStore { log, state, applied } = loaded;
    let machine = StateMachine::new(state.clone(), log.clone(), log.appender().durable(), applied.as_ref());
    let machine = machine.map_err(|why| damaged(&*state.store, why))?;
    let replica = network.identity.replica;
    let raft = Raft::new(replica, Arc::new(config), network, LogStorage::new(log.clone()), machine).await;
    raft.map_err(|error| start_error(&*state.store, error.to_string()))
}

impl Replica {
    /// The handle of a started Raft, with its tasks.
    fn assemble(raft: Raft, network: Network, loaded: LoadedStore, skip_mark: SkipMark, options: &Options) -> Replica {
        let (announcer, leadership) = watch::channel(leadership_now(&raft, network.patience.time_out()));
        let inner = Arc::new(Inner {
            raft,
            log: loaded.log,
            state: loaded.state,
            identity: network.identity,
            timers: options.timers.clone(),
            log_keep: options.log_keep,
            copies: network.copies,
            receiving: Arc::default(),
            feature_level_max: options.feature_level_max,
            transport: network.transport,
            skip_mark,
            leadership,
            peer_acknowledgements: network.acknowledgements,
            own_acknowledgements: OwnAcknowledgements::default(),
            patience: network.patience,
            ballot: Default::default(),
            last_heartbeat: Default::default(),
            leader_closed: Default::default(),
            is_deserted: network.is_deserted,
            handed_term: Default::default(),
            proposals: Semaphore::new(PROPOSAL_BYTES_WAITING_MAX),
            own_reads: Coalescer::new(),
            follower_reads: Coalescer::new(),
            fault: network.fault,
            disagreement: Default::default(),
            rooms: Default::default(),
        });
        let tasks = Arc::new(Tasks::start(&inner, announcer));
        Replica { inner, tasks }
    }
}

/// Translates openraft's error. An entry that cannot be applied is not damage.
fn start_error(store: &dyn Store, why: String) -> OpenError {
    if let Some((_, why)) = why.split_once(POISON).or_else(|| why.split_once(TOO_OLD)) {
        return OpenError::Poisoned { path: store.path(), why: why.to_owned() };
    }
    match why.split_once(BEYOND) {
        Some((_, beyond)) => OpenError::Beyond { path: store.path(), why: beyond.to_owned() },
        None => damaged(store, why),
    }
}

/// Logs which entry was being applied when the last process of this replica ended. A process may be killed at any
/// entry. So an operator has to act only if the same entry is logged again.
fn log_interrupted_entry(store: &dyn Store) {
    // If the note cannot be read, the store reports its own error.
    let index = store.noted_applying().unwrap_or(0);
    if index > 0
        && let Ok(Some(LogRecord { payload: Some(Payload::Batch(batch)), .. })) = skips::read_entry(store, index)
    {
        let entry = describe::entry(index, &batch);
        tracing::warn!("this controller ended while it applied {entry}. If it crashes there again: {}", remedy(index));
    }
}

fn damaged(store: &dyn Store, why: String) -> OpenError {
    OpenError::Damaged { path: store.path(), why }
}

fn io_error(store: &dyn Store, error: io::Error) -> OpenError {
    OpenError::Io { path: store.path(), why: error.to_string() }
}

/// Fails if the feature level in force is newer than this program, which then could not apply new entries. This comes
/// before the rows are loaded, because rows of a newer level may look like damage.
fn check_level(store: &dyn Store, understands: u32) -> Result<(), OpenError> {
    let meta = store.rows().get(Table::Meta, &[]).map_err(|error| damaged(store, error.to_string()))?;
    let level = meta.map_or(0, |meta| MetaOutline::level(&meta));
    if level <= understands {
        return Ok(());
    }
    Err(OpenError::TooNew { path: store.path(), level, understands })
}

/// Checks that the store belongs to this replica. A store without an identity gets this one.
fn claim(store: &dyn Store, identity: &Identity) -> Result<(), OpenError> {
    let state = store.state();
    let same = |found: &Identity| {
        (found.cluster_id, found.replica) == (identity.cluster_id, identity.replica)
            && found.generation <= identity.generation
    };
    let found = match &state.identity {
        _ if state.store_id != identity.store_id => "another store".to_owned(),
        Some(found) if !same(found) => describe_identity(found),
        Some(found) if found == identity => return Ok(()),
        Some(_) | None => return store.set_identity(identity).map_err(|error| io_error(store, error)),
    };
    Err(OpenError::AnotherIdentity { path: store.path(), found, expected: describe_identity(identity) })
}

fn describe_identity(identity: &Identity) -> String {
    let cluster = hex::encode(&identity.cluster_id[..4]);
    format!(
        "replica {} ({}) of cluster {cluster}…, generation {}",
        identity.replica, identity.name, identity.generation
    )
}

fn network(timers: &Timers, identity: Identity, transport: Arc<dyn Transport>, state: &ReplicatedState) -> Network {
    Network {
        transport,
        identity,
        append_timeout: Duration::from_millis(timers.append_ms_max),
        copy_silence_max: Duration::from_millis(timers.copy_silence_ms_max),
        copies: Arc::default(),
        store_blocks: state.store.blocks(),
        fault: state.fault.clone(),
        acknowledgements: Arc::default(),
        patience: Arc::new(Patience::new(Duration::from_millis(timers.election_ms))),
        is_deserted: Arc::default(),
    }
}

fn raft_config(options: &Options) -> Result<Config, OpenError> {
    let timers = &options.timers;
    if timers.election_ms < timers.heartbeat_ms * 3 {
        return Err(OpenError::Options("the election time-out is shorter than three heartbeats".into()));
    }
    let config = Config {
        cluster_name: "muster".into(),
        // `election` sends the heartbeats and starts the elections.
        enable_tick: false,
        enable_elect: false,
        // These three only say how long an answer may take.
        heartbeat_interval: HEARTBEAT_ANSWER_MS_MAX,
        election_timeout_min: VOTE_MS_MAX,
        election_timeout_max: VOTE_MS_MAX + 1,
        // A leader that restarts must win an election first, because its rows may be behind.
        enable_leader_restore: Some(false),
        max_payload_entries: APPEND_ENTRIES_MAX,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(options.snapshot_every.max(1)),
        // `log_purge` starts the purges.
        max_in_snapshot_log_to_keep: u64::MAX,
        replication_lag_threshold: options.snapshot_every.max(1).saturating_mul(2),
        api_channel_size: Some(CORE_QUEUE_MAX),
        ..Config::default()
    };
    config.validate().map_err(|error| OpenError::Options(error.to_string()))
}
