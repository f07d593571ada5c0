//! `muster renew`: refreshes this host's copy of the configuration, and its certificates if they are due.

use muster_channel::joining::renew_controller;

use super::super::command_line::Subcommand;
use super::store::{lock, store};
use super::{applicant, report};
use crate::connect::{Site, block_on, now_ms};

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("renew", |_| report(renew()))
    .about("", "refresh this host's copy of the configuration, and its certificates")];

fn renew() -> Result<String, String> {
    let applicant = applicant("");
    let home = &applicant.home;
    if home.cluster().is_none() {
        return Err("this host has not joined a cluster: see \"muster join --help\"".to_owned());
    }
    let _locked = lock(home)?;
    let addresses = Site::read().map(|site| site.config.controller_addresses()).unwrap_or_default();
    // First, because it needs no cluster, and the cluster may need it.
    let own = renew_controller(home, addresses, now_ms() / 1000).map_err(|why| why.to_string())?;
    let site = match home.conf_copy() {
        copy if copy.exists() => Site::read_all_from(&copy.to_string_lossy()),
        _ => Site::read(),
    };
    let controllers = site.map_err(|why| why.to_string())?.controllers();
    let controllers: Vec<String> = controllers.into_iter().map(|(_, address)| address).collect();
    let enrollment = block_on(applicant.renew(&controllers, false)).map_err(|why| why.to_string())?;
    let news = store(home, &enrollment)?;
    let word = |is_new| if is_new { "renewed" } else { "unchanged" };
    Ok(format!(
        "configuration version {}: {}; certificates: {}\n",
        enrollment.enrolled.version,
        word(news.configuration),
        word(own || news.identity)
    ))
}
