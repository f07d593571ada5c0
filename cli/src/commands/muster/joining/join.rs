//! `muster join`: gets this host's configuration and certificates, and starts its daemon. May be repeated.

use std::path::Path;

use muster_channel::joining::{Enrollment, JoinToken};
use muster_channel::tls::Role;
use muster_channel::{Home, SITE_CONF};
use muster_dialect::options::Opt;
use muster_proto::wire::Enrolled;

use super::super::REPORTER;
use super::super::command_line::{Arguments, Subcommand, flag, valued};
use super::store::{News, lock, store};
use super::unit::{self, Unit};
use super::{applicant, confirm, report};
use crate::connect::{Site, block_on};

pub(super) const TOKEN_FILE: Opt = valued(
    "token-file",
    "FILE",
    "read the token from FILE, so that other users cannot see it in the list of processes",
);
pub(super) const NAME: Opt =
    valued("name", "NAME", "this host's name in NodeName or SlurmctldHost, if it differs from the host name");

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("join", |it| report(run(it)))
    .about("[TOKEN]", "get this host's configuration and certificates, and start its daemon")
    .options(&[TOKEN_FILE, NAME, flag("no-start", "store the files, and do not start the daemon")])
    .details("TOKEN is what muster init or muster token create printed; - reads it from standard input. The command may be repeated.")];

fn run(arguments: &Arguments<'_>) -> Result<String, String> {
    join(&token_of(arguments)?, arguments.value("name").unwrap_or_default(), !arguments.has("no-start"))
}

pub(super) fn token_of(arguments: &Arguments<'_>) -> Result<JoinToken, String> {
    let token = match (arguments.value("token-file"), arguments.operands.first().copied()) {
        (Some(path), _) | (None, Some(path @ "-")) => JoinToken::read(Path::new(path)),
        (None, Some(token)) => JoinToken::parse(token),
        (None, None) => return Err(format!("a token is missing. Try \"muster {} --help\"", arguments.subcommand.name)),
    };
    token.map_err(|why| why.to_string())
}

/// Gets this host's files, and stores them.
pub(super) fn enroll(token: &JoinToken, name: &str) -> Result<(Enrollment, News), String> {
    let applicant = applicant(name);
    let _locked = lock(&applicant.home)?;
    let enrollment = block_on(applicant.join_or_renew(token)).map_err(|why| why.to_string())?;
    let news = store(&applicant.home, &enrollment)?;
    if let Some(why) = &enrollment.void_token {
        REPORTER.info(&format!("{why}\nthis host has joined before, and keeps its role"));
    }
    Ok((enrollment, news))
}

/// Returns one line for the operator.
pub(super) fn join(token: &JoinToken, name: &str, start: bool) -> Result<String, String> {
    let (Enrollment { cluster, enrolled, .. }, news) = &enroll(token, name)?;
    let (home, news) = (Home::of_host(), *news);
    if home.slurm_conf() == Path::new(SITE_CONF) && news.identity && !home.pair(Role::Replica).0.exists() {
        let advice = match enrolled.node.is_empty() {
            true => "While Slurm's users need it, select Muster with: eval \"$(muster env)\"",
            false => "If it is Slurm's, rename it, and restart muster-noded",
        };
        REPORTER.info(&format!("{SITE_CONF} exists, and is read instead of the cluster's copy. {advice}"));
    }
    if start {
        start_units(enrolled, news)?;
    }
    let role = role(&home, enrolled);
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
    let site = || Site::read().map_err(|why| why.to_string());
    if !enrolled.controller.is_empty() && start(unit::CONTROLLER, "muster-controller")? {
        confirm::votes(&site()?, &enrolled.controller)?;
    }
    if !enrolled.node.is_empty() {
        return if start(unit::NODED, "muster-noded")? {
            confirm::is_registered(&site()?, &enrolled.node)
        } else {
            Ok(())
        };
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
