//! A node without files of its own: fetches them when it starts, and keeps them current. See docs/operating/install.md.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use muster_channel::joining::{
    Applicant, Enrollment, JoinError, JoinToken, Owners, conf_servers, conf_servers_in_dns, is_due,
};
use muster_channel::outside::Lane;
use muster_channel::tls::{Role, Tls};
use muster_channel::{Home, KeyFiles, Platform};
use muster_dialect::conf::{check_found_by_dns, relocate};
use muster_proto::durable::ConfigFiles;
use tokio::sync::watch;
use tracing::{info, warn};

use super::flags::Flags;

/// The pause between two looks at the certificate is random, up to this. All nodes of a site may be due on the same day.
const RENEW_PAUSE_S_MAX: u64 = 7_200;
/// The least time between two renewals. It doubles while they fail or bring nothing new.
const RETRY_FIRST: Duration = Duration::from_secs(1);
/// A node that is refused for good, such as a revoked one, asks no more often than this.
const RETRY_MAX: Duration = Duration::from_secs(60);

/// A renewal tries one controller after the other, so it may be long.
static CERTIFICATE: Lane = Lane::new("certificate", 1).hangs_after(Duration::from_secs(120));

/// Adds the controllers that DNS names as `--conf-server`, if nothing else gives this host a configuration.
///
/// Blocks: it asks name servers.
pub(super) fn with_servers_of_dns(flags: &Flags) -> Flags {
    let has_option = flags.config.is_some() || flags.conf_server.is_some() || flags.token_file.is_some();
    let has_variable = ["SLURM_CONF", "SLURM_CONF_SERVER"].iter().any(|name| std::env::var_os(name).is_some());
    if has_option || has_variable {
        return flags.clone();
    }
    Flags { conf_server: conf_servers_in_dns(&Home::of_host()), is_server_from_dns: true, ..flags.clone() }
}

/// Fetches the files if `--token-file`, `--conf-server` or `SLURM_CONF_SERVER` says so, and then returns true. If no
/// controller answers, the files of an earlier start are used.
///
/// Blocks: it waits for controllers and writes files.
pub(super) fn fetch(flags: &Flags) -> Result<bool> {
    let has_file = flags.config.is_some() || std::env::var_os("SLURM_CONF").is_some();
    let from_variable = || std::env::var("SLURM_CONF_SERVER").ok().filter(|list| !list.is_empty() && !has_file);
    let servers = flags.conf_server.clone().or_else(from_variable).map(|list| conf_servers(&list));
    let token = flags.token_file.as_deref().map(JoinToken::read).transpose()?;
    if servers.is_none() && token.is_none() {
        return Ok(false);
    }
    let applicant = applicant(flags.node_name.clone().unwrap_or_default());
    let _locked = applicant.home.lock()?;
    // The runtime and its threads end here, before the daemon forks.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let fetched = match &token {
        Some(token) => runtime.block_on(applicant.join_or_renew(token)),
        None => runtime.block_on(applicant.renew(&servers.unwrap_or_default(), true)),
    };
    match fetched {
        Ok(enrollment) => {
            if flags.is_server_from_dns {
                check_found_by_dns(&relocate(enrollment.files(), &enrollment.cluster)).map_err(anyhow::Error::msg)?;
            }
            store(&applicant.home, &enrollment)?;
        }
        Err(why @ (JoinError::Unreachable(_) | JoinError::NoLeader)) if applicant.home.conf_copy().exists() => {
            eprintln!("muster-noded: {why}; the files of the last start are used");
        }
        Err(why) => bail!("cannot fetch the configuration: {why}"),
    }
    Ok(true)
}

/// Writes a version into the host's copy, if the host has joined `cluster`. Takes no lock: `muster join` may hold it for
/// long, and the session must not wait.
pub(super) fn update_copy(cluster: &str, version: &ConfigFiles) {
    let home = Home::of_host();
    if !home.belongs_to(cluster) {
        return;
    }
    let files = version.files.iter().map(|file| (&file.path[..], &file.text[..]));
    if let Err(why) = home.store_conf(&relocate(files, cluster)) {
        warn!("the commands of this host keep an older configuration until \"muster renew\": {why}");
    }
}

/// Renews the node's certificate and authorities when they are due or outdated, as long as the daemon runs.
pub(super) async fn renew_loop(tls: Arc<Tls>, controllers: watch::Receiver<Vec<String>>) {
    let applicant = applicant(String::new());
    let mut is_outdated = false;
    let mut retry = RETRY_FIRST;
    loop {
        let (copy, controllers) = (applicant.clone(), controllers.borrow().clone());
        let renewed = CERTIFICATE
            .call("its file or a controller", Duration::MAX, move || renew_if_due(&copy, &controllers, is_outdated))
            .await;
        match renewed.unwrap_or_else(|why| Err(why.into())) {
            Ok(true) => {
                info!("this node's certificate was renewed");
                retry = RETRY_FIRST;
            }
            Ok(false) => {}
            Err(why) => warn!("cannot renew this node's certificate, and will try again: {why:#}"),
        }
        tls.clone().refresh().await;
        if is_outdated {
            tokio::time::sleep(retry).await;
            retry = RETRY_MAX.min(retry * 2);
        }
        let pause = Duration::from_secs(60 + applicant.platform.random.below(RENEW_PAUSE_S_MAX));
        is_outdated = tokio::time::timeout(pause, tls.until_outdated()).await.is_ok();
    }
}

/// Returns whether a file has changed. Takes no lock, because the key stays the same. Its own runtime, because munge may
/// block as it does in a command.
///
/// Blocks: it reads and writes the certificate's files.
fn renew_if_due(applicant: &Applicant, controllers: &[String], is_outdated: bool) -> Result<bool> {
    if !is_outdated && !is_due(&applicant.home, Role::Node, now_s()) {
        return Ok(false);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let Enrollment { enrolled, keys, .. } = runtime.block_on(applicant.renew(controllers, false))?;
    keys.store(&applicant.home, &enrolled, Owners::default(), now_s()).context("cannot store it")
}

fn store(home: &Home, enrollment: &Enrollment) -> std::io::Result<()> {
    enrollment.keys.store(home, &enrollment.enrolled, Owners::default(), now_s())?;
    home.store_conf(&relocate(enrollment.files(), &enrollment.cluster))?;
    home.store_cluster(&enrollment.cluster).map(drop)
}

fn applicant(name: String) -> Applicant {
    Applicant { home: Home::of_host(), keys: KeyFiles::of_host(), platform: Platform::real(), name }
}

fn now_s() -> u64 {
    (Platform::real().wall_ms)() / 1000
}
