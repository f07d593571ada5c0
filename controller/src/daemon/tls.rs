//! This controller's certificates, if the site uses TLS.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use muster_channel::Platform;
use muster_channel::joining::{rename_controller, renew_controller};
use muster_channel::outside::Lane;
use muster_channel::tls::{Addresses, Role, Tls, TlsSite};
use muster_model::cluster::Cluster;

use super::plan::Plan;

const RENEW_EVERY: Duration = Duration::from_secs(3600);

/// After a restore, this host may have the files of another controller. They include the key of the cluster's authority.
///
/// Blocks: it reads and writes the certificate.
pub(super) fn take_own_name(plan: &Plan) -> Result<()> {
    let Some(home) = site(plan).home().filter(|home| home.authority_key().exists()) else { return Ok(()) };
    let failed = "the snapshot was restored, but this controller has no certificate";
    let _locked = home.lock().context(failed)?;
    if rename_controller(&home, &plan.name, plan.config.controller_addresses(), (Platform::real().wall_ms)() / 1000)
        .context(failed)?
    {
        println!("{}: replaced by a certificate for {}", home.pair(Role::Replica).0.display(), plan.name);
    }
    Ok(())
}

/// Refuses a restore that would turn TLS off. A new host has no marker, but nodes get keys only from the cluster's own CA.
///
/// Blocks: it looks for the certificates.
pub(super) fn check_kept(cluster: &Cluster, plan: &Plan) -> Result<(), String> {
    let had_tls = cluster.nodes.iter().any(|node| !node.row.key.is_empty());
    if !had_tls || !plan.config.tls_type.is_empty() || site(plan).home().is_some() {
        return Ok(());
    }
    Err("the cluster has used TLS, and this host lacks its certificates. Put cluster.name and your copy of pki into \
         /var/lib/muster first. To run without TLS, set TLSType=tls/none"
        .to_owned())
}

fn site(plan: &Plan) -> TlsSite<'_> {
    TlsSite {
        tls_type: &plan.config.tls_type,
        parameters: &plan.config.tls_parameters,
        slurm_conf: &plan.conf_path,
        cluster: &plan.config.cluster_name,
        owners: &[],
    }
}

/// Renews certificates of the cluster's own authority, as long as the controller runs.
pub(super) async fn renew_loop(tls: Arc<Tls>, addresses: Addresses) {
    static RENEWAL: Lane = Lane::new("the controller's certificate", 1);
    let Some(home) = tls.home() else { return };
    loop {
        let files = home.clone();
        let addresses = addresses.clone();
        let renew = move || {
            renew_controller(&files, addresses, (Platform::real().wall_ms)() / 1000).map_err(|why| why.to_string())
        };
        let renewed = RENEWAL.call(home.path().display().to_string(), Duration::MAX, renew).await;
        match renewed.unwrap_or_else(|why| Err(why.to_string())) {
            Ok(true) => tracing::info!("this controller's certificate was renewed"),
            Ok(false) => {}
            Err(why) => tracing::warn!("cannot renew this controller's certificate: {why}"),
        }
        tokio::time::sleep(RENEW_EVERY).await;
    }
}
