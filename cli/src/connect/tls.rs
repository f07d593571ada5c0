//! Network connections of commands, with TLS if the site requires it.

use std::path::Path;

use muster_channel::tls::{Role, Tls, TlsError, TlsSite};
use muster_channel::{Home, Platform};
use nix::unistd::{User, geteuid};

use super::site::Site;

/// The network that the site has configured. Without TLS, no file is read.
///
/// # Errors
/// The CA file, or the user's own certificate, cannot be used.
pub(super) fn platform(site: &Site) -> Result<Platform, TlsError> {
    let (config, platform) = (&site.config, Platform::real());
    if let Some(other) = &site.other {
        if other.authorities.is_empty() {
            return Ok(platform);
        }
        let tls = Tls::of_other_cluster(site.name(), &other.authorities, &platform)?;
        return Ok(platform.with_tls(Some(&tls)));
    }
    let plain = config.tls_parameters.get("muster_clients").is_some_and(|clients| clients == "plain");
    if plain || !settings(site, &[]).is_used() {
        return Ok(platform);
    }
    // The name service is asked only where that is needed: it would cost a submit more than its request.
    let own = geteuid();
    let has_certificate = config.tls_parameters.contains_key("muster_client_cert_file");
    let user = has_certificate.then(|| User::from_uid(own).ok().flatten()).flatten();
    let user = user.map_or_else(|| own.to_string(), |user| user.name);
    let load = |owners: &[u32]| settings(site, owners).command(&user, &platform);
    let tls = load(&[own.as_raw()]).or_else(|why| match User::from_name(&config.slurm_user) {
        Ok(Some(slurm_user)) => load(&[slurm_user.uid.as_raw(), own.as_raw()]),
        Ok(None) | Err(_) => Err(why),
    })?;
    Ok(platform.with_tls(tls.as_ref()))
}

/// Connections that show the certificate with which this host has joined. `None`: this user can read none.
pub(super) fn of_host(cluster: &str) -> Option<Platform> {
    let (home, platform) = (Some(Home::of_host()).filter(|home| home.has_authority_of(cluster))?, Platform::real());
    let tls = [Role::Replica, Role::Node].into_iter().find_map(|role| Tls::of_home(&home, role, &platform).ok()?)?;
    Some(platform.with_tls(Some(&tls)))
}

/// Whether the site leaves its certificates to `muster init` and `muster join`.
pub(crate) fn wants_own_authority(site: &Site) -> bool {
    settings(site, &[]).wants_own_authority()
}

fn settings<'a>(site: &'a Site, owners: &'a [u32]) -> TlsSite<'a> {
    TlsSite {
        tls_type: &site.config.tls_type,
        parameters: &site.config.tls_parameters,
        slurm_conf: Path::new(site.files.first().map_or("", |(path, _)| path.as_str())),
        cluster: &site.config.cluster_name,
        owners,
    }
}
