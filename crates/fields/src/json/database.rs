//! The members of the documents of `sacctmgr` that are about the database itself. The controllers are that database.

use muster_dialect::conf::Config;
use muster_dialect::tres::TresList;
use muster_proto::durable::UserRow;
use muster_proto::wire::{RpcStat, StatsText};
use serde_json::{Value as Json, json};

use super::lists::ControllerPing;
use super::shape::tres;
use super::usage::usage_of;
use super::writer::Writer;
use crate::records::AccountingLine;
use crate::value::Value;

/// The records that have a `Purge…After` key, with their `Archive…` key.
const PURGED: [(&str, &str); 9] = [
    ("Event", "Events"),
    ("Job", "Jobs"),
    ("JobEnv", "JobEnv"),
    ("JobScript", "JobScript"),
    ("Resv", "Resvs"),
    ("Step", "Steps"),
    ("Suspend", "Suspend"),
    ("TXN", "TXN"),
    ("Usage", "Usage"),
];

pub fn database_pings(out: &mut Writer<'_>, all: &[ControllerPing]) {
    out.key("pings").list(all.iter().enumerate(), |out, (at, ping)| {
        let status = if ping.is_up { "No error" } else { "Unable to contact slurm controller (connect failure)" };
        let (hostname, latency) = (&ping.name, ping.latency_us);
        let mut ping =
            json!({ "hostname": hostname, "responding": ping.is_up, "latency": latency, "primary": at == 0 });
        if out.version.0 >= 45 {
            ping["status"] = status.into();
        }
        out.tree(&ping);
    });
}

/// `amounts`: the resources of all nodes.
pub fn clusters(out: &mut Writer<'_>, lines: &[AccountingLine], amounts: &str) {
    several_clusters(out, lines.iter().map(|line| (line, amounts)));
}

/// Each line with the resources of its cluster's nodes.
pub fn several_clusters<'a>(out: &mut Writer<'_>, lines: impl Iterator<Item = (&'a AccountingLine, &'a str)>) {
    out.key("clusters").list(lines, |out, (line, amounts)| {
        let amounts = TresList::parse(amounts).unwrap_or_default().0;
        let (name, root) = (&*line.cluster, line.association.as_ref().map_or(0, |it| it.row.association));
        let amount = |name: &str| {
            amounts.iter().find(|(known, _)| known.to_string() == name).map_or(0, |(_, amount)| amount.cast_signed())
        };
        let port = cell(line, "ControlPort").as_str().and_then(|port| port.parse::<u16>().ok());
        let mut cluster = json!({
            "controller": { "host": cell(line, "ControlHost"), "port": port },
            "flags": ["MULTIPLE_SLURMD"],
            "name": name,
            "nodes": cell(line, "NodeName"),
            "associations": { "root": { "account": "root", "cluster": name, "partition": "", "user": "", "id": root } },
            "rpc_version": cell(line, "RPC"),
            "tres": tres(out.tres, out.tres.iter().map(|name| (name.as_str(), amount(name)))),
        });
        if out.version.0 <= 44 {
            cluster["select_plugin"] = "".into();
        }
        out.tree(&cluster);
    });
}

pub fn tracked_tres(out: &mut Writer<'_>, key: &str, lines: &[AccountingLine]) {
    out.key(key).list(lines, |out, line| {
        out.tree(
            &json!({ "type": cell(line, "Type"), "name": cell(line, "Name"), "id": cell(line, "ID"), "count": 0 }),
        );
    });
}

pub fn wckeys(out: &mut Writer<'_>, lines: &[AccountingLine]) {
    out.key("wckeys").list(lines, |out, line| {
        let user = line.user.as_deref().map_or("", |user: &UserRow| &user.name);
        let (id, name) = (cell(line, "ID"), cell(line, "WCKey"));
        out.tree(&json!({
            "accounting": usage_of(line),
            "cluster": &*line.cluster,
            "id": id,
            "name": name,
            "user": user,
            "flags": [],
        }));
    });
}

/// Usage is summed up while jobs run, so there are no rollups.
pub fn database_statistics(out: &mut Writer<'_>, stats: &StatsText) {
    let rollup = json!({ "count": 0, "last_run": 0, "duration": { "last": 0, "max": 0, "time": 0 } });
    let rows = |key: &str, rows: &[RpcStat]| -> Json {
        let time = |row: &RpcStat| json!({ "average": row.total_us / row.count.max(1), "total": row.total_us });
        rows.iter().map(|row| json!({ key: row.name, "count": row.count, "time": time(row) })).collect()
    };
    out.key("statistics").tree(&json!({
        "time_start": stats.since_ms / 1_000,
        "rollups": { "hourly": rollup, "daily": rollup, "monthly": rollup },
        "RPCs": rows("rpc", &stats.rpcs),
        "users": rows("user", &stats.users),
    }));
}

/// What only slurmdbd has is empty.
pub fn database_configuration(out: &mut Writer<'_>, config: &Config) {
    let text = |key: &str| config.effective(key).map(|value| value.to_string()).unwrap_or_default();
    let first = config.slurmctld_hosts.first();
    let mut keys = json!({
        "ArchiveDir": config.retention.directory,
        "CommitDelay": 0,
        "DbdAddr": first.map_or("", |host| &host.addr),
        "DbdBackupHost": config.slurmctld_hosts.get(1).map_or("", |host| &host.name),
        "DbdHost": first.map_or("", |host| &host.name),
        "DbdPort": text("SlurmctldPort").split('-').next().and_then(|port| port.parse::<u16>().ok()),
        "DebugLevel": config.slurmctld_debug,
        "LogFile": text("SlurmctldLogFile"),
        "MaxPurgeLimit": 0,
        "MaxQueryTimeRange": "UNLIMITED",
        "PidFile": config.slurmctld_pid_file,
        "TrackSlurmctldDown": false,
        "TrackWCKey": config.track_wckey,
    });
    for key in ["ArchiveScript", "DebugLevelSyslog", "DefaultQOS", "StorageLoc", "StoragePassScript", "StorageUser"] {
        keys[key] = "".into();
    }
    ["Flags", "Parameters", "PersistConnFlags"].into_iter().for_each(|key| keys[key] = json!([]));
    for (purged, archived) in PURGED {
        let key = format!("Purge{purged}After");
        keys[&key] = age(&text(&key).to_lowercase(), text(&format!("Archive{archived}")) == "Yes");
    }
    out.key("slurmdbd_conf").tree(&keys);
}

/// `12hours`, `30days`, or a number of months.
fn age(text: &str, is_archived: bool) -> Json {
    let (digits, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let count = digits.parse::<u32>().ok();
    let of = |letter| count.filter(|_| unit.trim().chars().next().unwrap_or('m') == letter).unwrap_or(0);
    json!({ "set": count.is_some(), "hours": of('h'), "days": of('d'), "months": of('m'), "archive": is_archived })
}

pub(super) fn cell(line: &AccountingLine, title: &str) -> Json {
    match line.cells.iter().find(|(known, _)| *known == title) {
        Some((_, Value::Text(text))) => Json::from(&**text),
        Some((_, Value::Number(number))) => Json::from(*number),
        _ => Json::from(0),
    }
}
