//! `muster init`: founds a cluster, once and on one controller.

use std::sync::Arc;

use muster_channel::tls::NO_CERTIFICATES_ADVICE;
use muster_dialect::errno;
use muster_proto::durable::{AdmitReplica, Batch, ConfigFiles, FoundCluster, Origin, command};
use muster_proto::wire::{InitCluster, Joined, reply};
use muster_raft_store::{Compactions, Identity};

use super::call::ApiResult;
use super::change::answer_of;
use super::reconfigure::check;
use crate::config;
use crate::context::{ControllerContext, ReplicaContext};
use crate::join::start_replica;
use crate::propose::leader_command;
use crate::request::{Caller, Refusal};
use crate::settings::VERSION;

/// The founder's replica id: the first that is assigned.
const FOUNDER: u64 = 1;
/// The generation of a new cluster. Forced recovery raises it.
const FIRST_GENERATION: u64 = 1;

/// Founds the cluster here. A repeated request gets the same answer.
pub(super) async fn found(controller: &Arc<ControllerContext>, caller: &Caller, request: InitCluster) -> ApiResult {
    caller.require_admin()?;
    let (controller, cluster_id) = (controller.clone(), cluster_id(caller, &request)?);
    // The task goes on if the client gives up. Otherwise the store would stay open, and a repeat could not open it.
    let origin = caller.origin("");
    let founding = muster_channel::spawn(async move { found_once(&controller, cluster_id, origin, request).await });
    founding.await.map_err(|why| Refusal::with(errno::ESLURM_INTERNAL, why.to_string()))?
}

async fn found_once(
    controller: &Arc<ControllerContext>,
    cluster_id: [u8; 16],
    origin: Origin,
    request: InitCluster,
) -> ApiResult {
    let _joining = controller.joining.lock().await;
    if let Some(member) = controller.member() {
        // An earlier request may have been interrupted between its two steps.
        if member.local.identity.cluster_id == cluster_id || !is_founded(&member) {
            finish(controller, &member, origin, request).await?;
            return Ok(joined(&member));
        }
        return Err(Refusal::with(errno::ESLURM_ALREADY_DONE, "this controller belongs to a cluster already"));
    }
    if let Some(problem) = controller.health.store_problem() {
        let why = format!("no cluster was created, because this controller has had one: {}", problem.why);
        return Err(Refusal::with(errno::SLURM_ERROR, why));
    }
    check(&files(controller, &request), controller)?;
    check_tls(controller, &files(controller, &request))?;
    super::extensions::check(controller, &files(controller, &request), true).await?;
    let identity = Identity {
        cluster_id,
        generation: FIRST_GENERATION,
        replica: FOUNDER,
        store_id: controller.store.borrow().id,
        name: controller.name().to_owned(),
    };
    let member = start_replica(controller, identity, Compactions::On).await;
    let member = member.map_err(|why| Refusal::with(errno::SLURM_ERROR, why.to_string()))?;
    finish(controller, &member, origin, request).await?;
    controller.set_member(member.clone());
    Ok(joined(&member))
}

/// Without TLS, nodes cannot authenticate a controller. So a new cluster needs TLS, or an explicit `TLSType=tls/none`.
fn check_tls(controller: &ControllerContext, files: &ConfigFiles) -> Result<(), Refusal> {
    // Only the daemon takes its network from the files. A controller within a test is given one.
    let is_daemon = controller.settings.try_start.is_some();
    let is_turned_off = config::parse(files).config.is_some_and(|config| config.tls_type == "tls/none");
    if controller.uses_tls() || is_turned_off || !is_daemon {
        return Ok(());
    }
    let why = format!("no cluster was created, because this controller runs without TLS. {NO_CERTIFICATES_ADVICE}");
    Err(Refusal::with(errno::SLURM_ERROR, why))
}

/// The id that the client chose, or the id of its request, which a repeat has too.
fn cluster_id(caller: &Caller, request: &InitCluster) -> Result<[u8; 16], Refusal> {
    let bytes = if request.cluster_id.is_empty() { caller.request_id() } else { &request.cluster_id[..] };
    bytes.try_into().map_err(|_| Refusal::slurm(errno::SLURM_UNEXPECTED_MSG_ERROR))
}

fn files(controller: &ControllerContext, request: &InitCluster) -> ConfigFiles {
    let given = request.files.clone().filter(|files| !files.files.is_empty());
    given.unwrap_or_else(|| controller.settings.files.clone())
}

fn is_founded(member: &ReplicaContext) -> bool {
    member.local.read(|cluster| cluster.is_founded())
}

/// Makes this replica Raft's first member. The first commands create the cluster with its configuration, and admit this replica.
async fn finish(
    controller: &Arc<ControllerContext>,
    member: &Arc<ReplicaContext>,
    origin: Origin,
    request: InitCluster,
) -> Result<(), Refusal> {
    if is_founded(member) {
        return Ok(());
    }
    let identity = &member.local.identity;
    let level = controller.settings.feature_level();
    let found = FoundCluster {
        cluster_id: identity.cluster_id.to_vec().into(),
        cluster_name: controller.cluster().to_owned(),
        generation: identity.generation,
        config: Some(files(controller, &request)),
        feature_level: level,
    };
    let admit = AdmitReplica {
        name: identity.name.clone(),
        address: controller.replica_address.clone(),
        store_id: identity.store_id.to_vec().into(),
        client_address: controller.client_address.clone(),
        feature_level: level,
        version: VERSION.to_owned(),
        predecessor: 0,
    };
    // The history of the configuration names the user and the host of `muster init`.
    let mut founding = leader_command(command::Body::FoundCluster(found));
    founding.origin = founding.origin.map(|leader| Origin { uid: origin.uid, host: origin.host, ..leader });
    let first = Batch {
        stamp_ms: (controller.platform.wall_ms)(),
        time_corrections: 0,
        feature_level: level,
        generation: identity.generation,
        commands: vec![founding, leader_command(command::Body::AdmitReplica(admit))],
    };
    let proposed = member.local.replica.found(first, controller.replica_address.clone()).await?;
    let mut replica = 0;
    for outcome in proposed.outcomes {
        replica = answer_of(outcome)?.replica;
    }
    if replica != identity.replica {
        let why = format!("the founder became replica {replica} instead of {}", identity.replica);
        return Err(Refusal::with(errno::ESLURM_INTERNAL, why));
    }
    Ok(())
}

fn joined(member: &ReplicaContext) -> reply::Body {
    let identity = &member.local.identity;
    reply::Body::Joined(Joined {
        replica: identity.replica,
        cluster_id: identity.cluster_id.to_vec().into(),
        generation: identity.generation,
        ..Joined::default()
    })
}
