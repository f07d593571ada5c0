//! Which authentication and which certificates are used. See [`Protection`].

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Result, anyhow};
use muster_channel::tls::{Protected, ProtectedDaemon, Protection, Role, TlsMarker};
use muster_channel::{KeyFiles, Platform, RunFolder};
use muster_controller::{Fallback, TryStart, read_config};
use muster_dialect::conf::{self, Config, Parsed};
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::Need;

use super::plan::Plan;
use super::start_config::is_copy;

/// Reads the files as SlurmUser, who must also be able to read renewed ones.
pub(super) async fn protect(plan: &Plan, platform: &Platform) -> Result<Protected> {
    let wanted = protection_of(&plan.config);
    let own = own_files(plan).map(|own| own.readable().map(protection_of));
    // May wait: the controller does not serve yet.
    let earlier = own.and_then(|own| wanted.fallback(own, &record(plan)));
    let daemon =
        daemon(&plan.config, &plan.name, &plan.conf_path, &plan.state_dir, vec![&plan.listen, &plan.replica_listen]);
    let protected = wanted.protect(&daemon, earlier, platform).await.map_err(|why| anyhow!(why))?;
    if protected.credentials.name() == "auth/none" {
        tracing::warn!("AuthType=auth/none: every client that can connect may claim any identity");
    }
    Ok(protected)
}

/// The file with the settings of the last start.
pub(super) fn record(plan: &Plan) -> PathBuf {
    plan.state_dir.join("protection")
}

/// `None`: the settings of the plan are used.
pub(super) fn fallback(plan: &Plan, protected: &Protected) -> Option<Fallback> {
    let why = format!(
        "{}. This controller keeps the authentication and TLS of its last start: \
         run \"muster config rollback\", or correct the cause and restart it",
        protected.fault.as_ref()?
    );
    tracing::error!("{why}");
    let (wanted, used) = (protection_of(&plan.config), protected.protection.clone());
    let need = if wanted.has_tls_of(&used) { Need::Authentication } else { Need::Certificates };
    let lacks = wanted.may_exceed(&used).then_some(need);
    let own = own_files(plan)?;
    let is_ended_by = move |files: &ConfigFiles| {
        conf::on_host(&files.texts(), &own).config.is_some_and(|config| protection_of(&config) == used)
    };
    Some(Fallback { why, lacks, is_ended_by: Arc::new(is_ended_by) })
}

pub(super) fn try_start(plan: &Plan) -> TryStart {
    let (name, path) = (plan.name.clone(), plan.conf_path.clone());
    let state_dir = plan.state_dir.clone();
    let listen = [plan.listen.clone(), plan.replica_listen.clone()];
    Arc::new(move |files| {
        // May wait: the caller runs it in a lane.
        let own = if is_copy(&path) { Parsed::NONE } else { read_config(&path) };
        let Some(config) = conf::on_host(&files.texts(), &own).config else { return Ok(()) };
        protection_of(&config).check_for(&daemon(&config, &name, &path, &state_dir, vec![&listen[0], &listen[1]]))
    })
}

/// Only root can make a folder in /run. If this fails, [`protect`] reports it.
pub(super) fn prepare_run_folder(plan: &Plan) {
    if plan.config.accepts_key() {
        let _ = run_folder(&plan.config, &plan.name).make(Some(plan.user.uid.as_raw()));
    }
}

/// The host's own files, if the controller starts with a stored version. A copy of a version has nothing local.
fn own_files(plan: &Plan) -> Option<Parsed> {
    let own = plan.beside_stored.as_ref()?;
    Some(if is_copy(&plan.conf_path) { Parsed::NONE } else { own.clone() })
}

fn protection_of(config: &Config) -> Protection {
    Protection {
        auth_type: config.auth_type.clone(),
        accepts_both: config.accepts_both(),
        auth_info: config.auth_info.clone(),
        tls_type: config.tls_type.clone(),
        tls_parameters: config.tls_parameters.clone(),
    }
}

fn daemon<'a>(
    config: &'a Config,
    name: &'a str,
    slurm_conf: &'a Path,
    state_dir: &Path,
    listen: Vec<&'a str>,
) -> ProtectedDaemon<'a> {
    ProtectedDaemon {
        role: Role::Replica,
        name,
        cluster: &config.cluster_name,
        slurm_conf,
        keys: KeyFiles::beside(slurm_conf).owned_by(&config.slurm_user),
        folder: run_folder(config, name),
        listen,
        others: config.daemon_addresses(),
        tls_marker: TlsMarker::in_folder(state_dir),
    }
}

fn run_folder(config: &Config, name: &str) -> RunFolder {
    RunFolder::of(&config.cluster_name, "controller", name)
}
