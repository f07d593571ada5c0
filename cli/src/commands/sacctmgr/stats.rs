//! `list stats` and `clear stats`. The controllers do the work of slurmdbd, so these are the requests of `sdiag`.

use std::cmp::Reverse;

use muster_proto::wire::{RpcStat, Stats, StatsText, reply, request};

use super::parse::word::Word;
use super::session::Session;
use super::stop::Stop;
use crate::connect::{local, to_stdout, unexpected};

pub(super) fn list(session: &Session, _words: &[Word]) -> Result<(), Stop> {
    let stats = ask(session, false)?;
    if let Some(notation) = session.notation {
        return session.print_data(notation, |out| muster_fields::json::database_statistics(out, &stats));
    }
    let (stars, at) = ("*".repeat(67), |ms: u64| format!("{} ({})", local(ms), ms / 1_000));
    let mut text = format!("{stars}\nsacctmgr show stats output at {}\n", at(stats.now_ms));
    text += &format!("{:<30}{}\nAll statistics are in microseconds\n{stars}\n", "Data since", at(stats.since_ms));
    text += &(table("message type", stats.rpcs) + &table("user", stats.users));
    if to_stdout(&text) { Ok(()) } else { Err(Stop::quiet(1)) }
}

pub(super) fn clear(session: &Session, words: &[Word]) -> Result<(), Stop> {
    match words {
        _ if session.readonly => Err(Stop::error("Can't run this command in readonly mode.")),
        [word] if word.is_flag("stats", 1) => ask(session, true).map(drop),
        _ => Err(Stop::error("No valid entity in clear command\nInput line must include \"Stats\"")),
    }
}

fn ask(session: &Session, reset: bool) -> Result<StatsText, Stop> {
    match session.call(request::Body::Stats(Stats { reset }))? {
        Ok(reply::Body::Stats(stats)) => Ok(stats),
        other => Err(Stop::refused(&other.err().unwrap_or_else(unexpected), "")),
    }
}

fn table(by: &str, mut rows: Vec<RpcStat>) -> String {
    rows.sort_by_key(|row| Reverse(row.count));
    let line = |RpcStat { name, count, total_us, number }| {
        let mean_us = total_us / count.max(1);
        format!("\t{name:<25}({number:>5}) count:{count:<6} ave_time:{mean_us:<6} total_time:{total_us}\n")
    };
    format!("\nRemote Procedure Call statistics by {by}\n{}", rows.into_iter().map(line).collect::<String>())
}
