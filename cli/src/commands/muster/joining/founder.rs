//! What `muster init` does on a freshly installed host: makes the authority, starts the controller, prints tokens.

use std::path::Path;

use muster_channel::Home;
use muster_channel::joining::{Enrollment, HostKeys};
use muster_channel::tls::{AUTHORITY_DAYS, Authority, Identity, MEMBER_DAYS, Role};
use muster_dialect::conf::public_files;
use muster_proto::durable::{ConfigFiles, JoinRole};
use muster_proto::wire::Enrolled;

use super::super::REPORTER;
use super::super::ping::{Answer, ping};
use super::store::{lock, store};
use super::token::{self, Wish};
use super::{join, unit};
use crate::connect::{Site, block_on, host_name, now_ms, wants_own_authority};

/// Starts this host's controller if its unit is installed and reads this slurm.conf. A new host is prepared first.
pub(in super::super) fn start(site: &Site, files: &ConfigFiles, name: &str) -> Result<(), String> {
    let is_the_hosts = site.files.first().is_some_and(|(path, _)| Path::new(path) == Home::of_host().slurm_conf());
    if !is_the_hosts || !unit::CONTROLLER.is_installed() {
        return Ok(());
    }
    let is_new = prepare(site, files, name)?;
    unit::CONTROLLER.start(is_new)
}

/// Makes the authority and this controller's certificate, unless the site has its own or wants none. Returns false if
/// nothing was done, because the host or the cluster is not new.
pub(in super::super) fn prepare(site: &Site, files: &ConfigFiles, name: &str) -> Result<bool, String> {
    let (home, cluster) = (Home::of_host(), &site.config.cluster_name);
    let _locked = lock(&home)?;
    if let Some(other) = home.cluster().filter(|joined| joined != cluster) {
        let home = home.path().display();
        return Err(format!(
            "this host has joined cluster {other}. To leave it, remove cluster.name, conf and pki in {home}"
        ));
    }
    let has_state = home.state_record().metadata().is_ok_and(|record| record.len() > 0);
    // The site may have had TLSType=tls/none when this host was prepared.
    let is_prepared = home.has_authority_of(cluster) || (home.belongs_to(cluster) && !wants_own_authority(site));
    if is_prepared || has_state || exists_elsewhere(site)? {
        return Ok(false);
    }
    let controller = own_name(site, name)?;
    let keys = HostKeys::read_or_make(&home).map_err(|why| why.to_string())?;
    // Users can read the copy. After `muster adopt` it is also the only source for founding.
    let is_source = Path::new(files.root()) == home.conf_copy();
    let copy = if is_source { files.clone() } else { public_files(&files.texts()).into_iter().collect() };
    let mut enrolled = Enrolled { files: Some(copy), controller, ..Enrolled::default() };
    if wants_own_authority(site) {
        add_authority(&mut enrolled, site, &keys)?;
    }
    store(&home, &Enrollment { cluster: cluster.clone(), enrolled, keys, void_token: None })?;
    if home.has_authority_of(cluster) {
        REPORTER.info(&format!(
            "created the cluster's certificate authority; keep a copy of {}",
            home.path().join("pki").display()
        ));
    }
    Ok(true)
}

/// Whether a controller belongs to a cluster already. A second authority would split it.
fn exists_elsewhere(site: &Site) -> Result<bool, String> {
    let reach = site.reach(REPORTER).map_err(|why| why.to_string())?;
    for (name, _, answer) in block_on(ping(site, &reach)) {
        match answer {
            Answer::Pong(pong) if !pong.cluster_id.is_empty() => return Ok(true),
            Answer::NotAsked(why) if site.config.signs_with_key() => return Err(why),
            Answer::NotAsked(why) => return Err(format!("{why}: start munged on this host")),
            Answer::Refused(why) => {
                let advice = "If the cluster exists, run \"muster token create controller\" there, and join with it";
                return Err(format!("controller {name} runs, and refuses this host: {why}\n{advice}"));
            }
            Answer::Pong(_) | Answer::Unresolved(_) | Answer::Hung | Answer::Unreached { .. } | Answer::None => {}
        }
    }
    Ok(false)
}

fn own_name(site: &Site, name: &str) -> Result<String, String> {
    let host = if name.is_empty() { host_name() } else { name.to_owned() };
    let line = site.config.controller_of_host(&host).map(|line| line.name.clone());
    line.ok_or_else(|| format!("no SlurmctldHost line names {host}: run this on a controller, or say --name NAME"))
}

fn add_authority(enrolled: &mut Enrolled, site: &Site, keys: &HostKeys) -> Result<(), String> {
    let (cluster, name, now_s) = (&site.config.cluster_name, &enrolled.controller, now_ms() / 1000);
    let own = Identity::new(cluster, Role::Replica, name);
    let own = own.ok_or_else(|| format!("{cluster:?} or {name:?} cannot be named in a certificate"))?;
    let authority = Authority::create(cluster, now_s, AUTHORITY_DAYS).map_err(|why| why.to_string())?;
    let authority = authority.with_addresses(site.config.controller_addresses());
    let signed = authority.sign(&own, &keys.controller.public(), now_s, MEMBER_DAYS);
    enrolled.controller_certificate = signed.map_err(|why| why.to_string())?;
    (enrolled.authority, enrolled.authority_key) = (authority.file().text(), authority.key_pem());
    let random = site.reach(REPORTER).map_err(|why| why.to_string())?.platform.random.clone();
    (enrolled.token_key, enrolled.has_token_key) = (hex::encode([random.id(), random.id()].concat()), true);
    Ok(())
}

/// Whether other hosts can join with tokens: this host was prepared, and the site has no certificates of its own.
pub(in super::super) fn invites(site: &Site) -> bool {
    let is_plain = site.config.tls_type == "tls/none";
    Home::of_host().belongs_to(&site.config.cluster_name) && (is_plain || wants_own_authority(site))
}

/// Prints the join lines of a cluster that was just founded. If this host is a node too, it joins as that.
pub(in super::super) fn invite(site: &Site) -> Result<(), String> {
    let (controllers, nodes) = (Wish::of(JoinRole::Controller), Wish::of(JoinRole::Node));
    let (for_controllers, for_nodes) = (token::create(site, &controllers)?, token::create(site, &nodes)?);
    super::super::print(&format!(
        "\nOn the other controllers, within {} hours:\n  {}\nOn nodes and login hosts, within {} hours:\n  {}\n",
        controllers.ttl_s / 3600,
        token::join_line(&for_controllers),
        nodes.ttl_s / 3600,
        token::join_line(&for_nodes),
    ));
    // Without packages, no unit tells whether this host has the node daemon.
    let may_have_noded = unit::NODED.is_installed() || !unit::CONTROLLER.is_installed();
    if site.config.node_of_host(&host_name()).is_none() || !may_have_noded {
        return join::start_renewal();
    }
    join::join(&for_nodes, "", true).map(|line| REPORTER.info(&line))
}
