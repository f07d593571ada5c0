//! The configuration in force, and its history.

use std::collections::BTreeSet;

use muster_dialect::conf::show::{Runtime, show};
use muster_dialect::conf::{fingerprints, public_files};
use muster_dialect::errno;
use muster_model::cluster::Cluster;
use muster_proto::durable::Logging;
use muster_proto::wire::{ConfigText, ConfigVersionInfo, ConfigVersionList, ConfigVersions, KeyValue};
use prost::Message;
use sha2::{Digest, Sha256};

use crate::config::LEVEL_OF_0_6;
use crate::context::{AdminHosts, ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal};

/// Keys as `scontrol show config` prints them. The command formats dates, because it knows the user's time zone.
pub(crate) async fn config_text(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
) -> Result<ConfigText, Refusal> {
    let in_force = member.config().ok_or_else(|| Refusal::slurm(errno::ESLURM_DISABLED))?;
    let conf = &in_force.conf;
    let uid_of = async |name: &str| controller.users.by_name(name).await.ok().flatten().map(|user| user.uid);
    let next_job_id = member.local.read(|cluster| cluster.meta().next_job_id);
    let runtime = Runtime {
        conf_path: in_force.files.files.first().map(|file| file.path.clone()).unwrap_or_default(),
        version: muster_dialect::SLURM_VERSION.to_owned(),
        // In milliseconds.
        boot_time: controller.boot_ms().to_string(),
        hash: "Match".to_owned(),
        next_job_id,
        slurm_user_uid: uid_of(&conf.slurm_user).await,
        slurmd_user_uid: uid_of(&conf.slurmd_user).await,
        controllers: controllers(controller, member),
        ..Runtime::default()
    };
    let logging = member.local.read(|cluster| cluster.meta().logging.clone()).unwrap_or_default();
    let keys = show(conf, &runtime).into_iter().map(|(key, value)| as_changed(key, value, &logging)).collect();
    // The files are for nodes and clients without configuration files ("configless").
    let files = if gets_secrets(controller, member, caller) { &in_force.files } else { in_force.public_files() };
    let files = Some(files.clone());
    let runtime_changes = if caller.admin { member.local.read(Cluster::runtime_changes) } else { Vec::new() };
    Ok(ConfigText {
        keys,
        files,
        version: in_force.version,
        now_ms: member.now_ms(),
        runtime_changes,
        // The commands of 0.6.0 read it.
        reads_topology_yaml: true,
        node_places: member.local.read(Cluster::node_places),
    })
}

/// Only a caller who may change the configuration gets all of it. Root of a compute node must not get the keys to the others.
pub(crate) fn gets_secrets(controller: &ControllerContext, member: &ReplicaContext, caller: &Caller) -> bool {
    // The commands of 0.6.0 show no certificate when they read the files that they are about to change.
    if member.local.read(|cluster| cluster.meta().feature_level) <= LEVEL_OF_0_6 {
        return caller.admin;
    }
    AdminHosts::of(controller, member).require(caller).is_ok()
}

/// With what `scontrol setdebug` and `setdebugflags` have changed.
fn as_changed(key: String, value: String, logging: &Logging) -> KeyValue {
    let value = match key.as_str() {
        "SlurmctldDebug" if !logging.level.is_empty() => logging.level.clone(),
        "DebugFlags" if !logging.flags.is_empty() => {
            let configured = value.split(',').filter(|flag| *flag != "(null)");
            let mut flags: BTreeSet<&str> = configured.chain(logging.flags.keys().map(String::as_str)).collect();
            flags.retain(|flag| logging.flags.get(*flag) != Some(&false));
            if flags.is_empty() { "(null)".to_owned() } else { Vec::from_iter(flags).join(",") }
        }
        _ => value,
    };
    KeyValue { key, value }
}

/// Each controller of the configuration, and whether it is a member that answers.
fn controllers(controller: &ControllerContext, member: &ReplicaContext) -> Vec<(String, bool)> {
    let configured = member.config().map(|it| it.conf.slurmctld_hosts.clone()).unwrap_or_default();
    let replicas = super::replicas(controller, member).replicas;
    let is_up = |name: &str| replicas.iter().any(|it| it.name == name && it.role != "unreachable");
    configured.into_iter().map(|host| (host.name.clone(), is_up(&host.name))).collect()
}

/// All stored versions, or the files of one.
pub(crate) fn config_versions(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
    request: &ConfigVersions,
) -> Result<ConfigVersionList, Refusal> {
    caller.require_admin()?;
    let rows: Vec<_> = member.local.read(|cluster| cluster.configs.iter().cloned().collect());
    if request.show != 0 {
        let row = rows.into_iter().find(|row| row.version == request.show);
        let row =
            row.ok_or_else(|| Refusal::with(errno::SLURM_ERROR, format!("no configuration version {}", request.show)))?;
        let mut files = row.files.unwrap_or_default();
        if !gets_secrets(controller, member, caller) {
            files = public_files(&files.texts()).into_iter().collect();
        }
        return Ok(ConfigVersionList { versions: Vec::new(), files: Some(files) });
    }
    let info = |row: &muster_proto::durable::ConfigRow| ConfigVersionInfo {
        version: row.version,
        applied_ms: row.applied_ms,
        by_uid: row.by_uid,
        hash: Sha256::digest(row.files.clone().unwrap_or_default().encode_to_vec()).to_vec().into(),
        by_user: row.by_user.clone(),
        host: row.host.clone(),
        source: row.source.clone(),
        why: row.why.clone(),
        fingerprints: fingerprints(row.files.iter().flat_map(|files| files.iter())),
    };
    Ok(ConfigVersionList { versions: rows.iter().map(info).collect(), files: None })
}
