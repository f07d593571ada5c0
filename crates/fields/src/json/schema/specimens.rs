//! Records in which each list of objects has an item, and no member is `null`.

use std::sync::Arc;

use muster_dialect::conf::{Config, Stored, parse};
use muster_dialect::errno;
use muster_proto::wire::{NodeDetail, RpcStat, ShareInfo, StatsText, StepInfo};
use serde_json::Value as Json;

use crate::json::{ControllerPing, Document, Notation, Origin, Version, Writer};
use crate::note::{Note, Problem};
use crate::records::{AccountingLine, Job, Run, Share};
use crate::value::text;

/// The object with the members that `write` writes.
pub(super) fn read(version: Version, write: fn(&mut Writer<'_>)) -> Json {
    document(version, |out| out.key("specimen").object(write))["specimen"].take()
}

/// The members that every document has.
pub(super) fn envelope(out: &mut Writer<'_>) {
    let document = document(out.version, |_| {});
    document.as_object().into_iter().flatten().for_each(|(key, value)| out.key(key).tree(value));
}

pub(super) fn job() -> Job {
    let (mut job, mut step) = (Job::default(), StepInfo::default());
    step.step.get_or_insert_default().spec.get_or_insert_default();
    job.info.steps.push(step);
    job.info.nodes = "n1".into();
    job.info.details.push(NodeDetail { nodes: "n1".into(), sockets: 1, cores_per_socket: 1, ..NodeDetail::default() });
    job
}

pub(super) fn runs() -> Vec<Run> {
    Run::lines(job(), true, |_| true)
}

pub(super) fn lines() -> [AccountingLine; 1] {
    let texts = ["ControlHost", "ControlPort", "Name", "NodeName", "Type", "WCKey"];
    [AccountingLine {
        account: Some(Arc::default()),
        user: Some(Arc::default()),
        association: Some(Arc::default()),
        qos: Some(Arc::default()),
        coordinators: "alice".into(),
        cells: texts.map(|title| (title, text("1"))).into(),
        ..AccountingLine::default()
    }]
}

pub(super) fn shares() -> [Share; 1] {
    [Share { info: ShareInfo::default(), cluster: String::new() }]
}

pub(super) fn pings() -> [ControllerPing; 1] {
    [ControllerPing { name: String::new(), is_up: true, latency_us: 0 }]
}

pub(super) fn statistics() -> StatsText {
    StatsText { rpcs: vec![RpcStat::default()], users: vec![RpcStat::default()], ..StatsText::default() }
}

pub(super) fn config() -> Config {
    let files = [("c".to_owned(), "ClusterName=c\nSlurmctldHost=a\nNodeName=n1\n".to_owned())];
    parse(&Stored(&files), "c").config.expect("this text is valid")
}

fn document(version: Version, members: impl FnOnce(&mut Writer<'_>)) -> Json {
    let document = Document {
        notation: Notation::Compact,
        version,
        origin: Origin::default(),
        cluster: String::new(),
        accounting: true,
        tres: vec!["cpu".to_owned()],
        errors: vec![Problem::new(errno::ESLURM_INVALID_JOB_ID, "", "")],
        warnings: vec![Note::new("", "")],
    };
    let mut text = Vec::new();
    document.write(&mut text, members).expect("memory takes all bytes");
    serde_json::from_slice(&text).expect("the writer writes JSON")
}
