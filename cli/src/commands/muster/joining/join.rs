//! `muster join`: gets this host's configuration and certificates, and starts its daemon. May be repeated.

use std::path::Path;

use muster_channel::joining::{Enrollment, JoinToken};
use muster_channel::tls::Role;
use muster_channel::{Home, SITE_CONF};
use muster_proto::wire::Enrolled;

use super::super::REPORTER;
use super::super::command_line::{Arguments, Subcommand, flag, valued};
use super::store::{News, lock, store};
use super::unit::{self, Unit};
use super::{applicant, confirm, report};
use crate::connect::{Site, block_on};

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("join", |it| report(run(it)))
    .about("[TOKEN]", "get this host's configuration and certificates, and start its daemon")
    .options(&[
        valued("token-file", "FILE", "read the token from FILE, so that other users cannot see it in the list of processes"),
        valued("name", "NAME", "this host's name in NodeName or SlurmctldHost, if it differs from the host name"),
        flag("no-start", "store the files, and do not start the daemon"),
    ])
    .details("TOKEN is what muster init or muster token create printed; - reads it from standard input. The command may be repeated.")];

fn run(arguments: &Arguments<'_>) -> Result<String, String> {
    let token = match (arguments.value("token-file"), arguments.operands.first().copied()) {
        (Some(path), _) | (None, Some(path @ "-")) => JoinToken::read(Path::new(path)),
        (None, Some(token)) => JoinToken::parse(token),
        (None, None) => return Err("a token is missing. Try \"muster join --help\"".to_owned()),
    };
    let name = arguments.value("name").unwrap_or_default();
    join(&token.map_err(|why| why.to_string())?, name, !arguments.has("no-start"))
}

/// Returns one line for the operator.
pub(super) fn join(token: &JoinToken, name: &str, start: bool) -> Result<String, String> {
    let applicant = applicant(name);
    let locked = lock(&applicant.home)?;
    let enrollment = block_on(applicant.join_or_renew(token)).map_err(|why| why.to_string())?;
    let news = store(&applicant.home, &enrollment)?;
    // The daemons take the lock too.
    drop(locked);
    let Enrollment { cluster, enrolled, void_token, .. } = &enrollment;
    if let Some(why) = void_token {
        REPORTER.info(&format!("{why}\nthis host has joined before, and keeps its role"));
    }
    if Path::new(SITE_CONF).exists() && news.identity && !applicant.home.pair(Role::Replica).0.exists() {
        let advice = match enrolled.node.is_empty() {
            true => "While Slurm's users need it, select Muster with: eval \"$(muster env)\"",
            false => "If it is Slurm's, rename it, and restart muster-noded",
        };
        REPORTER.info(&format!("{SITE_CONF} exists, and is read instead of the cluster's copy. {advice}"));
    }
    if start {
        start_units(enrolled, news)?;
    }
    let role = role(&applicant.home, enrolled);
    Ok(match news.identity || news.configuration {
        true => format!("joined cluster {cluster} as {role}\n"),
        false => format!("unchanged: this host has joined cluster {cluster} as {role} already\n"),
    })
}

fn start_units(enrolled: &Enrolled, news: News) -> Result<(), String> {
    let start = |unit: Unit, program: &str| match unit.is_installed() {
        true => unit.start(news.identity).map(|()| true),
        false => {
            REPORTER.info(&format!("{} is not installed: start {program} yourself", unit.0));
            Ok(false)
        }
    };
    if !enrolled.controller.is_empty() && start(unit::CONTROLLER, "muster-controller")? {
        confirm::votes(&enrolled.controller)?;
    }
    if !enrolled.node.is_empty() {
        return if start(unit::NODED, "muster-noded")? { confirm::is_registered(&enrolled.node) } else { Ok(()) };
    }
    if enrolled.controller.is_empty() && Site::read().is_ok_and(|site| site.config.signs_with_key()) {
        start(unit::SACKD, "\"muster-noded sackd\"")?;
    }
    if enrolled.controller.is_empty() && unit::NODED.is_installed() {
        REPORTER.info("no NodeName line names this host, so muster-noded is not started. See --name");
    }
    start_renewal()
}

/// A node daemon keeps the host's copy current. Other hosts need the timer.
pub(super) fn start_renewal() -> Result<(), String> {
    if unit::RENEW.is_installed() { unit::RENEW.start(false) } else { Ok(()) }
}

fn role(home: &Home, enrolled: &Enrolled) -> String {
    match (&enrolled.controller[..], &enrolled.node[..]) {
        ("", "") if home.pair(Role::Replica).0.exists() => "a controller".to_owned(),
        ("", "") => "a login host".to_owned(),
        ("", node) => format!("node {node}"),
        (controller, "") => format!("controller {controller}"),
        (controller, node) => format!("controller {controller} and node {node}"),
    }
}
