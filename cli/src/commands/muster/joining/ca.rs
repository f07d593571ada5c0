//! `muster ca`: replaces the cluster's own certificate authority (CA) in three stages.

use std::time::{Duration, Instant};

use muster_channel::tls::Certificate;
use muster_dialect::hostlist::fold_sorted;
use muster_proto::durable::AuthorityStage::{self, Prepared, Single, Switched};
use muster_proto::durable::{RevokedKey, Trust};
use muster_proto::wire::{AdvanceAuthority, ShowTrust, TrustStatus, reply, request};
use serde_json::json;

use super::super::UNEXPECTED_ANSWER;
use super::super::command_line::{JSON, Subcommand};
use super::report;
use super::token::{ask, role};

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("ca status", |it| report(show(it.json())))
        .about("", "show the certificate authority (CA), the revoked hosts, and who has not followed")
        .options(&[JSON]),
    Subcommand::new("ca prepare", |_| report(enter(Prepared))).about("", "make a new CA, which hosts trust beside the old one"),
    Subcommand::new("ca switch", |_| report(enter(Switched))).about("", "give controllers and nodes certificates of the new CA"),
    Subcommand::new("ca finish", |_| report(enter(Single))).about("", "stop trusting the old CA").details(
        "\
Run prepare, switch and finish in this order. Jobs keep running. The next stage is refused until all controllers, and all
nodes that answer or have jobs, have followed the last one. Other nodes follow when they return.",
    ),
];

/// How long a command waits for the hosts to follow. Each node needs two heartbeats.
const FOLLOW_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The status when no host is awaited any more, or after [`FOLLOW_MAX`].
pub(super) fn await_hosts() -> Result<TrustStatus, String> {
    let started = Instant::now();
    loop {
        let status = status()?;
        if status.awaited.is_empty() || started.elapsed() > FOLLOW_MAX {
            return Ok(status);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// A line for each list of `status` that is not empty.
pub(super) fn hosts_behind(status: &TrustStatus) -> String {
    let mut text = String::new();
    if !status.awaited.is_empty() {
        text += &format!("Have not followed yet: {}\n", fold_sorted(&status.awaited));
    }
    if !status.away.is_empty() {
        text += &format!("Away, and follow when they return: {}\n", fold_sorted(&status.away));
    }
    text
}

fn show(json: bool) -> Result<String, String> {
    let status = status()?;
    Ok(if json { as_json(&status) } else { as_text(&status) })
}

fn enter(stage: AuthorityStage) -> Result<String, String> {
    if stage != Prepared {
        // A new leader has to hear from the nodes first.
        await_hosts()?;
    }
    ask(request::Body::AdvanceAuthority(AdvanceAuthority { stage: stage.into() }))?;
    let status = await_hosts()
        .map_err(|why| format!("the stage has begun, but it is not known which hosts have followed: {why}"))?;
    Ok(as_text(&status))
}

fn status() -> Result<TrustStatus, String> {
    match ask(request::Body::ShowTrust(ShowTrust {}))? {
        reply::Body::TrustStatus(status) => Ok(status),
        _ => Err(UNEXPECTED_ANSWER.to_owned()),
    }
}

/// The fingerprints of the trusted CAs, as join tokens have them. The first one signs.
fn fingerprints(trust: &Trust) -> Vec<String> {
    trust.authorities.iter().filter_map(|der| Certificate::of(der)).map(|it| hex::encode(it.key)).collect()
}

fn as_text(status: &TrustStatus) -> String {
    let trust = status.trust.clone().unwrap_or_default();
    let mut text = format!("Stage: {}\n", trust.stage().word());
    for (label, fingerprint) in ["Signs", "Also trusted"].into_iter().zip(fingerprints(&trust)) {
        text += &format!("{label}: {fingerprint}\n");
    }
    for revoked in &trust.revoked {
        let what = if revoked.has_rejoined { "an earlier key of " } else { "" };
        text += &format!("Revoked: {what}{} {}\n", role(revoked.role()), revoked.name);
    }
    text += &hosts_behind(status);
    text + match trust.stage() {
        Single => "",
        Prepared => "Next step: muster ca switch\n",
        Switched => "Next step: muster ca finish\n",
    }
}

fn as_json(status: &TrustStatus) -> String {
    let trust = status.trust.clone().unwrap_or_default();
    let row = |it: &RevokedKey| json!({"name": it.name, "role": role(it.role()), "key": hex::encode(&it.key), "rejoined": it.has_rejoined});
    let all = json!({
        "stage": trust.stage().word(),
        "authorities": fingerprints(&trust),
        "revoked": trust.revoked.iter().map(row).collect::<Vec<_>>(),
        "awaited": status.awaited,
        "away": status.away,
    });
    format!("{all:#}\n")
}
